import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { compareBytes } from "@quorate/base";
import {
  CompareTarget,
  decodePutRequest,
  decodeTxnRequest,
  encodeTxnRequest,
  encodeTxnResponse,
  newCompare,
  newResponseHeader,
  newTxnResponse,
  type RequestOp,
} from "@quorate/proto";
import { fillBatches } from "./loads.ts";
import { GuardedPuts, PutBatches, Puts, succeededAt, VALUE_BYTES } from "./messages.ts";
import { keyOf, NAMESPACE_GROUPS, namespaceGroup } from "./workloads/keys.ts";

const keysOf = (ops: RequestOp[]): unknown[] =>
  ops.map(({ request }) => request?.kind !== "requestTxn" && request?.value.key);

describe("bench/messages", () => {
  it("has distinct keys of 78 bytes, in random order and in all namespace groups", () => {
    const keys = Array.from({ length: 10_000 }, (_, i) => keyOf(i));
    assert.equal(new Set(keys.map((key) => key.toHex())).size, keys.length);
    assert.ok(keys.every((key) => key.length === 78));
    const ascents = keys.filter((key, i) => compareBytes(keys.at(i - 1)!, key) < 0).length;
    assert.ok(Math.abs(ascents - 5_000) < 200, `${ascents} ascents`);
    for (let group = 0; group < NAMESPACE_GROUPS; group++) {
      const { key: from, rangeEnd } = namespaceGroup(group);
      const { length } = keys.filter((key) => compareBytes(from, key) <= 0 && compareBytes(key, rangeEnd) < 0);
      assert.ok(length > 50 && length < 150, `${length} keys in group ${group}`);
    }
  });

  it("patches the keys of puts and of batches", () => {
    const { key, value } = decodePutRequest(new Puts().request(7));
    assert.deepEqual([key, value.length], [keyOf(7), VALUE_BYTES]);
    const batches = new PutBatches(100);
    for (const keys of [[1, 2, 3], [20_000_000, 0, 4], [5]])
      assert.deepEqual(keysOf(decodeTxnRequest(batches.request(keys)).success), keys.map(keyOf));
  });

  it("patches a guarded put into what the codec would encode, for revisions of any length", () => {
    const puts = new GuardedPuts(2_000);
    for (const [i, value] of [0, 127, 128, 16_383, 16_384, 5, 20_000, 2 ** 40, 2 ** 40 + 1].entries()) {
      const bytes = puts.request(i, value);
      const txn = decodeTxnRequest(bytes);
      const key = keyOf(i);
      assert.deepEqual(txn.compare, [
        newCompare({ target: CompareTarget.MOD, key, targetUnion: { kind: "modRevision", value } }),
      ]);
      assert.deepEqual([keysOf(txn.success), keysOf(txn.failure)], [[key], [key]]);
      assert.deepEqual(encodeTxnRequest(txn), bytes);
    }
  });

  it("returns the revision of a transaction only if it succeeded", () => {
    const header = newResponseHeader({ clusterId: 2n ** 63n, memberId: 3n, revision: 300, raftTerm: 2 });
    assert.equal(succeededAt(encodeTxnResponse(newTxnResponse({ header, succeeded: true }))), 300);
    assert.equal(succeededAt(encodeTxnResponse(newTxnResponse({ header }))), undefined);
  });

  it("fills every key once in each pass, in a different order", () => {
    const batches = [...fillBatches({ keys: 250, valueBytes: 100, passes: 2 })];
    assert.deepEqual(
      batches.map(({ length }) => length),
      [100, 100, 50, 100, 100, 50],
    );
    const [first, second] = [batches.slice(0, 3).flat(), batches.slice(3).flat()];
    assert.notDeepEqual(first, second);
    for (const pass of [first, second]) assert.deepEqual(new Set(pass), new Set(Array(250).keys()));
  });
});
