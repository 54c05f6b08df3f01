import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  type CompactionRequest,
  encodeUtf8,
  newCompare,
  newDeleteRangeRequest,
  newKeyValue,
  newPutRequest,
  newRangeRequest,
  newRangeResponse,
  newRequestOp,
  newResponseHeader,
  newTxnRequest,
} from "@quorate/proto";
import { describeAnswer, describeCall, isWrite } from "./describe-call.ts";

const key = encodeUtf8("k");
const put = newPutRequest({ key, value: encodeUtf8("v") });
const putOp = newRequestOp({ request: { kind: "requestPut", value: put } });
const getOp = newRequestOp({ request: { kind: "requestRange", value: newRangeRequest({ key }) } });

describe("sim/describe-call", () => {
  it("describes requests", () => {
    const range = newRangeRequest({ key, rangeEnd: Uint8Array.of(0), revision: 7, limit: 2, serializable: true });
    const compact: CompactionRequest = { revision: 9, physical: false };
    assert.equal(describeCall({ kind: "put", request: put }), "put k = v");
    assert.equal(describeCall({ kind: "range", request: range }), "get [k, end) at revision 7 limit 2, serializable");
    assert.equal(describeCall({ kind: "deleteRange", request: newDeleteRangeRequest({ key }) }), "delete k");
    assert.equal(describeCall({ kind: "compact", request: compact }), "compact at 9");
  });

  it("describes a transaction with its conditions and both branches", () => {
    const compare = newCompare({ key, result: 1, targetUnion: { kind: "modRevision", value: 3 } });
    const request = newTxnRequest({ compare: [compare], success: [putOp], failure: [getOp] });
    assert.equal(describeCall({ kind: "txn", request }), "txn if modRevision(k) > 3 then put k = v else get k");
    assert.equal(describeCall({ kind: "txn", request: newTxnRequest() }), "txn then nothing");
  });

  it("distinguishes writes from reads, also in nested transactions", () => {
    const nested = newRequestOp({ request: { kind: "requestTxn", value: newTxnRequest({ failure: [putOp] }) } });
    assert.equal(isWrite({ kind: "put", request: put }), true);
    assert.equal(isWrite({ kind: "range", request: newRangeRequest({ key }) }), false);
    assert.equal(isWrite({ kind: "txn", request: newTxnRequest({ success: [getOp] }) }), false);
    assert.equal(isWrite({ kind: "txn", request: newTxnRequest({ success: [nested] }) }), true);
  });

  it("describes responses", () => {
    const header = newResponseHeader({ revision: 12 });
    const kv = newKeyValue({ key, value: encodeUtf8("v"), modRevision: 4 });
    const one = newRangeResponse({ header, kvs: [kv], count: 1 });
    assert.equal(describeAnswer({ kind: "range", response: one }), "k = v of revision 4 (at revision 12)");
    assert.equal(describeAnswer({ kind: "range", response: newRangeResponse() }), "nothing");
    assert.equal(
      describeAnswer({ kind: "range", response: newRangeResponse({ kvs: [kv, kv, kv, kv, kv], count: 9 }) }),
      "9 keys: k = v, k = v, k = v and 2 more",
    );
    assert.equal(describeAnswer({ kind: "unknown", message: "gone" }), "unknown: gone");
    assert.equal(describeAnswer(undefined), "no answer");
  });

  it("shows unprintable bytes in hexadecimal, and truncates long values", () => {
    const odd = newPutRequest({ key: Uint8Array.of(1, 255), value: new Uint8Array(100).fill(97) });
    assert.equal(describeCall({ kind: "put", request: odd }), `put 0x01ff = ${"a".repeat(32)}... (100 bytes)`);
  });
});
