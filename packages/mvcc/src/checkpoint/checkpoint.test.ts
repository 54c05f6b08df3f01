import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { bytesFromLatin1, concatBytes, MemoryBackend, type Prng } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { emptyIndexes } from "../indexes/indexes.ts";
import { RowCheck } from "../integrity/row-check.ts";
import { keyRange } from "../key-range.ts";
import { Restore } from "../restore.ts";
import { encodeRevision } from "../rows/revision.ts";
import type { Store } from "../store.ts";
import { putKey } from "../testing/stores.ts";
import { readCheckpoint, writeCheckpoint } from "./checkpoint.ts";
import { CheckpointPolicy } from "./checkpoint-policy.ts";
import { verifyReceivedIndex } from "./checkpoint-verification.ts";

const LEASES = [1n, -1n, 2n ** 63n - 1n, -(2n ** 63n)];

function open(backend: Store["backend"] = new MemoryBackend(), indexes = emptyIndexes()) {
  return new Restore(backend, indexes.leases, undefined, undefined, indexes).finish();
}

function filled(count: number, keyOf = (i: number) => `k${i}`, store = open()) {
  for (let i = 0; i < count; i++) putKey(store, keyOf(i), "\x01");
  return store;
}

function write(store: Store, prng: Prng) {
  const txn = store.write();
  for (let i = prng.below(4); i >= 0; i--) {
    const name = `${prng.below(800)}`;
    const key = bytesFromLatin1(name.padEnd(name.endsWith("00") ? 9_000 : 150, "x"));
    if (prng.chance(0.7)) txn.put({ key, value: key, lease: prng.pick([0n, ...LEASES]) });
    else txn.deleteRange(keyRange(key, prng.chance(0.1) ? bytesFromLatin1(`${name[0]}z`) : undefined));
  }
  txn.end();
}

function save(store: Store, betweenFrames = () => {}) {
  const frames = [];
  for (const frame of writeCheckpoint(store, store.openedWith.leases, 6_000)) {
    frames.push(frame.slice());
    betweenFrames();
  }
  return concatBytes(frames);
}

function load(file: Uint8Array, { backend }: Store) {
  const loading = readCheckpoint({ size: file.length, read: (at, length) => file.subarray(at, at + length) }, backend);
  for (let step = loading.next(); ; step = loading.next()) if (step.done) return step.value;
}

function verify(store: Store) {
  let rows = 0;
  store.backend.range("key", new Uint8Array(0), undefined, () => ++rows > 0);
  Array.from(verifyReceivedIndex(store, new Set(LEASES), rows));
}

/** Opens a store from a checkpoint that was written after `spoil`. The row of "orphan" names an unknown lease. */
function received(spoil: (store: Store) => void) {
  const store = filled(20);
  const txn = store.write();
  for (const [key, lease] of Object.entries({ leased: 1n, orphan: 9n }))
    txn.put({ key: bytesFromLatin1(key), value: Uint8Array.of(1), lease });
  txn.end();
  store.openedWith.leases.setLease("orphan", 0n);
  spoil(store);
  return open(store.backend, load(save(store), store));
}

function contents(store: Store) {
  while (!store.stepCompaction(100));
  const { leases } = store.openedWith;
  const keys: unknown[] = [];
  const attached = new Map([0n, ...LEASES].map((lease) => [lease, [] as string[]]));
  store.index.scan("", undefined, (name, key) => {
    const revisions = Array.from({ length: key.length }, (_, at) => [
      key.mainAt(at),
      key.subAt(at),
      key.tombstoneAt(at),
    ]);
    keys.push([name, key.created, key.version, key.version > 0 && key.rowLength, revisions]);
    attached.get(leases.leaseOf(name))!.push(name);
    return true;
  });
  for (const lease of LEASES) {
    assert.deepEqual([...leases.keysOf(lease)], attached.get(lease));
    assert.equal(leases.keysOf(lease).size, attached.get(lease)!.length);
  }
  const { living, livingKeyBytes, size } = store.index;
  return { keys, attached, revision: store.currentRev, living, livingKeyBytes, size };
}

