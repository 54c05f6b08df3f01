import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Slab } from "@quorate/base";
import { encodePutProposal, NOBODY } from "@quorate/host";
import { decodePutRequest, encodeInternalRaftRequest, encodePutRequest, newPutRequest } from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import * as fc from "fast-check";
import { putAction } from "../call-record/action.ts";
import { decodePut, PlainPut } from "./plain-put.ts";

const SLAB = new Slab(4096);

describe("api/plain-put", () => {
  for (const [name, hex] of [
    ["nothing", ""],
    ["a value without a key", "120161"],
    ["an empty key", "0a00120161"],
    ["an empty value", "0a01611200"],
    ["a length that is longer than it need be", "0a810061"],
    ["a lease", "0a01611801"],
    ["the previous value", "0a0161120162" + "2001"],
    ["the value first", "1201620a0161"],
    ["a key twice", "0a01610a0162"],
    ["a field that nobody knows", "0a01613a00"],
  ] as const) {
    it(`leaves ${name} to the codec`, () => {
      assert.deepEqual(decodePut(Uint8Array.fromHex(hex)), decodePutRequest(Uint8Array.fromHex(hex)));
    });
  }

  for (const hex of ["0a", "0a0261", "0a01611202", "0a016112026100ff", "0affffffffff0f61"]) {
    it(`refuses ${hex} as the codec does`, () => {
      assert.throws(() => decodePut(Uint8Array.fromHex(hex)), { name: "ProtoError" });
      assert.throws(() => decodePutRequest(Uint8Array.fromHex(hex)), { name: "ProtoError" });
    });
  }

  it("puts the same bytes into the log as the codec, for plain requests of any size", async () => {
    const bytes = (minLength: number): fc.Arbitrary<Uint8Array> =>
      fc.oneof(
        fc.uint8Array({ minLength, maxLength: 300 }),
        fc.integer({ min: 1, max: 70_000 }).map((length) => new Uint8Array(length).fill(length)),
      );
    const callers = fc.oneof(
      fc.constant(NOBODY),
      fc.record({ user: fc.string({ maxLength: 200 }), authRevision: fc.nat() }),
    );
    await withSeedAsync("plain-put", async ({ seed }) => {
      await fc.assert(
        fc.property(bytes(1), bytes(0), fc.bigInt(1n, 2n ** 64n - 1n), callers, (key, value, id, caller) => {
          const request = newPutRequest({ key, value });
          const plain = decodePut(encodePutRequest(request));
          assert(plain instanceof PlainPut);
          assert.equal(plain.payloadBytes, key.length + value.length);
          assert.deepEqual(plain.describe(), putAction(request));
          assert.deepEqual(putAction(plain.decode()), putAction(request));
          const header = { ID: id, username: caller.user, authRevision: caller.authRevision };
          const expected = encodeInternalRaftRequest({ header, ID: 0n, body: { kind: "put", value: request } });
          assert.equal(encodePutProposal(id, plain.bytes, SLAB, caller).toHex(), expected.toHex());
        }),
        { seed, numRuns: 200 },
      );
    });
  });

  it("treats as plain only what the codec round-trips byte for byte", async () => {
    const byte = fc.oneof(fc.constantFrom(10, 18, 0, 1, 2, 0x80, 0x81), fc.nat(255));
    await withSeedAsync("plain-put", async ({ seed }) => {
      await fc.assert(
        fc.property(fc.array(byte, { maxLength: 12 }), (values) => {
          const bytes = Uint8Array.from(values);
          const read = tryDecode(bytes);
          if (!(read instanceof PlainPut)) return;
          const request = decodePutRequest(bytes);
          assert.equal(encodePutRequest(request).toHex(), bytes.toHex());
          assert(request.key.length > 0);
        }),
        { seed, numRuns: 2_000 },
      );
    });
  });
});

function tryDecode(bytes: Uint8Array): unknown {
  try {
    return decodePut(bytes);
  } catch {
    return undefined;
  }
}
