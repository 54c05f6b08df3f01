/** `quorate audit` on logs that were rotated, compressed, cut short or written by 0.2.0, and across a restore. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { LabCluster, put, restoreFlags, runQuorate } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { skipWithoutLinux, tempFolder, unpackReleased } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });
const audit = (...argv: string[]) => runQuorate("audit", ...argv);
const releasedLog = (): string =>
  fs.readFileSync(join(unpackReleased("replica", "44280a5", tempFolder()), "audit.log"), "utf8");

async function start(t: TestContext, folder = tempFolder()) {
  const log = join(folder, "audit.log");
  const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags: [`--audit-log=${log}`] });
  const member = await cluster.leader();
  const boot = async (): Promise<void> => {
    await cluster.boot(member);
    await cluster.leader();
  };
  return { log, member, boot, write: (key: string) => member.client.ok(KVService.put, put(key, "")) };
}

describe("cli/process-audit-gaps", { skip: skipWithoutLinux("tar and xz") }, () => {
  it("reads a log of 0.2.0 from rotated, compressed and overlapping files", () => {
    const folder = tempFolder();
    const text = releasedLog();
    const part = (from: number, to?: number): string => text.split(/^/m).slice(from, to).join("");
    const files = {
      "audit.log-20260301.zst": zstdCompressSync(part(0, 3)),
      "audit.log.2.gz": gzipSync(part(3, 6)),
      "audit-2026-03-01T14-05-09.120.log.gz": gzipSync(part(6, 9)),
      "audit.log.1": part(8, 12),
      "audit.log.1.gz": gzipSync(part(8, 12)).subarray(0, 40),
      "audit.log": part(12),
      "audit-2.log": "the log of another member\n",
    };
    for (const [name, content] of Object.entries(files)) fs.writeFileSync(join(folder, name), content);
    const log = join(folder, "audit.log");
    const whole = audit(log, "--json");
    assert.deepEqual([whole.status, whole.stdout], [0, text]);
    fs.rmSync(`${log}.1`);
    const damaged = audit(log, "--key=gone", "--deletions");
    assert.match(
      damaged.stdout,
      /^.*KV\.DeleteRange {2}ok {2}revision=12.*\n.*GAP: .* 3 records are not in these files\n$/,
    );
    assert.match(damaged.stderr, /audit\.log\.1\.gz: unexpected end of file/);
    assert.equal(damaged.status, 1);
    fs.writeFileSync(`${log}.3.xz`, "");
    assert.match(audit(log).stderr, /audit\.log\.3\.xz: decompress it first/);
  });

  it("shows what copytruncate has lost", async (t) => {
    const { log, member, write } = await start(t);
    fs.copyFileSync(log, `${log}.1`);
    await write("lost");
    await member.wait("the record is written", () => fs.readFileSync(log, "utf8").includes('"lost"') || undefined);
    fs.truncateSync(log);
    await member.stop();
    assert.match(audit(log, "--key=lost").stdout, /^.*GAP: .* not in these files\n$/);
  });

  it("shows a stop with a full disk", async (t) => {
    const folder = tempFolder();
    if (spawnSync("mount", ["-t", "tmpfs", "-o", "size=64k", "tmpfs", folder]).status !== 0) {
      return t.skip("needs the right to mount a tmpfs");
    }
    t.after(() => spawnSync("umount", ["-l", folder]));
    fs.writeFileSync(join(folder, "filler"), Buffer.alloc(60 * 1024));
    const { log, member, boot, write } = await start(t, folder);
    for (const key of [..."abcd"]) await write(key.repeat(1_000));
    await write("lost");
    await member.stop();
    assert.match(audit(log, "--key=lost").stderr, /without a stop/);
    fs.rmSync(join(folder, "filler"));
    await boot();
    await member.stop();
    assert.match(audit(log, "--key=lost").stdout, /^.*GAP: .* could not write its log\n$/);
  });

  it("explains a key that a restore has removed, and sees no gap in a restart", async (t) => {
    const { log, member, boot, write } = await start(t);
    const saved = join(tempFolder(), "saved.db");
    await write("kept");
    await ctl.run("snapshot", "save", saved, `--endpoints=${member.clientUrl}`);
    await write("undone");
    await member.stop();
    fs.rmSync(member.place.dataDir, { recursive: true });
    await ctl.run("snapshot", "restore", saved, ...restoreFlags(member, [member]), "--keep-revisions");
    for (const key of ["after the restore", "after a restart"]) {
      await boot();
      await write(key);
      await member.stop();
    }
    const { stdout, stderr } = audit(log, "--key=undone", "--deletions");
    assert.match(stdout, /^.*Member\.Restore {2}ok {2}MAYBE \(a restore .* toRevision=2 .*\n$/);
    assert.equal(stderr, "");
  });
});
