/**
 * The keyspace without network and disk: what a put, a get and a watch event cost, what a key takes in memory, and how long
 * the longest slice of restore, compaction and hashing holds a turn.
 */

import { bytesFromLatin1, MemoryBackend } from "@quorate/base";
import { openStore, Restore, type Store, WatchableStore, type WatchCreate } from "@quorate/mvcc";
import { newRangeRequest } from "@quorate/proto";
import { figure, percentile, type Result } from "./measure.ts";

const KEYS = 1_000_000;
/** One round of puts writes this many keys. */
const ROUNDS_OF_PUTS = 100_000;
const WATCHERS = 1000;
const VALUE = new Uint8Array(256).fill(7);
const SLICE = 500;
const MIB = 2 ** 20;

/** Keys of 23 bytes, spread over the order. */
function keyOf(i: number): Uint8Array {
  return bytesFromLatin1(`/registry/pods/${(Math.imul(i, 2654435761) >>> 0).toString(16).padStart(8, "0")}`);
}

/** Takes rows and keeps none, so that only the index is measured. */
class ForgetfulBackend extends MemoryBackend {
  override put(): void {}
  override delete(): void {}
}

/** Live bytes on the heap and in ArrayBuffers. */
function usedBytes(): number {
  // The second collection waits until the first has released its ArrayBuffers.
  for (let i = 0; i < 2; i++) (globalThis as { gc?: () => void }).gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function putAll(store: Store, count: number, value: Uint8Array, offset = 0): void {
  for (let i = 0; i < count; i++) {
    const txn = store.write();
    txn.put({ key: keyOf(i + offset), value, lease: 0n });
    txn.end();
  }
}

function microseconds(count: number, run: () => void): number {
  const start = performance.now();
  run();
  return ((performance.now() - start) / count) * 1000;
}

/** The longest and the total milliseconds of the steps until `step` reports completion. */
function stepped(step: () => boolean): { readonly longest: number; readonly p99: number; readonly total: number } {
  const times: number[] = [];
  for (let done = false; !done;) {
    const start = performance.now();
    done = step();
    times.push(performance.now() - start);
  }
  return { longest: Math.max(...times), p99: percentile(times, 0.99), total: times.reduce((sum, ms) => sum + ms, 0) };
}

function benchIndex(): Result[] {
  const before = usedBytes();
  const store = openStore(new ForgetfulBackend());
  const put = microseconds(KEYS, () => putAll(store, KEYS, VALUE));
  const used = (usedBytes() - before) / MIB;
  const overwrite = microseconds(ROUNDS_OF_PUTS, () => putAll(store, ROUNDS_OF_PUTS, VALUE));
  return [
    figure("mvcc/index-1M-keys", used, "MiB"),
    figure("mvcc/put-new-of-1M", put, "us"),
    figure("mvcc/put-again-of-1M", overwrite, "us"),
  ];
}

function benchReads(store: Store): Result[] {
  const rounds = 100_000;
  const query = newRangeRequest({ key: keyOf(0) });
  const get = microseconds(rounds, () => {
    for (let i = 0; i < rounds; i++) {
      query.key = keyOf((i * 7919) % ROUNDS_OF_PUTS);
      store.range(query);
    }
  });
  const list = newRangeRequest({ key: bytesFromLatin1("/registry/pods/8"), rangeEnd: Uint8Array.of(0), limit: 100 });
  list.rangeEnd = bytesFromLatin1("/registry/pods/9");
  const page = microseconds(100, () => {
    for (let i = 0; i < 100; i++) store.range(list);
  });
  return [figure("mvcc/get", get, "us"), figure("mvcc/range-100-of-6k", page, "us")];
}

function benchSlices(): Result[] {
  const backend = new MemoryBackend();
  const filled = openStore(backend);
  for (let i = 0; i < 5; i++) putAll(filled, ROUNDS_OF_PUTS, VALUE);
  const reads = benchReads(filled);
  const restore = new Restore(backend);
  const restored = stepped(() => restore.step(SLICE));
  const store = restore.store();
  const run = store.hashKv(0);
  const hashed = stepped(() => run.step(SLICE));
  store.compact(store.currentRev - 10);
  const compacted = stepped(() => store.stepCompaction(SLICE));
  const rows = 5 * ROUNDS_OF_PUTS;
  return [
    ...reads,
    figure("mvcc/restore-longest-slice", restored.longest, "ms"),
    figure("mvcc/restore-row", (restored.total / rows) * 1000, "us"),
    figure("mvcc/hash-longest-slice", hashed.longest, "ms"),
    figure("mvcc/compact-longest-slice", compacted.longest, "ms"),
    figure("mvcc/compact-p99-slice", compacted.p99, "ms"),
    figure("mvcc/compact-row", (compacted.total / rows) * 1000, "us"),
  ];
}

function benchWatch(): Result[] {
  const watchable = new WatchableStore(openStore(new ForgetfulBackend()));
  const create: WatchCreate = {
    key: bytesFromLatin1("/registry/"),
    rangeEnd: bytesFromLatin1("/registry0"),
    startRevision: 0,
    watchId: 0,
    noPut: false,
    noDelete: false,
    prevKv: false,
    fragment: false,
    progressNotify: false,
  };
  const streams = Array.from({ length: WATCHERS / 10 }, () => watchable.openStream());
  for (const stream of streams) for (let i = 0; i < 10; i++) stream.create(create);
  for (const stream of streams) while (stream.take() !== undefined);
  const puts = 1000;
  let bytes = 0;
  const us = microseconds(puts * WATCHERS, () => {
    for (let i = 0; i < puts; i++) {
      putAll(watchable.store, 1, VALUE, i);
      for (const stream of streams) {
        for (let reply = stream.take(); reply !== undefined; reply = stream.take())
          bytes += reply.batch!.encoded().length;
      }
    }
  });
  if (bytes === 0) throw new Error("no events came");
  return [figure("mvcc/watch-events-1000-watchers", 1 / us, "M/s")];
}

export function benchMvcc(): Result[] {
  return [...benchIndex(), ...benchSlices(), ...benchWatch()];
}
