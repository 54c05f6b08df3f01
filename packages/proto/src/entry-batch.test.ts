import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { entryBatches, readEntryBatch } from "./entry-batch.ts";
import { type Entry, newEntry } from "./gen/raftpb.ts";

function entriesOf(...lengths: number[]): Entry[] {
  return lengths.map((length, i) => newEntry({ term: 1, index: i + 1, data: new Uint8Array(length).fill(i + 1) }));
}

function roundTrip(entries: readonly Entry[]): Entry[] {
  return entryBatches(entries).flatMap((batch) => readEntryBatch(batch, 0, batch.count));
}

describe("proto/entry-batch", () => {
  it("encodes a run once, even as part of a longer one", () => {
    const entries = entriesOf(1, 2, 3);
    const [first] = entryBatches(entries.slice(0, 2));
    assert.equal(entryBatches(entries)[0], first);
    assert.deepEqual(roundTrip(entries), entries);
  });

  it("does not reuse a batch whose tail was replaced or cut", () => {
    const entries = entriesOf(1, 2, 3);
    entryBatches(entries);
    const replaced = entries.with(2, newEntry({ ...entries[2], term: 2 }));
    assert.deepEqual(roundTrip(replaced), replaced);
    assert.deepEqual(roundTrip(entries.slice(0, 2)), entries.slice(0, 2));
  });

  it("splits at 1 MiB and does not copy large payloads", () => {
    const entries = entriesOf(600_000, 5, 600_000, 2_000_000);
    const batches = entryBatches(entries);
    assert.deepEqual(
      batches.map(({ count }) => count),
      [2, 1, 1],
    );
    assert.equal(batches[0]?.pieces[1], entries[0]?.data);
    assert.deepEqual(roundTrip(entries), entries);
  });
});
