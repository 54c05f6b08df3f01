import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  encodeUtf8,
  KVService,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  SortTarget,
} from "@quorate/proto";
import { harmIn } from "./harmful.ts";

const key = encodeUtf8("a");
const op = (kind, value) => ({ request: { kind, value } });
const put = op("requestPut", newPutRequest({ key }));
const past = op("requestRange", newRangeRequest({ key, revision: 3 }));
const openDelete = op("requestDeleteRange", newDeleteRangeRequest({ key, rangeEnd: Uint8Array.of(0) }));
const inTxn = (...success) => harmIn(KVService.txn.path, newTxnRequest({ success }));

describe("mixed/harmful", () => {
  it("keeps back what etcd cannot take, at any depth", () => {
    const inner = op("requestTxn", newTxnRequest({ failure: [past] }));
    for (const ops of [
      [put, past],
      [put, inner],
      [openDelete, put],
      [op("requestPut", newPutRequest({ key, ignoreValue: true, lease: 1n }))],
    ])
      assert.notEqual(inTxn(...ops), undefined);
    for (const unfit of [{ sortOrder: 7 }, { sortTarget: SortTarget.VERSION }, { keysOnly: true }])
      assert.notEqual(harmIn(KVService.range.path, newRangeRequest({ key, ...unfit })), undefined);
  });

  it("lets everything else pass", () => {
    for (const ops of [[put], [past], [openDelete], []]) assert.equal(inTxn(...ops), undefined);
    assert.equal(harmIn(KVService.range.path, newRangeRequest({ key, revision: 3 })), undefined);
    assert.equal(harmIn(KVService.put.path, newPutRequest({ key })), undefined);
  });
});
