import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { concatBytes } from "@quorate/base";
import * as proto from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import * as fc from "fast-check";
import { wireOf } from "./from-json.ts";
import { type FieldType, type JsonField, type JsonMessage, jsonMessage } from "./json-schema.ts";
import { JsonPrinter } from "./to-json.ts";

const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** The JSON of a message that arrives in pieces of `cut` bytes, produced in pieces of about `maxBytes`. */
function jsonOf(type: string, wire: Uint8Array, cut: number = wire.length, maxBytes = 1_000): string {
  const response = new JsonPrinter(jsonMessage(type), wire.length);
  const pieces: Uint8Array[] = [];
  const take = (): void => {
    for (let piece = response.next(maxBytes); piece.length > 0; piece = response.next(maxBytes)) pieces.push(piece);
  };
  for (let at = 0; at < wire.length; at += cut) {
    response.push(wire.slice(at, at + cut));
    take();
  }
  take();
  assert.ok(response.isComplete);
  assert.equal(response.unreadBytes, 0);
  return decoder.decode(concatBytes(pieces));
}

/** Arbitrary JSON for a message, with its fields in order, as the gateway writes it. */
function anyMessage(message: JsonMessage, depth: number): fc.Arbitrary<Record<string, unknown>> {
  const fields = [...message.byNumber.values()].filter(({ type }) => type.kind !== "message" || depth > 0);
  const choices = fields.filter(({ isOneof }) => isOneof);
  const record: Record<string, fc.Arbitrary<unknown>> = {};
  for (const field of fields.filter(({ isOneof }) => !isOneof)) {
    record[nameOf(field)] = field.isRepeated
      ? fc.array(anyValue(field.type, depth, true), { minLength: 1, maxLength: 3 })
      : anyValue(field.type, depth, false);
  }
  const plain = fc.record(record, { requiredKeys: [], noNullPrototype: true });
  if (choices.length === 0) return plain;
  const chosen = fc.oneof(
    ...choices.map((field) => anyValue(field.type, depth, true).map((value) => ({ [nameOf(field)]: value }))),
  );
  return fc.tuple(plain, chosen).map(([rest, one]) => ({ ...rest, ...one }));
}

function nameOf({ label }: JsonField): string {
  return decoder.decode(label).slice(1, -2);
}

/** @param mayBeZero true where zero values are not omitted. */
function anyValue(type: FieldType, depth: number, mayBeZero: boolean): fc.Arbitrary<unknown> {
  const least = mayBeZero ? 0 : 1;
  switch (type.kind) {
    case "bool":
      return mayBeZero ? fc.boolean() : fc.constant(true);
    case "string":
      return fc.string({ unit: "binary", minLength: least });
    case "bytes":
      return fc.uint8Array({ minLength: least }).map((bytes) => Buffer.from(bytes).toString("base64"));
    case "int64":
      return fc
        .bigInt(-(2n ** 63n), 2n ** 63n - 1n)
        .filter((value) => mayBeZero || value !== 0n)
        .map(String);
    case "uint64":
      return fc.bigInt(BigInt(least), 2n ** 64n - 1n).map(String);
    case "uint32":
      return fc.integer({ min: least, max: 2 ** 32 - 1 });
    case "enum":
      return fc.oneof(fc.constantFrom(...type.names.slice(least)), fc.integer({ min: 100, max: 2 ** 31 - 1 }));
    case "message":
      return anyMessage(jsonMessage(type.type), depth - 1);
  }
}

describe("protojson/to-json", () => {
  it("writes packed numbers as a list", () => {
    const wire = proto.encodeWatchCreateRequest(proto.newWatchCreateRequest({ filters: [0, 1], prevKv: true }));
    assert.equal(jsonOf("WatchCreateRequest", wire, 1), '{"filters":["NOPUT","NODELETE"],"prev_kv":true}');
  });

  const header = proto.newResponseHeader({ clusterId: 2n ** 64n - 1n, memberId: 1n, revision: 3, raftTerm: 4 });
  const kv = proto.newKeyValue({ key: Uint8Array.of(0xfb, 0xff), modRevision: 7, lease: -1n });

  it("writes the names of the .proto files, 64 bits as strings, and no zeros", () => {
    const wire = proto.encodeRangeResponse(proto.newRangeResponse({ header, kvs: [kv, kv], more: true, count: 2 }));
    const row = '{"key":"+/8=","mod_revision":"7","lease":"-1"}';
    const json = `{"header":{"cluster_id":"18446744073709551615","member_id":"1","revision":"3","raft_term":"4"},"kvs":[${row},${row}],"more":true,"count":"2"}`;
    assert.equal(jsonOf("RangeResponse", wire), json);
    for (const cut of [1, 2, 7, 19]) assert.equal(jsonOf("RangeResponse", wire, cut, 10), json, `cut ${cut}`);
    assert.equal(jsonOf("RangeResponse", new Uint8Array(0)), "{}");
  });

  it("preserves any string", () => {
    const names = ["__proto__", '"\\', "</script>&", "\u2028\u0000", "\u{1f600}"];
    const wire = proto.encodeAuthUserListResponse(proto.newAuthUserListResponse({ users: names }));
    assert.deepEqual(JSON.parse(jsonOf("AuthUserListResponse", wire)), { users: names });
  });

  it("writes each response of a stream as one line", () => {
    const wire = proto.encodeLeaseKeepAliveResponse(proto.newLeaseKeepAliveResponse({ ID: 5n }));
    const response = new JsonPrinter(jsonMessage("LeaseKeepAliveResponse"), wire.length, { isLine: true });
    response.push(wire);
    assert.equal(decoder.decode(response.next(1_000)), '{"result":{"ID":"5"}}\n');
    assert.ok(response.isComplete);
  });

  it("returns pieces of about the requested length", () => {
    const kvs = Array.from({ length: 1_000 }, () => kv);
    const wire = proto.encodeRangeResponse(proto.newRangeResponse({ kvs }));
    const response = new JsonPrinter(jsonMessage("RangeResponse"), wire.length);
    response.push(wire);
    const lengths: number[] = [];
    while (!response.isComplete) lengths.push(response.next(500).length);
    assert.ok(lengths.length > 50);
    assert.ok(lengths.every((length) => length < 600));
  });

  it("writes what the gateway reads, for every message", async () => {
    const types = Object.keys(proto.MESSAGE_FIELDS);
    const requests = new Set(Object.values(proto.METHOD_MESSAGES).map(([request]) => request));
    const codec = proto as unknown as Record<string, (of: Uint8Array) => unknown>;
    assert.ok(types.length > 80);
    await withSeedAsync("to-json", async ({ seed }) => {
      for (const type of types) {
        await fc.assert(
          fc.property(anyMessage(jsonMessage(type), 2), fc.integer({ min: 1, max: 50 }), (message, cut) => {
            const wire = wireOf(encoder.encode(JSON.stringify(message)), jsonMessage(type));
            assert.deepEqual(JSON.parse(jsonOf(type, wire, cut)), message);
            // The codec accepts any numbers and strings in a request.
            if (requests.has(type)) codec[`decode${type}`]!(wire);
          }),
          { seed, numRuns: 8 },
        );
      }
    });
  });
});
