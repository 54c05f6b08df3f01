import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { bytesFromLatin1, MemoryBackend, type Prng } from "@quorate/base";
import {
  CompareTarget,
  type InternalRaftRequestBody,
  newCompare,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  type RequestOp,
  type TxnRequest,
} from "@quorate/proto";
import { rowsOf, withSeed } from "@quorate/testkit";
import type { Applied } from "./applied.ts";
import type { Machine } from "./apply.ts";
import { checkTxn } from "./kv/check.ts";
import { openMachine } from "./open-machine.ts";
import { deleteOp, encode, getOp, OPTIONS, putOp, txnOp } from "./testing/requests.ts";

const KEYS = 40;
const LEASES = [1n, 2n, 3n];
const ALL = newRangeRequest({ key: bytesFromLatin1("\0"), rangeEnd: bytesFromLatin1("\0") });

function newMachine(): { readonly machine: Machine; readonly backend: MemoryBackend } {
  const backend = new MemoryBackend();
  return { backend, machine: openMachine(backend) };
}

function drawInterval(prng: Prng): { key: Uint8Array; rangeEnd: Uint8Array | undefined } {
  const key = bytesFromLatin1(`k${10 + prng.below(KEYS)}`);
  return { key, rangeEnd: prng.pick([undefined, bytesFromLatin1("l"), bytesFromLatin1(`k${10 + prng.below(KEYS)}`)]) };
}

function drawOp(prng: Prng, depth: number): RequestOp {
  const what = prng.below(depth > 0 ? 10 : 9);
  const prevKv = prng.chance(0.5);
  if (what === 9) return txnOp(drawTxn(prng, depth - 1));
  if (what < 2) return getOp(drawInterval(prng));
  if (what < 3) return deleteOp({ ...drawInterval(prng), prevKv });
  const lease = prng.chance(0.3) ? prng.pick(LEASES) : 0n;
  const { key } = drawInterval(prng);
  return putOp({ key, value: bytesFromLatin1("v"), lease, prevKv });
}

function drawTxn(prng: Prng, depth: number): TxnRequest {
  const ops = (): RequestOp[] => Array.from({ length: prng.below(12) }, () => drawOp(prng, depth));
  const target = prng.pick([CompareTarget.VERSION, CompareTarget.VALUE, CompareTarget.MOD]);
  const targetUnion = { kind: "version", value: 1 } as const;
  const compare = prng.chance(0.3) ? [newCompare({ ...drawInterval(prng), target, targetUnion })] : [];
  return newTxnRequest({ compare, success: ops(), failure: ops() });
}

function drawRequest(prng: Prng): InternalRaftRequestBody {
  const what = prng.below(20);
  const ID = prng.pick(LEASES);
  if (what < 3) return { kind: "leaseGrant", value: { ID, TTL: 10 } };
  if (what < 5) return { kind: "leaseRevoke", value: { ID } };
  if (what < 7) return { kind: "deleteRange", value: newDeleteRangeRequest({ ...drawInterval(prng), prevKv: true }) };
  for (;;) {
    const value = drawTxn(prng, 2);
    try {
      checkTxn(value, 128);
      return { kind: "txn", value };
    } catch {
      // Put twice, or put and deleted: no member would propose it.
    }
  }
}

