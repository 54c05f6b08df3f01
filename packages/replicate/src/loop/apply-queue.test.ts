import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EntryType, newEntry } from "@quorate/proto";
import { Cluster, Sentence } from "../testing/cluster.ts";
import { ApplyQueue, SLICE_MS } from "./apply-queue.ts";

function calling(onApply: (index: number) => void): Sentence {
  const apply = (_command: Uint8Array, index = 0): string => {
    onApply(index);
    return "";
  };
  return Object.assign(new Sentence(), { apply });
}

describe("replicate/apply-queue", () => {
  it("lets the transport write a commit index before the leader applies that command", async () => {
    const cluster = await Cluster.of([2, 3]);
    let written = 0;
    const unannounced: number[] = [];
    cluster.world.filter = (message) => {
      // Like the HTTP transport, this one writes at the end of the turn.
      if (message.from === 1n)
        queueMicrotask(() => {
          written = Math.max(written, message.commit);
        });
      return message;
    };
    await cluster.start(1, { make: () => calling((index) => index > written && unannounced.push(index)) });
    await cluster.lead(1);
    for (let n = 0; n < 10; n++) await cluster.say(1, "a");
    assert.deepEqual(unannounced, []);
  });

  it("applies all first members in one slice, however long each takes", () => {
    let applied = 0;
    const turns = [];
    const host = { now: () => applied * SLICE_MS, nextTurn: (turn) => turns.push(turn) };
    const publisher = { publishEntry: () => applied++ };
    const queue = new ApplyQueue({ publisher, host, respond() {}, afterSlice() {}, onFailed: assert.fail });
    const member = newEntry({ type: EntryType.EntryConfChange });
    queue.add({ entries: [member, member, member, newEntry()], responses: [] });
    turns.shift()();
    assert.equal(applied, 3);
  });

  it("applies the log in slices of time after a restart", async () => {
    const cluster = await Cluster.of([1, 2, 3]);
    await cluster.world.until(Promise.all(Array.from({ length: 100 }, () => cluster.at(1).propose(new Uint8Array()))));
    await cluster.wait(500);
    const slices: number[] = [];
    let count = 0;
    const onApply = (): void => {
      cluster.world.spend(1);
      if (count++ > 0) return;
      queueMicrotask(() => {
        slices.push(count);
        count = 0;
      });
    };
    await cluster.restart(1, { make: () => calling(onApply) });
    await cluster.wordsAt(1);
    assert.deepEqual(slices, Array(20).fill(5));
  });
});
