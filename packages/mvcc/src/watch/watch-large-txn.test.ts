import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, EMPTY_BYTES, latin1FromBytes, MemoryBackend } from "@quorate/base";
import { openStore } from "../restore.ts";
import type { Store } from "../store.ts";
import { deleteKeys, takeAll, watchOn } from "../testing/stores.ts";
import type { WatchStream } from "./watch-stream.ts";
import { WatchableStore } from "./watchable-store.ts";
import { WatcherGroup } from "./watcher-group.ts";

function watch(watchable: WatchableStore, key: string): WatchStream {
  const stream = watchable.openStream();
  stream.create(watchOn(key));
  return stream;
}

function receivedKeys(stream: WatchStream): string[] {
  const events = takeAll(stream).flatMap(({ batch }) => batch?.decoded() ?? []);
  return events.map(({ kv }) => latin1FromBytes(kv!.key));
}

function watchAll(watchable: WatchableStore, startRevision = 0): WatchStream {
  const stream = watchable.openStream();
  stream.create({ ...watchOn("0"), rangeEnd: bytesFromLatin1("9"), startRevision });
  return stream;
}

/** A store whose watchers may get 2,000 events of one revision. */
function storeWith(keys: readonly string[]) {
  const store = openStore(new MemoryBackend());
  const fill = store.write();
  for (const key of keys) fill.put({ key: bytesFromLatin1(key), value: EMPTY_BYTES, lease: 0n });
  fill.end();
  const watchable = new WatchableStore(store);
  watchable.maxRevisionEvents = 2_000;
  return { store, watchable };
}

function deleteAll(store: Store): void {
  const txn = store.write();
  txn.deleteRange({ from: "0", to: "9", single: false });
  txn.end();
}

