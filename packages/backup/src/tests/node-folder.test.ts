/** The folder's writer and readers on real files, without a cluster. They start from the sample of format 1. */
import assert from "node:assert/strict";
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { type Change, planRestore, readChanges, revisionAt, verifyBackup } from "../index.ts";
import { FolderWriter } from "../run/node-folder-writer.ts";
import { writerLock } from "../run/node-writer-lock.ts";
import { FolderStore } from "../store/node-folder-store.ts";
import { readCatalog } from "../testing/index.ts";
import { restoredKeys } from "../testing/node-restored.ts";
import { blockOf } from "../testing/samples.ts";

/** Never rewrite it: every later version must read it. */
const SAMPLE = join(import.meta.dirname, "../../testdata/format-1");

function openWriter(dir: string): Promise<FolderWriter> {
  return FolderWriter.open(new FolderStore(dir), { segmentIntervalMs: 60_000, report() {} });
}

function copyOf(dir: string): string {
  const copy = tempFolder();
  cpSync(dir, copy, { recursive: true });
  return copy;
}

function pathOf(dir: string, pattern: RegExp): string {
  const name = readdirSync(dir).find((one) => pattern.test(one));
  return join(dir, name ?? assert.fail(`no file matches ${pattern}`));
}

function flip(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes[at]! ^= 1;
  writeFileSync(path, bytes);
}

async function changesUpTo(dir: string, revision: number): Promise<Change[]> {
  const changes: Change[] = [];
  for await (const some of readChanges(planRestore(await readCatalog(dir), revision))) changes.push(...some);
  return changes;
}

async function verified(dir: string): Promise<{ ranges: string; problems: string }> {
  const { catalog, problems } = await verifyBackup(dir);
  return {
    ranges: catalog.ranges.map(({ first, last }) => `${first}-${last}`).join(" "),
    problems: problems.join("\n"),
  };
}

/** The folder as a killed process leaves it: the sample, and an open segment with revisions 12-13 and 14-15. */
async function killed(): Promise<{ dir: string; open: string; ends: number[] }> {
  const writer = await openWriter(copyOf(SAMPLE));
  const ends: number[] = [];
  for (const after of [11, 13]) {
    await writer.append(blockOf(after, after + 2, writer.catalog!.segments.at(-1)!.toMs));
    ends.push(writer.catalog!.segments.at(-1)!.bytes);
  }
  const dir = copyOf(writer.dir);
  await writer.close();
  return { dir, open: pathOf(dir, /\.open$/), ends };
}

