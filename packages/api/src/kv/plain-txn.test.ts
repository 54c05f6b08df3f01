import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 } from "@quorate/base";
import { checkTxn, isReadOnlyTxn, txnCost } from "@quorate/machine";
import * as proto from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import * as fc from "fast-check";
import { faultOf } from "../call/checks.ts";
import { txnAction } from "../call-record/action.ts";
import { decodeTxn, PlainTxn } from "./plain-txn.ts";

const keys = fc.constantFrom("a", "b", "ab", "ba", "c".repeat(200), "d", "e", "").map(bytesFromLatin1);
const ops: fc.Arbitrary<proto.RequestOp> = fc.oneof(
  fc
    .record({ key: keys, value: fc.uint8Array(), lease: fc.constantFrom(0n, 5n, -5n), prevKv: fc.boolean() })
    .map(putOp),
  keys.map((key) => ({ request: { kind: "requestRange", value: proto.newRangeRequest({ key }) } }) as const),
  keys.map(
    (key) => ({ request: { kind: "requestDeleteRange", value: proto.newDeleteRangeRequest({ key }) } }) as const,
  ),
);
const compares = fc
  .tuple(keys, fc.nat())
  .map(([key, value]) =>
    proto.newCompare({ key, target: proto.CompareTarget.MOD, targetUnion: { kind: "modRevision", value } }),
  );
const branches = fc.array(ops, { maxLength: 3 });
const txns = fc.record({ compare: fc.array(compares, { maxLength: 2 }), success: branches, failure: branches });

function putOp(put: Partial<proto.PutRequest>): proto.RequestOp {
  return { request: { kind: "requestPut", value: proto.newPutRequest(put) } };
}

describe("api/plain-txn", () => {
  it("accepts only valid transactions that write, at the cost and width of the decoded request", async () => {
    await withSeedAsync("plain-txn", async ({ seed }) => {
      let accepted = 0;
      const property = fc.property(txns, (txn) => {
        const plain = decodeTxn(proto.encodeTxnRequest(txn));
        if (!(plain instanceof PlainTxn)) return;
        accepted++;
        checkTxn(txn, plain.width);
        assert.equal(
          faultOf(() => checkTxn(txn, plain.width - 1)),
          "TooManyOps",
        );
        assert.equal(isReadOnlyTxn(txn), false);
        assert.equal(plain.cost, txnCost(txn));
        assert.deepEqual(plain.describe(), txnAction(txn));
      });
      await fc.assert(property, { seed, numRuns: 1_000 });
      assert.ok(accepted > 100, `${accepted}`);
    });
  });

  it("accepts 128 puts, unless a key repeats", () => {
    const success = Array.from({ length: 128 }, (_, i) => putOp({ key: bytesFromLatin1(`/registry/pods/${i}`) }));
    const isPlain = () => decodeTxn(proto.encodeTxnRequest(proto.newTxnRequest({ success }))) instanceof PlainTxn;
    assert.equal(isPlain(), true);
    success[127] = success[0]!;
    assert.equal(isPlain(), false);
  });

  for (const [name, hex] of [
    ["nothing", ""],
    ["an empty operation", "1200"],
    ["a lease of zero", "120712050a01611800"],
    ["a padded length", "12850012030a0161"],
    ["the failure branch first", "1a0512030a0161120512030a0161"],
    ["two requests in one operation", "120a12030a01611a030a0162"],
    ["an empty range end", "12071a050a01611200"],
    ["a nested transaction", "12092207120512030a0161"],
    ["an unknown field", "120512030a01612001"],
  ] as const) {
    it(`leaves ${name} to the codec`, () => {
      assert.deepEqual(decodeTxn(Uint8Array.fromHex(hex)), proto.decodeTxnRequest(Uint8Array.fromHex(hex)));
    });
  }

  it("rejects a truncated request", () => {
    const whole = Uint8Array.fromHex("120512030a0161");
    assert.ok(decodeTxn(whole) instanceof PlainTxn);
    for (let end = 1; end < whole.length; end++)
      assert.throws(() => decodeTxn(whole.subarray(0, end)), { name: "ProtoError" });
  });
});
