/** Watch bugs: lost, duplicated or misordered events, and wrong progress notifications. */
import type { Mutant } from "../mutant.ts";

const WATCHED = { workload: { profile: "kubernetes", watchers: 8 } } as const;

/**
 * Correct code works with any queue and slice size. Small ones exercise the paths that otherwise only the slowest
 * clients reach. Here a full queue stays full until the end of the turn.
 */
const SMALL_QUEUE = [
  { module: "mvcc/src/watch/watch-stream.ts", find: "maxQueuedEvents: 8_192,", replace: "maxQueuedEvents: 1," },
  { module: "mvcc/src/watch/watch-stream.ts", find: "if (!this.hasRoom) this.onFull?.();", replace: "" },
] as const;
const SMALL_SLICES = [
  { module: "mvcc/src/watch/watch-catch-up.ts", find: "revisions: 1000,", replace: "revisions: 3," },
  { module: "mvcc/src/watch/watch-catch-up.ts", find: "rows: 1000,", replace: "rows: 4," },
] as const;

export const WATCH_MUTANTS: readonly Mutant[] = [
  {
    name: "watch-back-in-time",
    bug: "etcd #15271: after a snapshot was installed watches restarted from their start revision.",
    expects: "C4 ordered, unique",
    module: "mvcc/src/watch/watchable-store.ts",
    find: "watcher.minRev = Math.max(watcher.minRev, lastRev + 1);",
    replace: "watcher.minRev = watcher.startRev === 0 ? lastRev : watcher.startRev;",
    hint: { ...WATCHED, favour: ["isolate", "partition"], member: { snapshotCount: 10, catchUpEntries: 2 } },
  },
  {
    name: "watch-loses-history-of-snapshot",
    bug: "Related to etcd #15271: after a snapshot was installed, watches skipped to its revision.",
    expects: "C4 reliable: no gap within the history",
    module: "mvcc/src/watch/watchable-store.ts",
    find: "watcher.minRev = Math.max(watcher.minRev, lastRev + 1);",
    replace: "watcher.minRev = Math.max(watcher.minRev, lastRev + 1, store.currentRev + 1);",
    hint: { ...WATCHED, favour: ["isolate", "partition"], member: { snapshotCount: 10, catchUpEntries: 2 } },
  },
  {
    name: "progress-before-events",
    bug: "etcd #15220: a request for progress was answered with the store's revision while events up to there still waited.",
    expects: "C4 bookmarkable",
    module: "mvcc/src/watch/watch-stream.ts",
    find: "for (const watcher of this.#watchers.values()) if (!hasAll(watcher, revision)) return;",
    replace: "",
    also: SMALL_SLICES,
    hint: WATCHED,
  },
  {
    name: "future-watch-gets-old-events",
    bug: "etcd #20221: a watch from a future revision got the events before it.",
    expects: "C4 nothing below the start revision",
    module: "mvcc/src/watch/watch-responses.ts",
    find: "return watcher.minRev <= this.#events[0]!.change.main ? batches : since(batches, watcher.minRev);",
    replace: "return batches;",
    hint: WATCHED,
  },
  {
    name: "full-queue-loses-events",
    bug: "etcd #17529: events that did not fit in a slow watcher's queue were dropped, and the watch continued after them.",
    expects: "C4 reliable: no gap within the history",
    module: "mvcc/src/watch/watchable-store.ts",
    find: "if (!deliver(watcher, batches, revision)) continue;",
    replace: "if (batches === undefined || !watcher.stream.hasRoom) continue;",
    also: SMALL_QUEUE,
    hint: WATCHED,
  },
  {
    name: "catch-up-skips-a-revision",
    bug: "etcd #18089: a watcher that read history in slices missed the revision at a boundary.",
    expects: "C4 reliable: no gap within the history",
    module: "mvcc/src/watch/page-reader.ts",
    find: "this.last = main - 1;",
    replace: "this.last = main;",
    also: SMALL_SLICES,
    hint: WATCHED,
  },
  {
    name: "catch-up-without-room",
    bug: "etcd #17529: history that did not fit in the queue of a watcher counted as delivered.",
    expects: "C4 reliable: no gap within the history",
    module: "mvcc/src/watch/watch-catch-up.ts",
    find: "if (!page.serves(watcher) || !watcher.stream.hasRoomForHistory) continue;",
    replace: "if (!page.serves(watcher)) continue;",
    also: [
      ...SMALL_QUEUE,
      ...SMALL_SLICES,
      {
        module: "mvcc/src/watch/watch-catch-up.ts",
        find: "if (!watcher.stream.pushHistory(watcher, batch, currentRev)) return bytes;",
        replace: "watcher.stream.pushHistory(watcher, batch, currentRev);",
      },
    ],
    hint: WATCHED,
  },
  {
    name: "compacted-watcher-skips",
    bug: "etcd #17529, #18089: a watcher that fell behind a compaction was moved past it without being cancelled.",
    expects: "C4 reliable: cancelled with the compacted revision where history is gone",
    module: "mvcc/src/watch/watchable-store.ts",
    find: "if (watcher.minRev < this.#store.compactRev) this.#compacted(watcher);",
    replace: "watcher.minRev = Math.max(watcher.minRev, this.#store.compactRev);",
    hint: WATCHED,
  },
  {
    name: "new-watcher-misses-event",
    bug: "etcd #20655: a watch that was created just when its first revision was written never got that event.",
    expects: "C4 reliable: no gap within the history",
    module: "mvcc/src/watch/watchable-store.ts",
    find: "if (watcher.minRev > this.#store.currentRev) {",
    replace: "if (watcher.minRev >= this.#store.currentRev) {",
    hint: WATCHED,
  },
  {
    name: "event-delivered-twice",
    bug: "etcd #17247: a watcher that was blocked on a full queue got its pending event again from history.",
    expects: "C4 unique",
    module: "mvcc/src/watch/watchable-store.ts",
    find: "watcher.minRev = revision + 1; if (!deliver(",
    replace: "watcher.minRev = revision; if (!deliver(",
    also: SMALL_QUEUE,
    hint: WATCHED,
  },
  {
    name: "revision-split",
    bug: "etcd's guarantee of atomic watches: a slice of history ended inside a transaction, whose events then came in two responses.",
    expects: "C4 atomic, unique",
    module: "mvcc/src/watch/page-reader.ts",
    find: "if (main !== this.#main) { if (this.#isFull) return this.#endBefore(main);",
    replace: `if (main > this.start.minRev || this.#main === 0) {
        if (this.#isFull) { this.last = main - 1; return "done"; }`,
    also: SMALL_SLICES,
    hint: WATCHED,
  },
  {
    name: "previous-row-is-the-present-one",
    bug: "etcd, prev_kv of watches: an event carried the new value as its previous one.",
    expects: "C4 prev_kv equals the state one revision before",
    module: "mvcc/src/watch/watchable-store.ts",
    find: "const before = change.main - 1;",
    replace: "const before = change.main;",
    hint: WATCHED,
  },
];
