import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newEntry, newHardState } from "@quorate/proto";
import { AppendSlot } from "./append-slot.ts";
import { encodeBatch } from "./wal/batch.ts";

describe("storage/append-slot", () => {
  const entry = (index, length = 10) => newEntry({ index, term: 2, data: new Uint8Array(length).fill(index) });
  const state = newHardState({ term: 2, vote: 7n, commit: 3 });
  const append = (id, ...batch) => ({ kind: "append", id, batch: encodeBatch(...batch) });

  it("hands appends of every shape to the other side, where later ones do not change them", () => {
    const owner = new AppendSlot();
    const thread = new AppendSlot(owner.memory);
    const sent = [
      append(1, state, [entry(4), entry(5)], true),
      append(2, undefined, [entry(2 ** 40)], true),
      append(2 ** 33, state, [], false),
    ];
    assert.deepEqual(
      sent.map((request) => owner.offer(request) && thread.take(request.id)),
      sent,
    );
  });

  it("takes no long append and no second one, and gives none out before its turn or twice", () => {
    const slot = new AppendSlot();
    assert.equal(slot.offer(append(1, state, [entry(4, 20_000)], true)), false);
    assert.equal(slot.offer(append(2, state, [entry(5)], true)), true);
    assert.equal(slot.offer(append(3, state, [entry(6)], true)), false);
    assert.deepEqual(
      [1, 2, 2, 3].map((id) => slot.take(id)?.batch.firstIndex),
      [undefined, 5, undefined, undefined],
    );
  });
});
