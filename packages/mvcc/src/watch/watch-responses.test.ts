import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, MemoryBackend } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { openStore } from "../restore.ts";
import { newWatchable, watchOn } from "../testing/stores.ts";
import { MAX_JOINED_BYTES } from "./watch-responses.ts";
import type { WatchCreate, WatchReply, WatchStream } from "./watch-stream.ts";
import { WatchableStore } from "./watchable-store.ts";

const EVERYTHING: WatchCreate = watchOn("\0", "\0");

/** Counts the rows that are read. */
class CountingBackend extends MemoryBackend {
  rowsRead = 0;

  override get(...args: Parameters<MemoryBackend["get"]>): Uint8Array | undefined {
    this.rowsRead++;
    return super.get(...args);
  }

  override range(...[bucket, from, to, visit]: Parameters<MemoryBackend["range"]>): void {
    super.range(bucket, from, to, (key, row) => {
      this.rowsRead++;
      return visit(key, row);
    });
  }
}

function write(watchable: WatchableStore, lengths: readonly number[]): void {
  const txn = watchable.store.write();
  for (const [i, length] of lengths.entries())
    txn.put({ key: bytesFromLatin1(`key${i}`), value: new Uint8Array(length).fill(i), lease: 0n });
  txn.end();
}

/** Everything that the stream's watchers have yet to receive, while its client reads a few responses at a time. */
function readAll(watchable: WatchableStore, stream: WatchStream): WatchReply[] {
  const replies: WatchReply[] = [];
  for (let isDone = false; !isDone;) {
    for (let i = 0; i < 20 && stream.queued > 0; i++) replies.push(stream.take()!);
    const hasCaughtUp = watchable.retryVictims() && watchable.syncUnsynced();
    isDone = hasCaughtUp && !watchable.isBehind && stream.queued === 0;
  }
  return replies;
}

/** Revisions in a response, how often each event is in one, and its length. */
function sizesOf(replies: readonly WatchReply[]): { readonly revisions: readonly number[]; readonly bytes: number }[] {
  return replies.flatMap(({ batch }) => {
    if (batch === undefined) return [];
    const revisions = [...new Set(batch.events.map(({ change }) => change.main))];
    return [{ revisions, bytes: batch.encoded().length }];
  });
}

describe("mvcc/watch-responses", () => {
  it("joins revisions while they are short, and lets a long one go alone, live and from the past, previous rows counted", () => {
    withSeed("watch-responses", ({ prng }) => {
      const watchable = newWatchable();
      const live = watchable.openStream();
      for (const prevKv of [false, true]) live.create({ ...EVERYTHING, prevKv });
      const replies: WatchReply[] = [];
      const revisions = 400;
      for (let i = 0; i < revisions; i++) {
        const most = prng.pick([10, 1_000, 30_000, MAX_JOINED_BYTES, 100_000]);
        write(
          watchable,
          Array.from({ length: 1 + prng.below(3) }, () => prng.below(most)),
        );
        if (prng.chance(0.3)) watchable.publish();
        if (prng.chance(0.1)) replies.push(...readAll(watchable, live));
      }
      replies.push(...readAll(watchable, live));
      const past = watchable.openStream();
      for (const prevKv of [false, true]) past.create({ ...EVERYTHING, prevKv, startRevision: 1 });
      for (const told of [replies, readAll(watchable, past)]) {
        for (const watchId of [0, 1]) {
          const responses = sizesOf(told.filter((reply) => reply.watchId === watchId));
          const heard = responses.flatMap((response) => response.revisions);
          assert.deepEqual(
            heard,
            Array.from({ length: revisions }, (_, i) => i + 2),
          );
          for (const { revisions: joined, bytes } of responses)
            assert.ok(joined.length === 1 || bytes <= MAX_JOINED_BYTES, `${joined.length} revisions in ${bytes} bytes`);
          assert.ok(responses.some(({ revisions: joined }) => joined.length > 1));
        }
      }
    });
  });

  it("reads and encodes the past once for all watchers that are equally far behind, however little room they have", () => {
    const backend = new CountingBackend();
    const watchable = new WatchableStore(openStore(backend));
    const stream = watchable.openStream();
    const watchers = 300;
    for (let i = 0; i < watchers; i++) stream.create({ ...EVERYTHING, prevKv: true });
    while (stream.queued > 0) stream.take();
    const revisions = 40;
    for (let i = 0; i < revisions; i++) {
      write(watchable, [20_000]);
      watchable.publish();
    }
    assert.ok(watchable.isBehind);
    const replies = readAll(watchable, stream);
    assert.equal(sizesOf(replies).flatMap((response) => response.revisions).length, watchers * revisions);
    // Live, then as history: each its row and the one before; and the first row of the next page.
    assert.ok(backend.rowsRead < 8 * revisions, `${backend.rowsRead} rows read for ${revisions}`);
    const encodings = new Set(replies.flatMap(({ batch }) => batch?.encoded() ?? []));
    assert.ok(encodings.size < 8 * revisions, `${encodings.size} encodings of ${revisions} events`);
  });

  it("brings whoever is nearly there up, while others read all of history", () => {
    const watchable = newWatchable();
    for (let i = 0; i < 20_000; i++) write(watchable, [10]);
    const far = watchable.openStream();
    far.create({ ...EVERYTHING, startRevision: 1 });
    const near = watchable.openStream();
    near.create({ ...EVERYTHING, startRevision: watchable.currentRev });
    for (let slices = 0; slices < 4; slices++) watchable.syncUnsynced();
    assert.equal(near.queued, 2);
    assert.deepEqual(watchable.counts, { synced: 1, unsynced: 1, victims: 0 });
  });
});
