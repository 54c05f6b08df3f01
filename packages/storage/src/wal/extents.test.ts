import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { hasCode } from "@quorate/base";
import { type Entry, newWalSnapshot, readEntryBatch } from "@quorate/proto";
import { MemoryDisk, sampleEntries, sampleState, withSeed } from "@quorate/testkit";
import { Wal } from "./wal.ts";

const DIR = "/data/wal";
const METADATA = Uint8Array.of(8, 1, 16, 9);
const START = newWalSnapshot({ explicitZeros: 0 });

const contentOf = ({ index, term, data }: Entry) => [index, term, Buffer.from(data ?? []).toString("base64")];

function readAll(wal: Wal, lo: number, hi: number) {
  const entries: Entry[] = [];
  while (lo + entries.length < hi) {
    const batch = wal.read(lo + entries.length, hi);
    assert.ok(batch !== undefined && batch.count > 0, `entry ${lo + entries.length} can be read`);
    entries.push(...readEntryBatch(batch, 0, batch.count));
  }
  return entries.map(contentOf);
}

describe("storage/wal/extents", () => {
  it("reads any range as it was last written, across replacements, segments and restarts", () => {
    withSeed("wal/extents", ({ prng }) => {
      for (const [segmentSizeBytes, entryBytes] of [
        [1_024, 100],
        [2_000_000, 60_000],
      ] as const) {
        const disk = new MemoryDisk();
        let wal = Wal.create(disk, DIR, METADATA, { segmentSizeBytes });
        const log: Entry[] = [];
        for (let step = 0, term = 1; step < 60; step++) {
          if (prng.chance(0.2)) {
            log.length -= prng.below(Math.min(log.length, 20) + 1);
            term++;
          }
          const entries = sampleEntries(
            log.length + 1,
            log.length + 1 + prng.below(5),
            term,
            1 + prng.below(entryBytes),
          );
          wal.save(prng.chance(0.5) ? sampleState(term, 0) : undefined, entries, true);
          log.push(...entries);
          if (prng.chance(0.1)) {
            wal.close();
            ({ wal } = Wal.open(disk, DIR, START, { segmentSizeBytes }));
          }
          const lo = 1 + prng.below(log.length);
          const hi = lo + 1 + prng.below(Math.min(30, log.length + 1 - lo));
          assert.deepEqual(readAll(wal, lo, hi), log.slice(lo - 1, hi - 1).map(contentOf));
        }
      }
    });
  });

  it("has nothing of a released segment", () => {
    const wal = Wal.create(new MemoryDisk(), DIR, METADATA, { segmentSizeBytes: 1_024, keepSegments: 1 });
    for (let index = 1; index <= 40; index++)
      wal.save(sampleState(1, index - 1), sampleEntries(index, index, 1, 100), true);
    wal.release(30);
    assert.equal(wal.read(1, 41), undefined);
    assert.equal(readAll(wal, 31, 41).length, 10);
  });

  it("returns no damaged entry, and continues to append", () => {
    const disk = new MemoryDisk();
    const wal = Wal.create(disk, DIR, METADATA);
    const path = `${DIR}/${disk.list(DIR)[0]}`;
    const start = disk.contents(path).length;
    const entries = sampleEntries(1, 3);
    wal.save(undefined, entries, true);
    const intact = disk.contents(path).slice();
    for (let at = start; at < intact.length; at++) {
      disk.overwrite(path, Uint8Array.of(intact[at]! ^ 1), at);
      try {
        assert.deepEqual(readAll(wal, 1, 4), entries.map(contentOf), "only padding is not checked");
      } catch (error) {
        if (!hasCode(error, "Corrupt")) throw error;
      }
      disk.overwrite(path, intact.subarray(at, at + 1), at);
    }
    wal.save(undefined, sampleEntries(4, 4), true);
    assert.equal(readAll(wal, 1, 5).length, 4);
  });
});
