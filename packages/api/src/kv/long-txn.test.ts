import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1 as ascii } from "@quorate/base";
import {
  CompareResult,
  CompareTarget,
  KVService as Methods,
  newCompare,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  type RequestOp,
  type TxnRequest,
} from "@quorate/proto";
import { ServiceLab, SingleMember } from "../testing/index.ts";
import { KvService } from "./kv-service.ts";

const TOO_MANY = "3 etcdserver: too many operations in txn request";
const KEYS = 400;
const PUT: RequestOp = { request: { kind: "requestPut", value: newPutRequest({ key: ascii("a") }) } };
const ON_KEY = newCompare({ key: ascii("k1000"), target: CompareTarget.VALUE, result: CompareResult.NOT_EQUAL });
const ON_RANGE = { ...ON_KEY, key: ascii("k"), rangeEnd: ascii("l") };

function labOf(t: TestContext) {
  const server = new SingleMember();
  const { store } = server.machine.parts;
  for (let i = 0; i < KEYS; i++) {
    const txn = store.write();
    txn.put(newPutRequest({ key: ascii(`k${1000 + i}`), value: ascii("v") }));
    txn.end();
  }
  const net = new ServiceLab(t, server, [new KvService(server, { turnUnits: 200, sliceUnits: 50 })]);
  return { server, store, net };
}

function nested(txn: Partial<TxnRequest>): RequestOp {
  return { request: { kind: "requestTxn", value: newTxnRequest(txn) } };
}

function branches(width: number, op: RequestOp): Partial<TxnRequest> {
  return { success: Array(width).fill(op), failure: Array(width).fill(op) };
}

function readAt(revision: number): RequestOp {
  return { request: { kind: "requestRange", value: newRangeRequest({ key: ascii("a"), revision }) } };
}

describe("api/kv long transactions", () => {
  const wide = { compare: Array(30_000).fill(newCompare()) };
  const deep = branches(20, nested(branches(20, nested({ compare: Array(20).fill(ON_KEY) }))));
  for (const [name, txn] of Object.entries({ wide, "nested wide": { failure: [nested(wide)] }, deep })) {
    it(`refuses a ${name} transaction without decoding its operations`, async (t) => {
      const { net } = labOf(t);
      const request = newTxnRequest(txn);
      const decoded = net.registry.find(Methods.txn.path).definition.decodeRequest(Methods.txn.encodeRequest(request));
      assert.ok(Methods.txn.sizeRequest(decoded) < 1_000);
      assert.equal(await net.failure(Methods.txn, request), TOO_MANY);
    });
  }

  it("accepts the longest transaction with one level of nesting", async (t) => {
    const read = readAt(0);
    const inner = nested({ compare: Array(64).fill(ON_KEY), ...branches(64, read) });
    const request = newTxnRequest({ compare: Array(64).fill(ON_KEY), ...branches(64, inner) });
    assert.equal((await labOf(t).net.ok(Methods.txn, request)).responses.length, 64);
  });

  for (const [name, compare] of Object.entries({ "a range": [ON_RANGE], "many keys": Array(100).fill(ON_KEY) })) {
    it(`compares ${name} in slices before it proposes, and stops if the call is cancelled`, async (t) => {
      const { server, store, net } = labOf(t);
      const { mock: proposals } = t.mock.method(server, "propose");
      const reads = [t.mock.method(store.rows, "get").mock, t.mock.method(store.rows, "borrow").mock];
      const rowsRead = () => reads[0].callCount() + reads[1].callCount();
      const call = net.send(Methods.txn, newTxnRequest({ compare, success: [PUT, readAt(2)] }));
      while (rowsRead() === 0) await nextTurn();
      const first = rowsRead();
      assert.ok(first <= 20, `${first} rows were read in one turn`);
      call.cancel();
      await net.ok(Methods.range, newRangeRequest({ key: ascii("a"), rangeEnd: ascii("b") }));
      await net.ok(Methods.range, newRangeRequest({ key: ascii("k"), rangeEnd: ascii("l"), countOnly: true }));
      assert.deepEqual([rowsRead(), proposals.callCount()], [first, 0]);
    });
  }

  it("does not propose a read of a revision that is compacted while it compares", async (t) => {
    const { server, store, net } = labOf(t);
    const { mock: proposals } = t.mock.method(server, "propose");
    const { mock: holds } = t.mock.method(store, "hold");
    const failure = net.failure(Methods.txn, newTxnRequest({ compare: [ON_RANGE], success: [PUT, readAt(2)] }));
    while (holds.callCount() + proposals.callCount() === 0) await nextTurn();
    store.compact(3);
    assert.equal(await failure, "11 etcdserver: mvcc: required revision has been compacted");
    assert.equal(proposals.callCount(), 0);
  });
});
