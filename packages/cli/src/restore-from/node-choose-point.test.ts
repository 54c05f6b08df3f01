/** On copies of the sample backup, which is encrypted and has two histories. */
import assert from "node:assert/strict";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { openBackups } from "@quorate/backup";
import { tempFolder } from "@quorate/testkit";
import { choosePoint } from "./choose-point.ts";
import { findLatest } from "./node-backups.ts";

const SAMPLE = join(import.meta.dirname, "../../../backup/testdata/format-2");
const KEY = `${SAMPLE}.key`;

function sampleWithout(pattern: RegExp): string {
  const location = tempFolder();
  cpSync(SAMPLE, location, { recursive: true });
  for (const name of readdirSync(location, { recursive: true, encoding: "utf8" }))
    if (pattern.test(name)) rmSync(join(location, name));
  return location;
}

async function find(location: string, identityFile: string | undefined): Promise<unknown[]> {
  const warnings: string[] = [];
  const point = await findLatest({ location, identityFile, tempDir: "" }, (_, line) => warnings.push(line));
  return [point?.revision, point?.highestRevision, warnings.length];
}

describe("cli/restore-from/choose-point", () => {
  it("takes the newest revision of the newest history", async () => {
    assert.deepEqual(await find(SAMPLE, KEY), [5, 5, 0]);
  });

  it("needs no backup.json, and still knows that the backup is encrypted", async () => {
    assert.deepEqual(await find(sampleWithout(/backup\.json/), KEY), [5, 5, 1]);
    await assert.rejects(find(sampleWithout(/backup\.json/), undefined), /--restore-identity/);
  });

  it("finds no backup in an empty folder, and fails on a missing one or without the identity", async () => {
    assert.deepEqual(await find(tempFolder(), KEY), [undefined, undefined, 0]);
    await assert.rejects(find(join(tempFolder(), "unmounted"), KEY), /ENOENT/);
    await assert.rejects(find(SAMPLE, undefined), /--restore-identity/);
  });

  it("passes over a history that has just begun, with a warning, and keeps its revision in mind", async () => {
    assert.deepEqual(await find(sampleWithout(/^history-0002.snapshot-/), KEY), [2, 5, 1]);
  });

  it("does not pass over a history that has run for long without a snapshot", async () => {
    const [newest, older] = await openBackups(sampleWithout(/^history-0002.snapshot-/));
    const segments = newest!.segments.map((segment) => ({ ...segment, toMs: segment.toMs + 2 * 3_600_000 }));
    assert.throws(
      () => choosePoint([{ ...newest!, segments }, older!], () => {}),
      /snapshots of series \w+ are missing/,
    );
  });

  it("does not take changes without any snapshot for a first start", async () => {
    await assert.rejects(find(sampleWithout(/snapshot-/), KEY), /has changes but no snapshot/);
  });

  it("does not stop at a hole before the newest revision", async () => {
    const [newest] = await openBackups(SAMPLE);
    const beyond = { ...newest!.segments.at(-1)!, after: 7, last: 9 };
    const holed = { ...newest!, segments: [...newest!.segments, beyond], lastRevision: 9 };
    assert.throws(() => choosePoint([holed], () => {}), /cannot restore revision 9/);
  });
});