describe("machine/apply in slices", () => {
  it("does to the backend and answers what it does in one go, and shows nothing of an entry before its end", () => {
    withSeed("apply-slices", ({ prng }) => {
      const whole = newMachine();
      const sliced = newMachine();
      const { store } = sliced.machine.parts;
      let slices = 0;
      for (let index = 1; index <= 400; index++) {
        const data = encode(drawRequest(prng), BigInt(index));
        const wanted = whole.machine.apply({ index, data }, OPTIONS);
        const before = store.range(ALL);
        const { currentRev } = store;
        let applied: Applied | undefined;
        for (;;) {
          applied = sliced.machine.applyWithin({ index, data }, OPTIONS, { left: 1 + prng.below(60) });
          if (applied !== undefined) break;
          slices++;
          assert.ok(sliced.machine.isMidEntry);
          assert.equal(sliced.machine.appliedIndex, index - 1);
          assert.equal(store.currentRev, currentRev);
          if (slices % 10 === 0) assert.deepEqual(store.range(ALL), before);
        }
        assert.deepEqual(applied, wanted);
      }
      assert.ok(slices > 300, `${slices} slices`);
      assert.deepEqual(rowsOf(sliced.backend), rowsOf(whole.backend));
    });
  });

  const withPrevious = Array.from({ length: KEYS }, (_, i) => ({ key: bytesFromLatin1(`k${i}`), prevKv: true }));
  for (const [name, success] of Object.entries({
    "a range deletion": [deleteOp({ key: ALL.key, rangeEnd: ALL.rangeEnd, prevKv: true })],
    deletions: withPrevious.map(deleteOp),
    puts: withPrevious.map(putOp),
    "puts that keep the value": withPrevious.map(({ key }) => putOp({ key, ignoreValue: true })),
  })) {
    it(`reads only a few long values in a slice of ${name}`, (t) => {
      const { machine } = newMachine();
      const entryOf = (body) => ({ index: machine.appliedIndex + 1, data: encode(body) });
      const value = new Uint8Array(100_000);
      for (const { key } of withPrevious)
        machine.apply(entryOf({ kind: "put", value: newPutRequest({ key, value }) }), OPTIONS);
      // The comparison on a range keeps the transaction off the fast path.
      const compare = [newCompare({ key: bytesFromLatin1("a"), rangeEnd: bytesFromLatin1("b") })];
      const entry = entryOf({ kind: "txn", value: newTxnRequest({ compare, success }) });
      const { mock: reads } = t.mock.method(machine.parts.store.rows, "get");
      for (let applied: Applied | undefined; applied === undefined; reads.resetCalls()) {
        applied = machine.applyWithin(entry, OPTIONS, { left: 3_000 });
        assert.ok(reads.callCount() <= 5, `${reads.callCount()} values were read in one slice`);
      }
    });
  }

  const deleteAll = { kind: "deleteRange", value: newDeleteRangeRequest({ key: ALL.key, rangeEnd: ALL.rangeEnd }) };
  for (const request of [deleteAll, { kind: "leaseRevoke", value: { ID: 1n } }]) {
    it(`reads and deletes only a few long keys in a slice of a ${request.kind}`, (t) => {
      const { machine } = newMachine();
      const { index } = machine.parts.store;
      const entryOf = (body) => ({ index: machine.appliedIndex + 1, data: encode(body) });
      const keys = Array.from({ length: KEYS }, (_, i) => `${10 + i}`.padEnd(100_000, "x"));
      machine.apply(entryOf({ kind: "leaseGrant", value: { ID: 1n, TTL: 10 } }), OPTIONS);
      for (const key of keys)
        machine.apply(
          entryOf({ kind: "put", value: newPutRequest({ key: bytesFromLatin1(key), lease: 1n }) }),
          OPTIONS,
        );

      const entry = entryOf(request);
      const { mock: reads } = t.mock.method(Object.getPrototypeOf(index.pages.leaf), "readKey");
      let applied: Applied | undefined;
      while (applied === undefined) {
        const before = index.changes;
        reads.resetCalls();
        applied = machine.applyWithin(entry, OPTIONS, { left: 50_000 });
        assert.ok(index.changes - before <= 5, `${index.changes - before} keys were deleted in one slice`);
        assert.ok(reads.callCount() < KEYS / 2, `${reads.callCount()} keys were read in one slice`);
      }
      assert.equal(machine.parts.store.range(ALL).count, 0);
      assert.ok(isDeepStrictEqual(applied.outcome.firstKeys ?? applied.outcome.revoked.keys, keys));
    });
  }
});
