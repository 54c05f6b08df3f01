/** `quorate export` as an operator types it: etcd starts from the result, and the source is unchanged. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import {
  ETCD_RELEASES,
  filesIn,
  LabMember,
  newPlace,
  put,
  runQuorate,
  SERVER_MAIN,
  stateOf,
  writeSome,
} from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { request, tempFolder } from "@quorate/testkit";

const FAILED = 1;
const BAD_ARGUMENTS = 128;

describe("cli/process-export", () => {
  async function lone(t, claim = "3.5.30") {
    const root = tempFolder();
    const place = await newPlace(root, "one");
    const member = new LabMember(place, "spawned");
    const flags = [`--initial-cluster=one=${member.peerUrl}`];
    await member.serveFor(t, [...flags, `--advertise-version=${claim}`]);
    return { root, place, member, flags, to: join(root, "new/etcd") };
  }

  const run = (...argv) => runQuorate("export", ...argv);

  function refuses(argv, status, why) {
    const { status: actual, stdout, stderr } = run(...argv);
    assert.deepEqual([actual, stdout], [status, ""], stderr);
    assert.match(stderr, why);
    assert.equal(
      stderr
        .replace(/^Did you mean.*\n/m, "")
        .trimEnd()
        .split("\n").length <= 2,
      true,
      stderr,
    );
  }

  for (const { minor, claim, program, skip } of ETCD_RELEASES) {
    for (const end of ["stopped", "killed"]) {
      it(`exports all data of a ${end} member to etcd ${minor}, and imports it again`, { skip }, async (t) => {
        const { member, place, flags, to } = await lone(t, claim);
        await writeSome(member.client, 0);
        await writeSome(member.client, 1);
        await member.wait("the version is agreed", async () =>
          (await request(place.clientPort, "GET", "/version")).body.includes(`"etcdcluster":"${minor}.0"`)
            ? true
            : undefined,
        );
        const before = await stateOf(member.client);
        await (end === "stopped" ? member.stop() : member.kill());
        const source = filesIn(place.dataDir);

        const { status, stdout, stderr } = run("--to", to, "--data-dir", place.dataDir);
        assert.equal(status, 0, stderr);
        assert.match(stdout, new RegExp(`version ${minor.replace(".", "\\.")}\\.0`));
        assert.deepEqual(filesIn(place.dataDir), source);
        assert.deepEqual(readdirSync(to), ["member"]);

        // As the summary has it, typed into a shell.
        const command = stdout.slice(stdout.indexOf("\netcd ")).replace("\netcd ", `exec '${program[0]}' `);
        const etcd = new LabMember({ ...place, dataDir: to }, "spawned", ["sh", "-c", command]);
        await etcd.serveFor(t);
        assert.deepEqual(await stateOf(etcd.client), before);
        await writeSome(etcd.client, 2);
        const theirs = await stateOf(etcd.client);
        await etcd.kill();

        const back = new LabMember({ ...place, dataDir: to }, "spawned");
        await back.serveFor(t, [...flags, `--advertise-version=${claim}`]);
        assert.deepEqual(await stateOf(back.client), theirs);
      });
    }
  }

  it("creates a directory that Quorate can open too, and prints a summary", async (t) => {
    const { member, place, flags, to } = await lone(t);
    await writeSome(member.client, 0);
    const before = await stateOf(member.client);
    await member.stop();
    const { status, stdout } = run(`--to=${to}`, `--data-dir=${place.dataDir}`);
    assert.equal(status, 0);
    assert.match(
      stdout,
      new RegExp(`^exported .*one to .*etcd\n  member    ${before.members[0].ID.toString(16)}, one, one of 1\n`),
    );
    assert.match(stdout, new RegExp(`\n  revision  ${before.revision}\n  keys      ${before.kvs.length}\n`));
    const copy = new LabMember({ ...place, dataDir: to }, "spawned");
    await copy.serveFor(t, flags);
    assert.deepEqual(await stateOf(copy.client), before);
  });

  it("refuses a running member and a directory without one, and writes nothing", async (t) => {
    const { root, member, place, to } = await lone(t);
    const own = ["--data-dir", place.dataDir];
    await member.client.ok(KVService.put, put("a", "1"));
    refuses(
      [...own, "--to", to],
      FAILED,
      /one is in use by another process: stop the member first.*quorate snapshot save/,
    );
    await member.stop();
    const empty = join(root, "empty");
    mkdirSync(empty);
    refuses(["--to", to, "--data-dir", empty], FAILED, /empty" has no member: there is no WAL in .*--wal-dir/);
    refuses(["--to", to, "--data-dir", join(root, "none")], FAILED, /none" does not exist/);
    refuses([...own, "--to", join(place.dataDir, "x")], FAILED, /is inside .*one, which must not be modified/);
    writeFileSync(join(empty, "mine"), "1");
    refuses([...own, "--to", empty], FAILED, /empty" is not an empty directory/);
    refuses([...own, "--to", join(empty, "mine")], FAILED, /mine" is not an empty directory/);
    refuses(own, BAD_ARGUMENTS, /export needs --to/);
    refuses([...own, "--to", to, "more"], BAD_ARGUMENTS, /takes only flags, not "more"/);
    refuses([...own, "--two", to], FAILED, /unknown flag: --two\nDid you mean --to\?\n.*--help/);
    assert.equal(existsSync(join(root, "new")), false);
    assert.equal(existsSync(join(root, "none")), false);
    assert.match(run("--help").stdout, /quorate export --to DIR/);
  });

  it("starts over after an interrupted run", async (t) => {
    const { root, member, place } = await lone(t);
    await writeSome(member.client, 0);
    await member.stop();
    const to = join(root, "cut");
    const argv = [SERVER_MAIN, "export", "--to", to, "--data-dir", place.dataDir];
    const child = spawn(process.execPath, argv, { stdio: "ignore" });
    const ended = new Promise((done) => child.once("exit", done));
    await member.wait("the copy is under way", () => (existsSync(join(to, "export.tmp/member")) ? true : undefined));
    child.kill("SIGKILL");
    await ended;
    // It may have been done in that moment.
    if (existsSync(join(to, "member"))) rmSync(join(to, "member"), { recursive: true });
    const { status, stderr } = run("--to", to, "--data-dir", place.dataDir);
    assert.equal(status, 0, stderr);
    assert.deepEqual(readdirSync(to), ["member"]);
  });
});
