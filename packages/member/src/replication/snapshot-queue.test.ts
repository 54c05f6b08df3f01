import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newMessage } from "@quorate/proto";
import { SnapshotQueue } from "./snapshot-queue.ts";

/** The members from 10 on are replicas. */
function newQueue() {
  const queue = new SnapshotQueue();
  const take = (added = [], isAwaited = () => true) => {
    for (const to of added) queue.add(newMessage({ to }));
    return queue.take((id) => id >= 10n, isAwaited).map(({ to }) => to);
  };
  return { queue, take };
}

describe("member/replication/snapshot-queue", () => {
  it("sends to voters at once, and then to one replica at a time, with a retry last", () => {
    const { queue, take } = newQueue();
    assert.deepEqual(take([10n, 11n, 2n, 3n]), [2n, 3n]);
    queue.sent(2n);
    assert.deepEqual(take(), []);
    queue.sent(3n);
    assert.deepEqual([take(), take(), take([2n])], [[10n], [], [2n]]);
    queue.sent(2n);
    queue.sent(10n);
    assert.deepEqual(take([10n]), [11n]);
  });

  it("waits for no transfer of an earlier term, and skips a replica that needs none any more", () => {
    const { queue, take } = newQueue();
    take([2n, 10n]);
    queue.reset();
    assert.deepEqual(
      take([11n, 12n], (id) => id !== 11n),
      [12n],
    );
    assert.ok(queue.isEmpty);
  });
});
