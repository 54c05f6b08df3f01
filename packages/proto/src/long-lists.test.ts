import assert from "node:assert/strict";
import { describe, it } from "node:test";
import * as proto from "./index.ts";

function txnOf(compares: number): Uint8Array {
  return proto.encodeTxnRequest(proto.newTxnRequest({ compare: Array(compares).fill(proto.newCompare()) }));
}

describe("proto/long lists", () => {
  it("counts no further than the limit of a transaction", (t) => {
    const bytes = txnOf(100_000);
    const { mock: tags } = t.mock.method(proto.Reader.prototype, "tag");
    assert.ok(proto.isLongTxn(bytes, 128));
    assert.equal(tags.callCount(), 25_601);
  });

  it("admits what a raised limit allows, and decodes a transaction of any length", () => {
    const bytes = txnOf(30_000);
    assert.deepEqual([proto.isLongTxn(bytes, 29_999), proto.isLongTxn(bytes, 30_000)], [true, false]);
    assert.equal(proto.decodeTxnRequest(bytes).compare.length, 30_000);
  });

  const watchOf = (length: number) => proto.newWatchCreateRequest({ filters: Array(length).fill(1) });
  const memberOf = (length: number) => ({ ...proto.newMemberAddRequest(), ID: 1n, peerURLs: Array(length).fill("a") });
  const roundTrips: Record<string, (length: number) => unknown> = {
    "filters of a watch": (n) => proto.decodeWatchCreateRequest(proto.encodeWatchCreateRequest(watchOf(n))),
    "URLs of a new member": (n) => proto.decodeMemberAddRequest(proto.encodeMemberAddRequest(memberOf(n))),
    "new URLs of a member": (n) => proto.decodeMemberUpdateRequest(proto.encodeMemberUpdateRequest(memberOf(n))),
  };
  for (const [name, roundTrip] of Object.entries(roundTrips)) {
    it(`refuses more than 1,000 ${name}`, () => {
      roundTrip(1_000);
      assert.throws(() => roundTrip(1_001), { code: "TooLarge" });
    });
  }
});