describe("mvcc/watches of a large transaction", () => {
  it("omits unwatched changes, and loses none for watchers that come before or during it", (t) => {
    const store = openStore(new MemoryBackend());
    const watchable = new WatchableStore(store);
    const fill = store.write();
    for (let i = 1_000; i < 5_000; i++) fill.put({ key: bytesFromLatin1(`${i}`), value: EMPTY_BYTES, lease: 0n });
    fill.end();
    const committed = t.mock.method(watchable, "committed");

    const early = watch(watchable, "3000");
    const txn = store.write();
    txn.deleteRange({ from: "1", to: "4", single: false });
    const late = ["1000", "3500", "4500"].map((key) => watch(watchable, key));
    watch(watchable, "3600").close();
    txn.deleteRange({ from: "4", to: "5", single: false });
    txn.end();

    assert.equal(committed.mock.calls[0]?.arguments[0]?.length, 1_002);
    assert.deepEqual(watchable.counts, { synced: 1, unsynced: 3, victims: 0 });
    while (!watchable.syncUnsynced());
    assert.deepEqual([early, ...late].map(receivedKeys), [["3000"], ["1000"], ["3500"], ["4500"]]);
  });

  it("keeps no changes for a watcher that a deletion will overrun, and serves the others", (t) => {
    const { store, watchable } = storeWith(Array.from({ length: 4_000 }, (_, i) => `${1_000 + i}`));
    const committed = t.mock.method(watchable, "committed");
    const [wide, narrow] = [watchAll(watchable), watch(watchable, "4999")];
    deleteAll(store);
    assert.equal(committed.mock.calls[0].arguments[0].length, 1_001);
    while (!watchable.syncUnsynced());
    assert.equal(takeAll(wide).at(-1).compactRevision, store.currentRev + 1);
    assert.deepEqual(receivedKeys(narrow), ["4999"]);
  });

  it("counts a long key as many events, in a new revision and in an old one", (t) => {
    const { store, watchable } = storeWith(Array.from({ length: 20 }, (_, i) => `${10 + i}`.padEnd(100_000, "x")));
    const committed = t.mock.method(watchable, "committed");
    const live = watchAll(watchable);
    deleteAll(store);
    assert.ok(committed.mock.calls[0].arguments[0].length <= 5);
    const late = watchAll(watchable, store.currentRev);
    while (!watchable.syncUnsynced());
    for (const stream of [live, late]) assert.equal(takeAll(stream).at(-1).compactRevision, store.currentRev + 1);
  });

  it("matches few events at once if each is in many ranges, and every watcher still gets its events", (t) => {
    const keys = Array.from({ length: 400 }, (_, i) => `${1_000 + i}`);
    const { store, watchable } = storeWith(keys);
    const streams = Array.from({ length: 2_000 }, (_, i) => {
      const stream = watchable.openStream();
      stream.create({ ...watchOn(keys[i % 100]), rangeEnd: bytesFromLatin1(`2${i}`) });
      return stream;
    });
    const [idle, single] = [watch(watchable, "7"), watch(watchable, "1399")];
    const visit = t.mock.method(WatcherGroup.prototype, "visit");
    deleteAll(store);
    watchable.publish();
    assert.ok(visit.mock.callCount() < 150, `${visit.mock.callCount()} events were matched`);
    assert.equal(watchable.counts.synced, 1);
    while (!watchable.syncUnsynced());
    for (const [i, stream] of streams.entries()) assert.deepEqual(receivedKeys(stream), keys.slice(i % 100));
    assert.deepEqual([idle, single].map(receivedKeys), [[], ["1399"]]);
  });

  describe("with previous values of 1 MiB", () => {
    const keys = Array.from({ length: 40 }, (_, i) => `${10 + i}`);
    function largeValues(t) {
      const { store, watchable } = storeWith([]);
      const fill = store.write();
      for (const key of keys) fill.put({ key: bytesFromLatin1(key), value: new Uint8Array(2 ** 20), lease: 0n });
      fill.end();
      const withPrevious = (startRevision = 0) => {
        const stream = watchable.openStream();
        stream.create({ ...watchOn("0"), rangeEnd: bytesFromLatin1("9"), prevKv: true, startRevision });
        return stream;
      };
      return { store, watchable, withPrevious, reads: t.mock.method(watchable, "previousRow").mock };
    }

    /** Lets the watchers catch up, and returns the lengths of the previous values that `stream` receives. */
    function catchUp({ watchable, reads }, stream) {
      const events = [];
      do {
        reads.resetCalls();
        watchable.syncUnsynced();
        events.push(...takeAll(stream).flatMap(({ batch }) => batch?.decoded() ?? []));
        assert.ok(reads.callCount() <= 5, `${reads.callCount()} values were read in one step`);
      } while (watchable.isBehind);
      return events.map(({ prevKv }) => prevKv.value.length);
    }

    it("reads those of a large deletion in steps, and does not delay other watchers", (t) => {
      const lab = largeValues(t);
      const [stream, plain] = [lab.withPrevious(), watchAll(lab.watchable)];
      deleteAll(lab.store);
      assert.deepEqual(receivedKeys(plain), keys);
      assert.ok(lab.reads.callCount() <= 17);
      assert.deepEqual(catchUp(lab, stream), Array(40).fill(2 ** 20));
    });

    it("reads those of many old revisions in steps, even if another watcher has cached the events", (t) => {
      const lab = largeValues(t);
      const from = lab.store.currentRev + 1;
      for (const key of keys) deleteKeys(lab.store, key, `${key}\0`);
      watchAll(lab.watchable, from);
      assert.deepEqual(catchUp(lab, lab.withPrevious(from)), Array(40).fill(2 ** 20));
    });

    it("cancels only the watchers that need more of them than fit in memory", (t) => {
      const { store, watchable, withPrevious, reads } = largeValues(t);
      watchable.maxPreviousBytes = 8 * 2 ** 20;
      const live = withPrevious();
      deleteAll(store);
      const [late, plain] = [withPrevious(store.currentRev), watchAll(watchable, store.currentRev)];
      while (!watchable.syncUnsynced());
      for (const stream of [live, late]) assert.equal(takeAll(stream).at(-1).compactRevision, store.currentRev + 1);
      assert.deepEqual(receivedKeys(plain), keys);
      assert.ok(reads.callCount() < keys.length);
    });
  });

  it("reads a large old revision in several steps, and delivers it whole", (t) => {
    const keys = Array.from({ length: 12_000 }, (_, i) => `${10_000 + i}`);
    const { store, watchable } = storeWith(keys);
    watchable.maxRevisionEvents = keys.length;
    let rows = 0;
    const range = store.backend.range.bind(store.backend);
    t.mock.method(store.backend, "range", (bucket, from, to, visit) =>
      range(bucket, from, to, (key, row) => ++rows > 0 && visit(key, row)),
    );
    const stream = watchAll(watchable, store.currentRev);
    for (let isDone = false; !isDone; rows = 0) {
      isDone = watchable.syncUnsynced();
      assert.ok(rows <= 5_001, `${rows} rows were read in one step`);
      assert.equal(stream.queued, isDone ? 2 : 1);
    }
    assert.deepEqual(receivedKeys(stream), keys);
  });
});
