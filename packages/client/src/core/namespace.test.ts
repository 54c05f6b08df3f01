import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import {
  encodeUtf8,
  KVService,
  LeaseService,
  type Method,
  newDeleteRangeResponse,
  newKeyValue,
  newLeaseTimeToLiveResponse,
  newRangeRequest,
  newRangeResponse,
  newResponseOp,
  newTxnResponse,
  newWatchCreateRequest,
  newWatchRequest,
  WatchService,
} from "@quorate/proto";
import { translationsInto } from "./namespace.ts";

const translations = translationsInto(encodeUtf8("ns/"));
const row = newKeyValue({ key: encodeUtf8("ns/a") });

function inward<Req, Res>({ path, encodeRequest, decodeRequest }: Method<Req, Res>, request: Req): Req {
  return decodeRequest(encodeRequest(translations.get(path)!.request(request) as Req));
}

function outward<Req, Res>({ path }: Method<Req, Res>, response: Res): Res {
  return translations.get(path)!.response(response) as Res;
}

function intervalOf(key: string, rangeEnd: string): (string | undefined)[] {
  const request = newRangeRequest({ key: encodeUtf8(key), rangeEnd: encodeUtf8(rangeEnd) });
  const found = inward(KVService.range, request);
  return [decodeUtf8(found.key), found.rangeEnd && decodeUtf8(found.rangeEnd)];
}

describe("client/namespace", () => {
  it("keeps intervals within the namespace, those to the end of all keys too", () => {
    assert.deepEqual(intervalOf("a", ""), ["ns/a", undefined]);
    assert.deepEqual(intervalOf("a", "c"), ["ns/a", "ns/c"]);
    assert.deepEqual(intervalOf("a", "\0"), ["ns/a", "ns0"]);
    assert.deepEqual(intervalOf("\0", "\0"), ["ns/\0", "ns0"]);
  });

  it("leaves a request without a key to the member, which refuses it", () => {
    assert.deepEqual(intervalOf("", ""), ["", undefined]);
  });

  it("starts a watch without a key at the lowest key", () => {
    const value = newWatchCreateRequest({ rangeEnd: new Uint8Array(1) });
    const { requestUnion } = inward(
      WatchService.watch,
      newWatchRequest({ requestUnion: { kind: "createRequest", value } }),
    );
    const created = requestUnion?.kind === "createRequest" ? requestUnion.value : assert.fail();
    assert.deepEqual([decodeUtf8(created.key), decodeUtf8(created.rangeEnd)], ["ns/\0", "ns0"]);
  });

  it("strips the prefix from responses, including nested transactions", () => {
    const read = newResponseOp({ response: { kind: "responseRange", value: newRangeResponse({ kvs: [row] }) } });
    const deleted = newDeleteRangeResponse({ prevKvs: [row] });
    const removal = newResponseOp({ response: { kind: "responseDeleteRange", value: deleted } });
    const inner = newTxnResponse({ responses: [read, removal] });
    const nested = newResponseOp({ response: { kind: "responseTxn", value: inner } });
    const text = JSON.stringify(outward(KVService.txn, newTxnResponse({ responses: [nested] })), (_, value) =>
      value instanceof Uint8Array ? decodeUtf8(value) : typeof value === "bigint" ? `${value}` : value,
    );
    assert.deepEqual(text.match(/"key":"[^"]*"/g), ['"key":"a"', '"key":"a"']);
  });

  it("shows only the keys of a lease that are in the namespace", () => {
    const keys = ["ns/a", "other", "ns", "ns/b"].map((key) => encodeUtf8(key));
    const found = outward(LeaseService.leaseTimeToLive, newLeaseTimeToLiveResponse({ keys }));
    assert.deepEqual(
      found.keys.map((key) => decodeUtf8(key)),
      ["a", "b"],
    );
  });
});
