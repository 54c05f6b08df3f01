/** The audit log on files that are torn, moved or full, and on pipes that nobody reads. */
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { get, LabClient, LabMember, metricSum, newPlace, put, SERVER_MAIN, urlOf } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { endWithTest, skipWithoutLinux, tempFolder, until } from "@quorate/testkit";

const LONG_KEY = "k".repeat(1_000);

async function start(t: TestContext, flags: readonly string[]): Promise<LabMember> {
  const member = new LabMember(await newPlace(tempFolder(), "m"), "inside");
  t.after(() => member.dispose());
  await member.start(flags);
  await member.logged("ready to serve client requests");
  return member;
}

/** Returns the keys of the puts in a file, all of whose lines must be whole. */
function keysIn(path: string): string[] {
  const lines = fs.readFileSync(path, "utf8").split("\n").slice(0, -1);
  return lines.flatMap((line) => JSON.parse(line).keys?.[0].key ?? []);
}

describe("server/process-audit-sinks", { skip: skipWithoutLinux("named pipes") }, () => {
  it("ends a torn line, follows logrotate, and rotates with whole lines", async (t) => {
    const folder = tempFolder();
    const path = join(folder, "audit.log");
    fs.writeFileSync(path, '{"time":"20');
    const member = await start(t, [`--audit-log=${path}`, '--audit-rotation-config-json={"maxsize":1}']);
    await member.client.ok(KVService.put, put("first", ""));
    assert.match(fs.readFileSync(path, "utf8"), /^\{"time":"20\n\{"time".*"first"/s);
    fs.rmSync(path);
    await member.client.ok(KVService.put, put("second", ""));
    assert.deepEqual([keysIn(path), fs.statSync(path).mode & 0o777], [["second"], 0o600]);
    fs.truncateSync(path);
    for (let round = 0; round < 12; round++) {
      await Promise.all(Array.from({ length: 100 }, () => member.client.ok(KVService.put, put(LONG_KEY, ""))));
    }
    await member.stop();
    const files = fs.readdirSync(folder).map((name) => keysIn(join(folder, name)));
    assert.deepEqual([files.length, files.flat().length], [2, 1_200]);
  });

  it("if strict, refuses writes but serves reads until a pipe has a reader", async (t) => {
    const path = join(tempFolder(), "pipe");
    execFileSync("mkfifo", [path]);
    const member = await start(t, [`--audit-log=${path}`, "--audit-strict"]);
    await member.logged("the audit log cannot be written: the pipe has no reader");
    assert.match(await member.client.failure(KVService.put, put("a", "")), /^14 quorate: the audit log cannot be/);
    assert.equal((await member.client.ok(KVService.range, get("a"))).count, 0);
    assert.equal(await metricSum(member, "quorate_audit_blocked"), 1);
    const reader = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK);
    await member.wait("a put succeeds", async () => (await member.client.call(KVService.put, put("b", ""))).response);
    const buffer = Buffer.alloc(65_536);
    assert.match(buffer.toString("utf8", 0, fs.readSync(reader, buffer)), /"refused".*"a".*\n(.*\n)*.*"ok".*"b"/);
    await member.stop();
    fs.closeSync(reader);
  });

  it("continues its line when a full disk has space again", async (t) => {
    const folder = tempFolder();
    if (spawnSync("mount", ["-t", "tmpfs", "-o", "size=64k", "tmpfs", folder]).status !== 0) {
      return t.skip("needs the right to mount a tmpfs");
    }
    t.after(() => spawnSync("umount", ["-l", folder]));
    const [path, filler] = [join(folder, "audit.log"), join(folder, "filler")];
    fs.writeFileSync(filler, Buffer.alloc(56 * 1024));
    const member = await start(t, [`--audit-log=${path}`]);
    for (let i = 0; i < 20; i++) await member.client.ok(KVService.put, put(LONG_KEY, ""));
    await member.logged("ENOSPC");
    fs.rmSync(filler);
    await member.stop();
    assert.equal(keysIn(path).length, 20);
  });

  it("serves and exits while nobody reads its standard output", async () => {
    const { dataDir, clientPort, peerPort } = await newPlace(tempFolder(), "m");
    const urls = [`--listen-client-urls=${urlOf(clientPort)}`, `--advertise-client-urls=${urlOf(clientPort)}`];
    const flags = [`--data-dir=${dataDir}`, `--listen-peer-urls=${urlOf(peerPort)}`, ...urls, "--audit-log=-"];
    const child = spawn(process.execPath, [SERVER_MAIN, ...flags]);
    endWithTest(child);
    const exited = once(child, "exit");
    let log = "";
    child.stderr.on("data", (chunk) => {
      log += chunk;
    });
    const logged = (text: string) =>
      until(
        () => log.includes(text),
        () => `${text} in ${log}`,
      );
    await logged("ready to serve client requests");
    await LabClient.with(clientPort, async (client) => {
      for (let round = 0; round < 10; round++) {
        await Promise.all(Array.from({ length: 100 }, () => client.ok(KVService.put, put(LONG_KEY, ""))));
      }
    });
    await logged("the audit log is blocked");
    child.kill("SIGTERM");
    await exited;
    await logged("audit records were lost");
  });

  it("does not start with a bad policy or path", async (t) => {
    const folder = tempFolder();
    const policy = join(folder, "policy.yaml");
    fs.writeFileSync(policy, "rules:\n  - action: keep\n");
    await assert.rejects(
      start(t, [`--audit-log=${folder}/a`, `--audit-policy=${policy}`]),
      /policy\.yaml:2:\d+: action/,
    );
    await assert.rejects(start(t, [`--audit-log=${folder}`]), /--audit-log: cannot open .*EISDIR/);
    await assert.rejects(start(t, ["--audit-strict"]), /--audit-strict requires --audit-log/);
  });
});
