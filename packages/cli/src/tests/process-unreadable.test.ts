/** A file of another user is reported as unreadable. It is never treated as missing. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, chownSync, cpSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { before, describe, it } from "node:test";
import { LabMember, newPlace, SERVER_MAIN } from "@quorate/harness";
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
      assert.ok(last.includes(path), last);
      assert.doesNotMatch(err, /--replace/);
      assert.equal(code, 1);
      assert.deepEqual(names(), stored);
    });
  }
});
