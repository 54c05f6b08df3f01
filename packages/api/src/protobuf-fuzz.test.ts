import assert from "node:assert/strict";
import { describe, it } from "node:test";
import * as proto from "@quorate/proto";
import { fuzz, repeated, sampleEntries, textBytes } from "@quorate/testkit";
import { decodePut, PlainPut } from "./kv/plain-put.ts";
import { decodeTxn, PlainTxn } from "./kv/plain-txn.ts";

const key = textBytes("key");
const put = proto.newPutRequest({ key, value: textBytes("value"), lease: -7n, prevKv: true });
const flat = proto.newTxnRequest({
  compare: [proto.newCompare({ key, target: 2, targetUnion: { kind: "modRevision", value: 300 } })],
  success: [proto.newRequestOp({ request: { kind: "requestPut", value: put } })],
  failure: [proto.newRequestOp({ request: { kind: "requestRange", value: proto.newRangeRequest({ key }) } })],
});
const nested = { ...flat, success: [proto.newRequestOp({ request: { kind: "requestTxn", value: flat } })] };
const header = proto.newRequestHeader({ ID: 9n, username: "user", authRevision: 4 });
const entry = proto.encodeInternalRaftRequest(
  proto.newInternalRaftRequest({ header, body: { kind: "txn", value: nested } }),
);
const isRefusal = (error: unknown) => error instanceof proto.ProtoError;

const DECODERS = Object.entries(proto)
  .filter(([name]) => /^decode(?!Utf8)/.test(name))
  .map(([, decode]) => decode as (bytes: Uint8Array) => unknown);

describe("api/protobuf-fuzz", () => {
  it("reads or refuses any bytes as any message", () => {
    const append = proto.encodeMessage(proto.newMessage({ to: 2n, term: 3, entries: sampleEntries(1, 3, 1) }));
    assert.ok(DECODERS.length > 100);
    // The first byte chooses the decoder.
    const samples = [
      [proto.decodeInternalRaftRequest, entry],
      [proto.decodeMessage, append],
      [proto.decodeTxnRequest, proto.encodeTxnRequest(nested)],
    ] as const;
    fuzz("protobuf-fuzz", {
      samples: DECODERS.flatMap((_, i) => {
        const [decode, bytes] = samples[i % samples.length]!;
        return [Uint8Array.of(i), Uint8Array.of(DECODERS.indexOf(decode), ...bytes)];
      }),
      parse: (bytes) => void DECODERS[(bytes[0] ?? 0) % DECODERS.length]!(bytes.subarray(1)),
      isRefusal,
    });
  });

  it("takes the fast path only for requests that the codec reads", () => {
    const decodes = (decode: () => unknown): void => assert.doesNotThrow(decode);
    fuzz("protobuf-fuzz", {
      samples: [proto.encodeTxnRequest(flat), proto.encodeTxnRequest(nested)],
      shapes: [(size) => repeated(Uint8Array.of(0x12, 0), size), (size) => repeated(Uint8Array.of(0x7b), size)],
      parse: (bytes) => {
        if (decodeTxn(bytes) instanceof PlainTxn) decodes(() => proto.decodeTxnRequest(bytes));
      },
      isRefusal,
    });
    fuzz("protobuf-fuzz", {
      samples: [proto.encodePutRequest(put), proto.encodePutRequest(proto.newPutRequest({ key, value: key }))],
      parse: (bytes) => {
        if (decodePut(bytes) instanceof PlainPut) decodes(() => proto.decodePutRequest(bytes));
      },
      isRefusal,
    });
  });
});