describe("backup/node-folder", () => {
  it("reads the sample of format 1", async () => {
    assert.deepEqual(await verified(SAMPLE), { ranges: "2-5 9-11", problems: "" });
    const catalog = await readCatalog(SAMPLE);
    assert.deepEqual(
      catalog.gaps.map(({ after, last }) => [after, last]),
      [[5, 9]],
    );
    assert.deepEqual(await restoredKeys(SAMPLE, 5), ["b=2 3 3 1 0", "leased=x 5 5 1 77", "\xff\x00=3 4 4 1 0"]);
    assert.deepEqual(await restoredKeys(SAMPLE, 11), ["c=5 7 11 5 0"]);
    const [, second, third] = await changesUpTo(SAMPLE, 5);
    assert.deepEqual(
      second?.events.map(({ type }) => type),
      ["delete", "put"],
    );
    assert.equal(third?.events[0]?.type === "put" && third.events[0].ttl, 600);
    assert.equal((await revisionAt(catalog, second!.receivedMs + 1)).revision, 4);
  });

  it("keeps the whole blocks of an open segment that is cut anywhere", async () => {
    const { dir, open, ends } = await killed();
    for (let size = ends[1]!; size >= 0; size -= size === ends[1] ? 1 : 7) {
      truncateSync(open, size);
      const last = 11 + 2 * ends.filter((end) => end <= size).length;
      assert.equal((await readCatalog(dir)).ranges.at(-1)?.last, last);
    }
  });

  it("continues after a torn tail, and after zeros that a power loss has left", async () => {
    for (const tear of [(size: number) => size - 3, (size: number) => size + 4_096]) {
      const { dir, open, ends } = await killed();
      truncateSync(open, ends[1]! - 3);
      truncateSync(open, tear(ends[1]!));
      writeFileSync(join(dir, "snapshot.part"), "half");
      assert.deepEqual(await verified(dir), { ranges: "2-5 9-13", problems: "" });
      const writer = await openWriter(dir);
      assert.deepEqual(writer.end, { revision: 13, fingerprint: blockOf(11, 13, 0).fingerprint });
      await writer.append(blockOf(13, 16, 0));
      await writer.close();
      assert.deepEqual(await verified(dir), { ranges: "2-5 9-16", problems: "" });
      assert.deepEqual((await changesUpTo(dir, 16)).slice(-3), blockOf(13, 16, 0).changes);
      assert.deepEqual(
        readdirSync(dir).filter((name) => /open|part|lock/.test(name)),
        [],
      );
    }
  });

  it("tells damage inside the open segment from a torn tail, and keeps the damaged file", async () => {
    for (const at of [5, 30]) {
      const { dir, open } = await killed();
      flip(open, at);
      assert.deepEqual(await verified(dir), {
        ranges: "2-5 9-11",
        problems: `${open} is damaged: the block at byte 0 has a wrong checksum`,
      });
      const bytes = readFileSync(open);
      await (await openWriter(dir)).close();
      assert.deepEqual(readFileSync(`${open}.damaged`), bytes);
    }
  });

  it("names a finished segment that has a changed byte, or is cut anywhere", async () => {
    const dir = copyOf(SAMPLE);
    const path = pathOf(dir, /-0+2-0+5-.*\.seg$/);
    const bytes = readFileSync(path);
    for (let at = 0; at < bytes.length; at += 17)
      for (const damaged of [bytes.subarray(0, at), Uint8Array.from(bytes).with(at, bytes[at]! ^ 0x40)]) {
        writeFileSync(path, damaged);
        const { ranges, problems } = await verified(dir);
        assert.ok(problems.startsWith(`${path} is damaged`), `at ${at}: ${problems}`);
        if (!ranges.startsWith("2-5")) await assert.rejects(changesUpTo(dir, 5), { code: "Damaged" });
      }
  });

  it("names a damaged or misnamed snapshot, and missing files", async () => {
    const dir = copyOf(SAMPLE);
    const path = pathOf(dir, /-0+9-.*\.db$/);
    flip(path, 9_000);
    assert.deepEqual(await verified(dir), {
      ranges: "2-5",
      problems: `${path} is damaged: its SHA-256 does not match`,
    });
    flip(path, 9_000);
    renameSync(path, path.replace("09-", "10-"));
    assert.match((await verified(dir)).problems, /holds revision 9, not 10/);
    renameSync(path.replace("09-", "10-"), path);
    rmSync(pathOf(dir, /-0+2-0+5-.*\.seg$/));
    assert.deepEqual(await verified(dir), {
      ranges: "2-2 9-11",
      problems: `${dir} lacks the file with revisions 3 to 5`,
    });
    rmSync(join(dir, "backup.json"));
    assert.equal((await verified(dir)).ranges, "2-2 9-11");
    writeFileSync(path.replace(/snapshot-\w+/, "snapshot-00000000"), "");
    await assert.rejects(readCatalog(dir), {
      code: "Missing",
      message: /backup\.json is missing, and two backups are mixed/,
    });
    await assert.rejects(openWriter(dir), { code: "Missing" });
  });

  it("reads a segment that is finished meanwhile, and ignores what a sync tool leaves", async () => {
    const { dir, open, ends } = await killed();
    const plan = planRestore(await readCatalog(dir), 15);
    const stale = readFileSync(open).subarray(0, ends[0]);
    await (await openWriter(dir)).close();
    const revisions: number[] = [];
    for await (const changes of readChanges(plan)) revisions.push(...changes.map(({ revision }) => revision));
    assert.deepEqual(revisions, [10, 11, 12, 13, 14, 15]);

    writeFileSync(open, stale);
    const foreign = "snapshot-ffffffff-000000000020-20260101T000000.000Z.db";
    for (const name of [foreign, `.${plan.snapshot.name}.Xa3f1b`]) writeFileSync(join(dir, name), "x");
    assert.deepEqual(await verified(dir), { ranges: "2-5 9-15", problems: "" });
    assert.deepEqual((await readCatalog(dir)).foreign, [foreign]);
  });

  it("refuses a newer format, a damaged identity and other folders", async () => {
    const dir = tempFolder();
    await assert.rejects(readCatalog(dir), { code: "NotABackup" });
    writeFileSync(join(dir, "backup.json"), '{"format":3}');
    await assert.rejects(openWriter(dir), /has format 3, and this version reads 2/);
    writeFileSync(join(dir, "backup.json"), "null");
    await assert.rejects(readCatalog(dir), { code: "Damaged" });
    const lock = writerLock(new FolderStore(join(dir, "backup.json")), { flushIntervalMs: 1, report() {} });
    await assert.rejects(lock.acquire(new AbortController().signal), /cannot be used as a backup folder/);
  });
});
