/** The program under the name `etcdutl`, on the directories and snapshots of Quorate and of etcd. */
import assert from "node:assert/strict";
import { chownSync, existsSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { initialCluster, LabMember, newPlace, put, SERVER_MAIN } from "@quorate/harness";
import { KVService, MaintenanceService } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { commandOutput, etcdRelease, runCommand, tempFolder } from "@quorate/testkit";
import { INSTALLED } from "../testing/node-ctl.ts";

const ETCD = etcdRelease("3.7");
const QUORATE = { program: [process.execPath, SERVER_MAIN], skip: false };
const PATIENT = { timeoutMs: 0 };

describe("cli/process-etcdutl", () => {
  const link = join(tempFolder(), "etcdutl");
  symlinkSync(INSTALLED, link);
  const etcdutl = (...args: string[]) => commandOutput(process.execPath, [link, ...args], PATIENT);

  async function refuses(why: RegExp, ...args: string[]): Promise<void> {
    const { exitCode, stderr } = await runCommand(process.execPath, [link, ...args], PATIENT);
    assert.match(stderr, why);
    assert.equal(exitCode, 1);
  }

  /** Starts a member whose database is mostly free space. */
  async function fragmented(t, program): Promise<LabMember> {
    const member = new LabMember(await newPlace(tempFolder(), "m1"), "spawned", program);
    await member.serveFor(t, [initialCluster([member.place])]);
    const write = (key: string, size: number) => member.client.ok(KVService.put, put(key, key.repeat(size)));
    await Promise.all(Array.from({ length: 20 }, () => write("x", 500_000)));
    await Promise.all(Array.from({ length: 200 }, (_, i) => write(`k${i}`, i * 15)));
    await member.stop();
    await member.serveFor(t);
    await member.client.ok(KVService.compact, { revision: 200, physical: true });
    await write("last", 1);
    return member;
  }

  async function hashOf({ client }: LabMember): Promise<string> {
    const { hash, header, compactRevision } = await client.ok(MaintenanceService.hashKV, { revision: 0 });
    return `${hash}, ${header.revision}, ${compactRevision}\n`;
  }

  for (const [name, { program, skip }] of Object.entries({ Quorate: QUORATE, etcd: ETCD }))
    it(`defragments and hashes a directory of ${name}, which then starts on it`, { skip }, async (t) => {
      const member = await fragmented(t, program);
      const [dir, hash] = [member.place.dataDir, await hashOf(member)];
      await refuses(/in use/, "defrag", "--data-dir", dir);
      await member.stop();
      const file = findBackend(dataDir(dir)) ?? join(dir, "member/snap/db");
      if (process.geteuid?.() === 0) chownSync(file, 1000, 1000);
      const before = statSync(file);
      for (let i = 0; i < 2; i++) await etcdutl("defrag", "--data-dir", dir);
      assert.ok(statSync(file).size < before.size / 2, `${before.size} became ${statSync(file).size}`);
      assert.equal(statSync(file).uid, before.uid);
      assert.equal(await etcdutl("hashkv", dir), hash);
      assert.equal(await hashOf(await member.serveFor(t)), hash);
    });

  it("includes the writes that only the WAL of a killed member has", async (t) => {
    const member = await fragmented(t, QUORATE.program);
    const [dir, hash] = [member.place.dataDir, await hashOf(member)];
    await member.kill();
    await etcdutl("defrag", "--data-dir", dir);
    assert.equal(await etcdutl("hashkv", join(dir, "member/snap/db")), hash);
    await refuses(/compacted/, "hashkv", dir, "--rev=5");
    await member.serveFor(t);
    assert.equal(await hashOf(member), hash);
  });

  it("prints a snapshot's hash as etcdutl does, and restores the snapshot", { skip: ETCD.skip }, async (t) => {
    const member = await fragmented(t, ETCD.program);
    const [file, dir] = [join(tempFolder(), "saved.db"), tempFolder()];
    await commandOutput(`${ETCD.program[0]}ctl`, ["--endpoints", member.clientUrl, "snapshot", "save", file], PATIENT);
    await etcdutl("--data-dir", dir, "snapshot", "restore", file);
    assert.equal(await etcdutl("hashkv", dir), await hashOf(member));
    assert.equal(JSON.parse(await etcdutl("-w", "json", "snapshot", "status", file)).totalKey, 202);
    for (const format of ["simple", "json", "fields", "table"]) {
      const args = ["-w", format, "--timeout=1m", "hashkv", file, "--rev=210"];
      assert.equal(await etcdutl(...args), await commandOutput(`${ETCD.program[0]}utl`, args, PATIENT));
    }
  });

  it("creates nothing for a mistyped path", async () => {
    const missing = join(tempFolder(), "missing");
    await refuses(/not a member's data directory/, "defrag", "--data-dir", missing);
    await refuses(/missing/, "hashkv", missing);
    assert.equal(existsSync(missing), false);
  });
});
