import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import { openMachine } from "@quorate/machine";
import { type Budget, entryUnits } from "@quorate/mvcc";
import {
  type Entry,
  EntryType,
  encodeInternalRaftRequest,
  type Message,
  newEntry,
  newInternalRaftRequest,
  newMessage,
  newRequestHeader,
  newSnapshotMetadata,
} from "@quorate/proto";
import { Applier, type ReplicatedState } from "./applier.ts";
import { Proposals } from "./requests/proposals.ts";
import { put } from "./testing/lone-member.ts";

function newState(index: number): ReplicatedState {
  const backend = new MemoryBackend();
  backend.commit({ index, term: 2 });
  return { backend, machine: openMachine(backend) };
}

function putAt(index: number): Entry {
  const header = newRequestHeader({ ID: BigInt(index) });
  const data = encodeInternalRaftRequest(newInternalRaftRequest({ header, body: put(`${index}`) }));
  return newEntry({ index, term: 2, data });
}

const batchOf = (from: number, to: number): Entry[] => Array.from({ length: to - from + 1 }, (_, i) => putAt(from + i));
const forPuts = (count: number): Budget => ({ left: count * entryUnits(0) });
/** A response that can be told from others by its index. */
const response = (index: number): Message => newMessage({ index });

/** An applier, and its member's handling of its events. */
function newApplier() {
  const answered: number[] = [];
  const acknowledged: number[] = [];
  const emptyOf: number[] = [];
  const proposals = new Proposals<number>(1_000);
  for (let id = 1; id <= 12; id++) proposals.add(BigInt(id), id, 0);
  const options = { backendBytes: () => 0, quotaBytes: Number.POSITIVE_INFINITY };
  const applier = new Applier(proposals, options, newState(0), { index: 0, term: 0 });
  const acknowledge = (responses: readonly Message[]): void => {
    acknowledged.push(...responses.map(({ index }) => index));
  };
  /** Returns how many entries were applied. */
  const run = (budget: Budget): number => {
    const before = applier.index;
    const answers = { waiters: answered, settled: [] };
    for (let event = applier.run(budget, answers); event !== undefined; event = applier.run(budget, answers)) {
      if (event.kind === "batchApplied") acknowledge(event.responses);
      else if (event.kind === "emptyEntry") emptyOf.push(event.term);
      else assert.fail(event.kind);
    }
    return applier.index - before;
  };
  return { applier, run, answered, acknowledge, acknowledged, emptyOf };
}

describe("member/applier", () => {
  it("applies no more than it may, and acknowledges a batch when all of it is applied", () => {
    const { applier, run, answered, acknowledged } = newApplier();
    applier.add({ entries: batchOf(1, 5), responses: [response(5)] });
    applier.add({ entries: batchOf(6, 8), responses: [response(8)] });
    assert.equal(run(forPuts(4)), 4);
    assert.deepEqual([applier.index, applier.machine.appliedIndex, acknowledged.length], [4, 4, 0]);
    assert.equal(run(forPuts(3)), 3);
    assert.deepEqual(acknowledged, [5]);
    assert.ok(applier.hasWork);
    assert.equal(run(forPuts(100)), 1);
    assert.deepEqual(acknowledged, [5, 8]);
    assert.ok(!applier.hasWork);
    assert.deepEqual(answered, [1, 2, 3, 4, 5, 6, 7, 8]);
    assert.deepEqual([applier.index, applier.term], [8, 2]);
  });

  it("tells of a leader's first entry, which has nothing in it", () => {
    const { applier, run, answered, emptyOf } = newApplier();
    applier.add({ entries: [newEntry({ index: 1, term: 7 }), putAt(2)], responses: [] });
    run(forPuts(10));
    assert.deepEqual(emptyOf, [7]);
    assert.deepEqual(answered, [2]);
  });

  it("stands still for a snapshot, then goes on behind it and acknowledges what it covers", () => {
    const { applier, run, answered, acknowledge, acknowledged } = newApplier();
    applier.add({ entries: batchOf(1, 3), responses: [response(3)] });
    run(forPuts(2));
    applier.beginInstall(newSnapshotMetadata({ index: 10, term: 2 }));
    assert.equal(run(forPuts(10)), 0);
    assert.ok(!applier.hasWork);
    applier.add({ entries: batchOf(4, 6), responses: [response(6)] });
    applier.add({ entries: batchOf(11, 12), responses: [response(12)] });
    acknowledge(applier.install(newState(10), { index: 10, term: 2 }));
    assert.deepEqual(acknowledged, [3, 6]);
    assert.deepEqual([applier.index, applier.machine.appliedIndex], [10, 10]);
    run(forPuts(10));
    assert.deepEqual(acknowledged, [3, 6, 12]);
    assert.deepEqual(answered, [1, 2, 11, 12]);
  });

  it("stops at entries that etcd does not write: joint changes of membership, and types of a later version", () => {
    for (const [type, name] of [
      [EntryType.EntryConfChangeV2, "EntryConfChangeV2"],
      [7 as EntryType, "7"],
    ] as const) {
      const { applier, run } = newApplier();
      applier.add({ entries: [putAt(1), newEntry({ index: 2, term: 2, type })], responses: [] });
      const message = new RegExp(`^entry 2 of the log holds data of type ${name}, which this version does not know`);
      assert.throws(() => run(forPuts(10)), { name: "UnknownEntryError", message });
      assert.equal(applier.index, 1);
    }
  });

  it("goes on only when the newest of several snapshots is installed", () => {
    const { applier } = newApplier();
    for (const index of [10, 20]) applier.beginInstall(newSnapshotMetadata({ index, term: 2 }));
    applier.install(newState(10), { index: 10, term: 2 });
    assert.ok(applier.isInstalling);
    applier.install(newState(20), { index: 20, term: 2 });
    assert.ok(!applier.isInstalling);
  });

  it("does not take a machine that is elsewhere than it is said to be", () => {
    const { applier } = newApplier();
    assert.throws(() => applier.install(newState(9), { index: 10, term: 2 }), /holds what the snapshot says/);
  });
});