describe("mvcc/checkpoint", () => {
  it("restores what a full rebuild does, although writes and a compaction ran while it was written", () => {
    withSeed("mvcc/src/checkpoint/checkpoint", ({ prng }) => {
      let store = open();
      const work = () => {
        for (let i = prng.below(6); i > 0; i--) write(store, prng);
        store.stepCompaction(1 + prng.below(100));
      };
      for (let round = 0; round < 10; round++) {
        for (let i = 0; i < 150; i++) write(store, prng);
        if (prng.chance(0.7)) store.compact(store.currentRev - prng.pick([0, 1, 30]));
        const file = save(store, work);
        for (let i = prng.below(30); i > 0; i--) work();
        store = open(store.backend, load(file, store));
        verify(store);
        for (const check = new RowCheck(store.backend, store.openedWith); !check.step(100);) work();
        assert.deepEqual(contents(store), contents(open(store.backend)));
      }
    });
  });

  it("replays only newer rows, in a tree of several levels", () => {
    const store = filled(3_000, (i) => `${i % 97}${"x".repeat(500)}${i}${"y".repeat(500)}`);
    const file = save(store);
    filled(5, undefined, store);
    const restored = open(store.backend, load(file, store));
    assert.equal(restored.index.changes, 5);
    assert.deepEqual(contents(restored), contents(store));
  });

  it("opens version 1, and learns the lengths of the rows from their check", () => {
    const store = open();
    for (let i = 0; i < 600; i++) {
      const txn = store.write();
      const key = bytesFromLatin1(`key/${i % 7 === 0 ? 0 : i % 250}`);
      if (i % 11 === 10) txn.deleteRange(keyRange(key));
      else txn.put({ key, value: new Uint8Array(i), lease: BigInt(i % 2) });
      txn.end();
    }
    const file = readFileSync(new URL("../../testdata/checkpoint-1.bin", import.meta.url));
    const restored = open(store.backend, load(file, store));
    assert.equal(restored.index.changes, 0);
    assert.notDeepEqual(contents(restored), contents(store));
    for (const check = new RowCheck(store.backend, restored.openedWith); !check.step(100););
    assert.deepEqual(contents(restored), contents(store));
    restored.compact(restored.currentRev);
    assert.deepEqual(contents(restored), contents(open(store.backend)));
  });

  it("rejects a change of any byte, and any truncation", () => {
    const store = filled(20);
    const file = save(store);
    for (const [at, byte] of file.entries()) {
      assert.throws(() => load(file.with(at, byte ^ (1 << (at % 8))), store), { code: "Corrupt" });
      assert.throws(() => load(file.subarray(0, at), store), /truncated/);
    }
  });

  it("rejects one of other data, of a newer backend, or from before a compaction", () => {
    const file = save(filled(50));
    const other = filled(50, (i) => `other${i}`);
    assert.throws(() => load(file, other), /does not match/);
    assert.throws(() => load(file, filled(49)), /newer than the backend/);
    const compacted = filled(51);
    compacted.compact(compacted.currentRev);
    assert.throws(() => load(file, compacted), /older than the last compaction/);
    assert.throws(() => load(save(compacted), filled(51)), /newer than the backend/);
  });

  it("finds in the background a single row that the sample missed", () => {
    const other = filled(2_000, (i) => (i === 1_990 ? "other" : `k${i}`));
    const check = new RowCheck(other.backend, load(save(filled(2_000)), other));
    assert.throws(() => check.step(2_000), /revision 1992\/0 does not match/);
  });

  it("rejects a received one with a wrong lease attachment, or with a revision that has no row", () => {
    verify(received(() => {}));
    for (const [key, lease, reason] of [
      ["leased", 0n, /another lease/],
      ["leased", -1n, /another lease/],
      ["k3", 1n, /another lease/],
      ["orphan", 9n, /lease that does not exist/],
      ["absent", 1n, /key that does not exist/],
    ] as const)
      assert.throws(() => verify(received((store) => store.openedWith.leases.setLease(key, lease))), reason);
    const lacksRow = received(({ backend }) => backend.delete("key", encodeRevision({ main: 5, sub: 0 })));
    assert.throws(() => verify(lacksRow), /lists 22 revisions, but the backend has 21/);
  });

  it("restores a missing lease attachment in the background, and reports a wrong one", () => {
    const checked = (lease: bigint) => {
      const { scan, openedWith } = received((store) => store.openedWith.leases.setLease("leased", lease));
      scan.step(100, 0);
      return openedWith.leases.leaseOf("leased");
    };
    assert.equal(checked(0n), 1n);
    assert.throws(() => checked(-1n), /does not match/);
  });

  it("is due for a snapshot unless the store is small or the last one is still useful", () => {
    const store = filled(10);
    const policy = new CheckpointPolicy(store, 100_000);
    assert.equal(policy.isDueForSnapshot(0), false);
    filled(200, undefined, store);
    assert.equal(policy.isDueForSnapshot(0), true);
    policy.begin()();
    filled(5, undefined, store);
    assert.equal(policy.isDueForSnapshot(0), false);
    store.compact(store.currentRev);
    assert.equal(policy.isDueForSnapshot(0), true);
  });

  it("is due after enough writes, sooner after a compaction, and not again", () => {
    const store = filled(10);
    const policy = new CheckpointPolicy(store, 100_000);
    const poll = () => {
      const isDue = policy.isDue(0);
      if (isDue) policy.begin()();
      return isDue;
    };
    assert.equal(poll(), false);
    filled(200, undefined, store);
    assert.deepEqual([poll(), poll(), poll()], [false, true, false]);
    filled(2_000, undefined, store);
    assert.deepEqual([poll(), poll()], [true, false]);
    store.compact(filled(100, undefined, store).currentRev);
    assert.deepEqual([poll(), poll()], [true, false]);
  });

  /** The rounds, of some writes and a compaction each, that are followed by a checkpoint. */
  function checkpointedRounds(store: Store, backendBytes: number, rounds: number, writes: number): number[] {
    const policy = new CheckpointPolicy(store, 12 * 1024 * 1024);
    policy.begin()();
    const found: number[] = [];
    for (let round = 1; round <= rounds; round++) {
      store.compact(filled(writes, undefined, store).currentRev);
      while (!store.stepCompaction(1_000));
      if (!policy.isDue(backendBytes)) continue;
      policy.begin()();
      found.push(round);
    }
    assert.equal(policy.isDueAtShutdown(backendBytes), found.at(-1) !== rounds);
    return found;
  }

  it("is not due after every compaction of a small store under load", () => {
    assert.deepEqual(checkpointedRounds(filled(5_000), 20_000_000, 10, 4_500), []);
  });

  it("is due after a compaction of a large store only when enough has changed", () => {
    assert.deepEqual(checkpointedRounds(filled(20_000), 200_000_000, 25, 100), [12, 24]);
  });

  it("is due once when a compaction has freed most of the index", () => {
    const store = filled(50_000, () => "one key");
    assert.deepEqual(checkpointedRounds(store, 0, 3, 1), [1]);
  });
});
