import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { type DataDir, dataDir } from "@quorate/storage";
import { tempFolder } from "@quorate/testkit";
import { Staging } from "./node-restore-staging.ts";

const STAGED = { planId: "ab", memberId: 0xffff_ffff_ffff_fff1n, clusterId: 2n };

async function staged(dir: DataDir): Promise<Staging> {
  const staging = new Staging(dir);
  await staging.inWorkFolder(async (folder) => {
    mkdirSync(join(folder, "member/wal"), { recursive: true });
    writeFileSync(join(folder, "member/wal/0.wal"), "log");
    await staging.stage(folder, STAGED);
  });
  return staging;
}

describe("server/restore/staging", () => {
  it("keeps a staged directory for the next process, which does not take it for data", async () => {
    const dir = dataDir(tempFolder());
    await staged(dir);
    const next = new Staging(dir);
    await next.finishInstall();
    await next.inWorkFolder(async () => {});
    assert.deepEqual([next.staged, readdirSync(dir.root)], [STAGED, ["restore-from.tmp"]]);
  });

  it("moves the log to its own directory after a crash in the middle of the install", async () => {
    const dir = { ...dataDir(tempFolder()), wal: tempFolder() };
    await staged(dir);
    const folder = join(dir.root, "restore-from.tmp");
    renameSync(join(folder, readdirSync(folder)[0]!), join(dir.root, "member"));
    writeFileSync(join(dir.wal, "restore-from.tmp"), "l");
    await new Staging(dir).finishInstall();
    assert.deepEqual([readdirSync(dir.root, { recursive: true }), readdirSync(dir.wal)], [["member"], ["0.wal"]]);
    assert.equal(readFileSync(join(dir.wal, "0.wal"), "utf8"), "log");
  });

  it("keeps the log if --wal-dir is another name of the default", async () => {
    const root = tempFolder();
    await (await staged({ ...dataDir(root), wal: `${root}/./member/wal` })).install();
    assert.deepEqual(readdirSync(dataDir(root).wal), ["0.wal"]);
  });

  it("deletes no file that it finds in `member`", async () => {
    const dir = dataDir(tempFolder());
    mkdirSync(join(dir.root, "member"));
    writeFileSync(join(dir.root, "member/old"), "kept");
    await (await staged(dir)).install();
    const aside = readdirSync(dir.root).find((name) => name.startsWith("member."))!;
    assert.equal(readFileSync(join(dir.root, aside, "old"), "utf8"), "kept");
  });
});
