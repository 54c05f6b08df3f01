import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, MemoryBackend, Prng } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { contains, type KeyRange } from "../key-range.ts";
import { openStore } from "../restore.ts";
import type { WriteTxn } from "../write-txn.ts";

const RANGE: KeyRange = { from: "2", to: "7", single: false };

/** Makes a random change, also to the sizes of the values in `model`. */
function change(txn: WriteTxn, model: Map<string, number>, random: Prng): void {
  const name = `${random.below(90)}`;
  const key = bytesFromLatin1(name);
  const value = new Uint8Array(random.below(300));
  const kind = random.below(20);
  if (kind < 2) {
    const range = { from: name, to: kind === 0 ? `${name}~` : `${name}\0`, single: kind !== 0 };
    txn.deleteRange(range);
    for (const known of model.keys()) if (contains(range, known)) model.delete(known);
  } else if (kind < 4 && model.has(name)) txn.put({ key, value, lease: 0n, ignoreValue: true });
  else {
    const spans = { keyStart: 0, keyEnd: key.length, valueStart: key.length, valueEnd: key.length + value.length };
    if (kind < 12) txn.put({ key, value, lease: 0n });
    else txn.putBytes(Uint8Array.of(...key, ...value), { ...spans, lease: 0n }, false);
    model.set(name, value.length);
  }
}

describe("mvcc/range-usage", () => {
  it("equals a recount, whatever changes between its slices, also inside transactions", () => {
    withSeed("range-usage.test", ({ seed }) => {
      const random = new Prng(seed);
      const store = openStore(new MemoryBackend());
      const model = new Map<string, number>();
      for (let round = 0; round < 30; round++) {
        const usage = store.trackUsage(RANGE, true);
        do {
          const txn = store.write();
          for (let i = 0; i < 5; i++) {
            change(txn, model, random);
            usage.step({ left: random.below(20) });
          }
          txn.end();
        } while (!usage.isComplete || random.chance(0.5));
        const inside = [...model].filter(([key]) => contains(RANGE, key));
        const bytes = inside.reduce((sum, [key, valueBytes]) => sum + key.length + valueBytes, 0);
        assert.deepEqual([usage.keys, usage.bytes], [inside.length, bytes]);
        store.untrackUsage(usage);
      }
    });
  });
});
