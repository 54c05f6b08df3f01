/**
 * A file of another user is reported as unreadable, with its owner and the remedy. It is never treated as missing.
 * A run as root leaves no such file.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  cpSync,
  linkSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { before, describe, it } from "node:test";
import { LabMember, newPlace, runQuorate, SERVER_MAIN } from "@quorate/harness";
import { etcdBinary, skipWithoutEtcd, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { Running } from "../testing/node-ctl.ts";

const AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", process.execPath];
const skip = skipWithoutLinux("root, setpriv and a checkout that others can read", [
  ...AS_NOBODY,
  SERVER_MAIN,
  "--version",
]);

async function runOnce(member: LabMember): Promise<void> {
  await member.start([`--initial-cluster=m1=${member.peerUrl}`]);
  await member.ready();
  await member.stop();
}

describe("cli/process-unreadable", { skip }, () => {
  let member: LabMember;
  const home = tempFolder();
  const etcdutl = join(home, "etcdutl");

  before(async () => {
    for (const path of [home, dirname(home)]) chmodSync(path, 0o711);
    symlinkSync(SERVER_MAIN, etcdutl);
    member = new LabMember(await newPlace(home, "m1"), "spawned");
    await runOnce(member);
    for (const name of ["repair.json", "history.json", "forced-index"])
      writeFileSync(join(member.place.dataDir, "member", name), "");
  });

  const start =
    (...more: string[]) =>
    (dir: string): string[] => [
      SERVER_MAIN,
      "--name=m1",
      `--data-dir=${dir}`,
      `--listen-client-urls=${member.clientUrl}`,
      `--advertise-client-urls=${member.clientUrl}`,
      `--listen-peer-urls=${member.peerUrl}`,
      ...more,
    ];
  const restore = (dir: string): string[] => [
    SERVER_MAIN,
    "snapshot",
    "restore",
    `${dir}/member/snap/db`,
    "--skip-hash-check",
    `--data-dir=${dir}.new`,
  ];

  for (const [name, unreadable, wordsFor] of [
    ["a start", /^member$/, start("--initial-cluster-state=existing")],
    ["a start", /backend.[\da-f]{16}$/, start()],
    ["a start", /^member.wal$/, start()],
    ["a start", /\.wal$/, start()],
    ["a start", /^member.snap$/, start()],
    ["a start", /repair.json$/, start()],
    ["a start", /history.json$/, start()],
    ["a start", /db.lmdb$/, start()],
    ["a restore after etcd has run", /db.lmdb$/, restore],
    ["a forced start", /forced-index$/, start("--force-new-cluster")],
    ["defrag", /^member$/, (dir) => [etcdutl, "defrag", `--data-dir=${dir}`]],
    ["export", /^member$/, (dir) => [SERVER_MAIN, "export", `--data-dir=${dir}`, `--to=${dir}.new`]],
    ["a restore", /backend.[\da-f]{16}$/, restore],
  ] as const) {
    const usesEtcd = name.includes("etcd");
    it(`refuses ${name} that cannot read ${unreadable}`, { skip: usesEtcd && skipWithoutEtcd() }, async () => {
      const root = tempFolder();
      const dir = join(root, "data");
      cpSync(member.place.dataDir, dir, { recursive: true });
      if (usesEtcd) await runOnce(new LabMember({ ...member.place, dataDir: dir }, "spawned", [etcdBinary()]));
      execFileSync("chown", ["-R", "65534", root]);
      const names = () => readdirSync(dir, { recursive: true }).sort();
      const stored = names();
      const path = join(
        dir,
        stored.find((one) => unreadable.test(one)),
      );
      chownSync(path, 0, 0);
      chmodSync(path, 0o700);
      const running = new Running([...AS_NOBODY, ...wordsFor(dir)], {});
      running.child.stderr.on("data", (text) => /ready to serve/.test(text) && running.child.kill());
      const { code, err } = await running.ended;
      const last = err.trim().split("\n").at(-1);
      assert.match(last, /EACCES|permission denied/i);
      assert.ok(last.includes(`${path} belongs to user 0`), last);
      assert.match(last, /this process runs as user 65534.*chown/);
      assert.doesNotMatch(err, /--replace/);
      assert.equal(code, 1);
      assert.deepEqual(names(), stored);
    });
  }

  it("names the remedy for a volume that it cannot write, and never a chown of the volume's parent", async () => {
    const volume = join(home, "volume");
    mkdirSync(volume, 0o755);
    for (const [dir, remedy] of [
      [volume, `\`chown -R 65534:65534 ${volume}\``],
      [`${volume}/data`, `\`install -d -m 700 -o 65534 -g 65534 ${volume}/data\``],
    ]) {
      const { err } = await new Running([...AS_NOBODY, ...start()(dir)], {}).ended;
      assert.ok(err.includes(`${volume} belongs to user 0`) && err.includes(remedy), err);
    }
  });

  describe("after a run as root", () => {
    const rootsIn = (dir: string): string[] =>
      execFileSync("find", [dir, "-user", "0", "-printf", "%P "], { encoding: "utf8" }).split(" ").slice(0, -1).sort();

    function ownedCopy(): string {
      const dir = join(tempFolder(), "data");
      cpSync(member.place.dataDir, dir, { recursive: true });
      execFileSync("chown", ["-R", "65534:65534", dirname(dir)]);
      return dir;
    }

    it("the owner starts the member, whether root's run was stopped or killed", async (t) => {
      const dataDir = ownedCopy();
      const asRoot = new LabMember({ ...member.place, dataDir }, "spawned");
      await asRoot.serveFor(t, ["--force-new-cluster", "--peer-auto-tls"]);
      await asRoot.stop();
      assert.deepEqual(rootsIn(dataDir), []);
      await asRoot.serveFor(t, ["--etcd-copy=continuous"]);
      writeFileSync(join(dataDir, "member/snap/later"), "");
      await asRoot.wait("a later file is the owner's", () => rootsIn(dataDir).length === 0 || undefined);
      await asRoot.kill();
      await new LabMember(asRoot.place, "spawned", [...AS_NOBODY, SERVER_MAIN]).serveFor(t);
    });

    it("a --wal-dir that root creates inside the data directory is the owner's", async (t) => {
      const dataDir = ownedCopy();
      rmSync(join(dataDir, "member"), { recursive: true });
      const asRoot = new LabMember({ ...member.place, dataDir }, "spawned");
      await (await asRoot.serveFor(t, [`--wal-dir=${dataDir}/logs/wal`])).stop();
      assert.deepEqual(rootsIn(dataDir), []);
    });

    it("the remedy names the real path of files behind a link, which chown -R does not follow", async () => {
      const [dir, volume] = [ownedCopy(), join(realpathSync(home), "linked")];
      renameSync(join(dir, "member"), volume);
      symlinkSync(volume, join(dir, "member"));
      chownSync(join(volume, "wal"), 0, 0);
      chmodSync(join(volume, "wal"), 0o700);
      const { err } = await new Running([...AS_NOBODY, ...start()(dir)], {}).ended;
      assert.ok(err.includes(`\`chown -R 65534:65534 ${volume}\``), err);
    });

    it("root keeps its own files, and those behind links", async (t) => {
      const [dataDir, outside] = [ownedCopy(), tempFolder()];
      for (const dir of [dataDir, outside]) writeFileSync(join(dir, "secret"), "");
      symlinkSync(outside, join(dataDir, "member/folder"));
      symlinkSync(join(outside, "secret"), join(dataDir, "member/file"));
      linkSync(join(outside, "secret"), join(dataDir, "member/hard"));
      await (await new LabMember({ ...member.place, dataDir }, "spawned").serveFor(t)).stop();
      assert.deepEqual(
        [rootsIn(dataDir), rootsIn(outside)],
        [
          ["member/hard", "secret"],
          ["", "secret"],
        ],
      );
    });

    it("a restore and an export into the owner's empty directory are the owner's", () => {
      const dir = ownedCopy();
      const plain = restore(dir).slice(1);
      for (const words of [
        plain,
        [...plain, `--wal-dir=${dir}.new/wal`],
        ["export", `--data-dir=${dir}`, `--to=${dir}.new`],
      ]) {
        mkdirSync(`${dir}.new`);
        chownSync(`${dir}.new`, 65534, 65534);
        const { status, stderr } = runQuorate(...words);
        assert.deepEqual([status, rootsIn(dirname(dir))], [0, []], stderr);
        rmSync(`${dir}.new`, { recursive: true });
      }
    });
  });
});
