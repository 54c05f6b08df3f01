import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EMPTY_BYTES } from "@quorate/base";
import * as proto from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import * as fc from "fast-check";
import { wireOf } from "./from-json.ts";
import { JsonError } from "./json-error.ts";
import { jsonMessage } from "./json-schema.ts";
import { JsonTokens } from "./json-tokens.ts";

const encoder = new TextEncoder();
const bytes = (text: string): Uint8Array => encoder.encode(text);
const encode = (type: string, json: string | Uint8Array): Uint8Array =>
  wireOf(typeof json === "string" ? bytes(json) : json, jsonMessage(type));

describe("protojson/from-json with long lists", () => {
  it("stops at the limit, before the rest of the list is parsed", () => {
    const json = bytes(`{"success":[{"request_txn":{"compare":[${"{},".repeat(30_000)} not JSON`);
    const convert = (maxOps: number) => wireOf(json, jsonMessage("TxnRequest"), new proto.ListCounter(maxOps));
    assert.throws(() => convert(128), { message: "etcdserver: too many operations in txn request" });
    assert.throws(() => convert(40_000), { code: "BadJson" });
  });
});

describe("protojson/from-json", () => {
  const put = (init: Partial<proto.PutRequest>): Uint8Array => proto.encodePutRequest(proto.newPutRequest(init));
  const range = (init: Partial<proto.RangeRequest>): Uint8Array =>
    proto.encodeRangeRequest(proto.newRangeRequest(init));
  const key = bytes("foo");
  const odd = Uint8Array.of(0xfb, 0xff, 0xfe);

  for (const { type, json, wire } of [
    { type: "PutRequest", json: "{}", wire: put({}) },
    { type: "PutRequest", json: ' { "key" : "Zm9v" , "value":"YmFy"} ', wire: put({ key, value: bytes("bar") }) },
    { type: "PutRequest", json: '{"key":"+//+"}', wire: put({ key: odd }) },
    { type: "PutRequest", json: '{"key":"-__-"}', wire: put({ key: odd }) },
    { type: "PutRequest", json: '{"key":"\\u002b\\/\\/+"}', wire: put({ key: odd }) },
    { type: "PutRequest", json: '{"key":"Zm\\r\\n9v\\n"}', wire: put({ key }) },
    { type: "PutRequest", json: '{"key":"Zm8=\\n"}', wire: put({ key: bytes("fo") }) },
    { type: "PutRequest", json: '{"key":"Zm8="}', wire: put({ key: bytes("fo") }) },
    { type: "PutRequest", json: '{"key":"Zm8","value":"Zg"}', wire: put({ key: bytes("fo"), value: bytes("f") }) },
    { type: "PutRequest", json: '{"prev_kv":true}', wire: put({ prevKv: true }) },
    { type: "PutRequest", json: '{"prevKv":true,"ignoreLease":false}', wire: put({ prevKv: true }) },
    { type: "PutRequest", json: '{"lease":"-1"}', wire: put({ lease: -1n }) },
    { type: "PutRequest", json: '{"lease":9223372036854775807}', wire: put({ lease: 2n ** 63n - 1n }) },
    { type: "PutRequest", json: '{"lease":"1.5e3"}', wire: put({ lease: 1500n }) },
    { type: "PutRequest", json: '{"lease":120e-1,"key":null}', wire: put({ lease: 12n }) },
    { type: "PutRequest", json: '{"__proto__":{"key":"eA=="},"constructor":[1,"]"],"x":{"y":[{}]}}', wire: put({}) },
    { type: "RangeRequest", json: '{"range_end":"","limit":0,"sort_order":"NONE"}', wire: range({}) },
    {
      type: "RangeRequest",
      json: '{"sort_order":"DESCEND","sort_target":3}',
      wire: range({ sortOrder: 2, sortTarget: 3 }),
    },
    { type: "RangeRequest", json: '{"sort_order":-1}', wire: range({ sortOrder: -1 as 0 }) },
    {
      type: "MemberAddRequest",
      json: '{"peerURLs":["http://a","","\\u00e9\\ud83d\\ude00"],"isLearner":true}',
      wire: proto.encodeMemberAddRequest({ peerURLs: ["http://a", "", "\u00e9\u{1f600}"], isLearner: true }),
    },
    {
      type: "MemberRemoveRequest",
      json: '{"ID":"18446744073709551615"}',
      wire: proto.encodeMemberRemoveRequest({ ID: 2n ** 64n - 1n }),
    },
  ]) {
    it(`reads ${type} ${json}`, () => assert.equal(encode(type, json).toHex(), wire.toHex()));
  }

  it("reads transactions, with zero values in oneofs and multi-byte length prefixes", () => {
    const value = new Uint8Array(20_000).fill(7);
    const inner = proto.newTxnRequest({
      success: [
        proto.newRequestOp({ request: { kind: "requestPut", value: proto.newPutRequest({ key, value }) } }),
        proto.newRequestOp({ request: { kind: "requestRange", value: proto.newRangeRequest() } }),
      ],
    });
    const expected = proto.newTxnRequest({
      compare: [proto.newCompare({ key, targetUnion: { kind: "version", value: 0 } })],
      success: [proto.newRequestOp({ request: { kind: "requestTxn", value: inner } })],
      failure: [proto.newRequestOp()],
    });
    const op = `{"requestPut":{"key":"Zm9v","value":"${Buffer.from(value).toString("base64")}"}}`;
    const txn = `{"request_txn":{"success":[${op},{"request_range":{}}]}}`;
    const json = `{"compare":[{"target":"VERSION","result":"EQUAL","key":"Zm9v","version":"0"}],"success":[${txn}],"failure":[{}]}`;
    assert.equal(encode("TxnRequest", json).toHex(), proto.encodeTxnRequest(expected).toHex());
  });

  it("reads repeated enums, zeros too", () => {
    const wire = encode("WatchRequest", '{"create_request":{"filters":["NODELETE","NOPUT",1]}}');
    const { requestUnion } = proto.decodeWatchRequest(wire);
    assert.ok(requestUnion?.kind === "createRequest");
    assert.deepEqual(requestUnion.value.filters, [1, 0, 1]);
  });

  // The messages of etcd 3.5.30, except for errors that its first pass over the text finds.
  for (const { json, message } of [
    { json: "", message: "unexpected EOF" },
    { json: "null", message: "proto: syntax error (line 1:1): unexpected token null" },
    { json: "[]", message: "proto: syntax error (line 1:1): unexpected token [" },
    { json: '"x"', message: 'proto: syntax error (line 1:1): unexpected token "x"' },
    { json: '{"key"', message: "unexpected EOF" },
    { json: '{"key" 5}', message: "proto: syntax error (line 1:8): unexpected token 5" },
    { json: '{"key":"Zm9v"', message: "unexpected EOF" },
    { json: '{"key":"Zm9v', message: 'proto: syntax error (line 1:8): unexpected token "Zm9v' },
    { json: '{"key":"Zm9v",}', message: "proto: syntax error (line 1:15): unexpected token }" },
    { json: '{"key":"Zm\n9v"}', message: 'proto: (line 1:8): invalid value for bytes field key: "Zm\n9v"' },
    { json: '{"key":1}', message: "proto: (line 1:8): invalid value for bytes field key: 1" },
    { json: '{"key":{}}', message: "proto: (line 1:8): invalid value for bytes field key: {" },
    { json: '{"key":"*"}', message: 'proto: (line 1:8): invalid value for bytes field key: "*"' },
    { json: '{"key":"Zm9v="}', message: 'proto: (line 1:8): invalid value for bytes field key: "Zm9v="' },
    { json: '{"key":"Z"}', message: 'proto: (line 1:8): invalid value for bytes field key: "Z"' },
    { json: '{"key":"","key":""}', message: 'proto: (line 1:11): duplicate field "key"' },
    { json: '{"prev_kv":true,"prevKv":null}', message: 'proto: (line 1:17): duplicate field "prevKv"' },
    { json: '{"prev_kv":"true"}', message: 'proto: (line 1:12): invalid value for bool field prevKv: "true"' },
    { json: '{"prev_kv":truee}', message: "proto: (line 1:12): invalid value for bool field prevKv: truee" },
    { json: '{"lease":"1.5"}', message: 'proto: (line 1:10): invalid value for int64 field lease: "1.5"' },
    { json: '{"lease":01}', message: "proto: (line 1:10): invalid value for int64 field lease: 01" },
    { json: '{"lease":1e99}', message: "proto: (line 1:10): invalid value for int64 field lease: 1e99" },
    {
      json: '{"lease":9223372036854775808}',
      message: "proto: (line 1:10): invalid value for int64 field lease: 9223372036854775808",
    },
    { json: '{\n "lease": {}}', message: "proto: (line 2:11): invalid value for int64 field lease: {" },
    { json: '{"x":[1,]}', message: "proto: syntax error (line 1:9): unexpected token ]" },
    { json: '{"x":tru}', message: "proto: syntax error (line 1:6): unexpected token tru" },
  ]) {
    it(`refuses ${JSON.stringify(json)}`, () => {
      assert.throws(() => encode("PutRequest", json), { name: "JsonError", message });
    });
  }

  it("takes one member of a oneof", () => {
    const message = 'proto: (line 1:15): error parsing "lease", its oneof is already set';
    assert.throws(() => encode("Compare", '{"version":1, "lease":2}'), { message });
    assert.equal(encode("Compare", '{"version":null,"lease":2}').toHex(), "4002");
  });

  it("refuses a name that an enum does not have, instead of using its default", () => {
    const message = 'unknown value "not_equal" for enum field result: expected one of EQUAL, GREATER, LESS, NOT_EQUAL';
    assert.throws(() => encode("TxnRequest", '{"compare":[{"result":"not_equal"}]}'), { message });
    for (const [type, json] of [
      ["Compare", '{"target":"mod"}'],
      ["RangeRequest", '{"sort_order":"UP"}'],
      ["RangeRequest", '{"sort_target":""}'],
      ["WatchRequest", '{"create_request":{"filters":["noput","NODELETE"]}}'],
      ["AlarmRequest", '{"action":"deactivate"}'],
      ["AuthRoleGrantPermissionRequest", '{"perm":{"permType":"write"}}'],
      ["DowngradeRequest", '{"action":"cancel"}'],
    ] as const)
      assert.throws(() => encode(type, json), { code: "UnknownEnum" }, json);
  });

  it("searches a value with many escapes in linear time", () => {
    let searched = 0;
    class Counted extends Uint8Array {
      override indexOf(byte: number, from = 0): number {
        const found = super.indexOf(byte, from);
        searched += (found < 0 ? this.length : found) - from;
        return found;
      }
    }
    for (const line of [`${"A".repeat(199)}\\/`, `${"A".repeat(200)}\\n`]) {
      const json = new Counted(bytes(`{"value":"${line.repeat(1_000)}"}`));
      searched = 0;
      assert.equal(proto.decodePutRequest(encode("PutRequest", json)).value.length, 150_000);
      assert.ok(searched > 0 && searched < 4 * json.length, `${searched} bytes were searched`);
    }
  });

  it("ignores exactly those unknown values that are JSON", async () => {
    const piece = fc.constantFrom(...'{}[],:"\\ \n01-+.eEu', "true", "null", '"a"', "\\u00e9", '"a":');
    const value = fc.oneof(
      fc.json(),
      fc.array(piece, { maxLength: 7 }).map((pieces) => pieces.join("")),
    );
    const succeeds = (read: () => unknown): boolean => {
      try {
        read();
        return true;
      } catch (error) {
        if (error instanceof JsonError || error instanceof SyntaxError) return false;
        throw error;
      }
    };
    await withSeedAsync("from-json", async ({ seed }) => {
      const agrees = fc.property(value, (text) => {
        const tokens = new JsonTokens(bytes(text));
        return (succeeds(() => tokens.skip(0)) && tokens.peek() < 0) === succeeds(() => JSON.parse(text));
      });
      await fc.assert(agrees, { seed, numRuns: 3_000 });
    });
  });

  it("limits the nesting of unknown values", () => {
    const nested = (levels: number): string => `{"x":${"[".repeat(levels)}${"]".repeat(levels)}}`;
    assert.deepEqual(encode("PutRequest", nested(proto.MAX_DEPTH - 1)), EMPTY_BYTES);
    assert.throws(() => encode("PutRequest", nested(proto.MAX_DEPTH)), /nested more than 264 deep/);
  });

  it("refuses text that is not UTF-8, or half a character", () => {
    const broken = Uint8Array.of(...bytes('{"peerURLs":["'), 0xc3, ...bytes('"]}'));
    const message = "proto: syntax error (line 1:14): invalid UTF-8 in string";
    assert.throws(() => encode("MemberAddRequest", broken), { message });
    assert.throws(() => encode("MemberAddRequest", '{"peerURLs":["\\ud800"]}'), JsonError);
    assert.throws(() => encode("MemberAddRequest", '{"peerURLs":["a\nb"]}'), JsonError);
  });

  it("refuses messages that are nested deeper than the codec reads", () => {
    const nested = (levels: number): string =>
      `${'{"success":[{"request_txn":'.repeat(levels)}{}${"}]}".repeat(levels)}`;
    const read = proto.decodeTxnRequest(encode("TxnRequest", nested(129)));
    assert.equal(read.success.length, 1);
    assert.throws(() => encode("TxnRequest", nested(200)), JsonError);
    assert.throws(() => encode("TxnRequest", '{"x":'.repeat(100_000)), JsonError);
  });

  it("either rejects any input or produces a message that the codec decodes", async () => {
    const txn = `{"compare":[{"key":"Zm9v","version":"0"}],"success":[{"request_put":{"key":"Zm9v","lease":"-5"}},{"request_txn":{}}]}`;
    const piece = fc.constantFrom(...'{}[],:"\\=0-', "null", "1e9", '"key"', '"success"', "\\u", "\u00ff");
    const change = fc.tuple(fc.nat(txn.length), fc.nat(6), piece);
    await withSeedAsync("from-json", async ({ seed }) => {
      let read = 0;
      await fc.assert(
        fc.property(fc.array(change, { maxLength: 3 }), (changes) => {
          let json = txn;
          for (const [at, length, text] of changes) json = json.slice(0, at) + text + json.slice(at + length);
          try {
            proto.decodeTxnRequest(encode("TxnRequest", json));
            read++;
          } catch (error) {
            if (!(error instanceof JsonError)) throw error;
          }
        }),
        { seed, numRuns: 2_000 },
      );
      assert.ok(read > 0 && read < 2_000);
    });
  });

  it("converts an empty object to an empty message", () =>
    assert.deepEqual(encode("StatusRequest", "{}"), EMPTY_BYTES));
});
