import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { fuzz } from "@quorate/testkit";
import { blockOf } from "../testing/samples.ts";
import { decodeHeader, decodePayload, encodePayload, extend, frame, HEADER_BYTES } from "./block.ts";

describe("backup/block", () => {
  it("decodes what it encodes, with the largest numbers too", () => {
    const big = Number.MAX_SAFE_INTEGER;
    const marks = [{ revision: big, sentMs: big, receivedMs: big }];
    for (const block of [
      blockOf(4, 7, 1_800_000_000_000),
      { after: big, fingerprint: 2 ** 32 - 1, changes: [], marks },
    ])
      assert.deepEqual(decodePayload(encodePayload(block)), block);
  });

  it("refuses a header in which any bit is changed", () => {
    const bytes = frame(Uint8Array.of(1, 2, 3), 9);
    assert.equal(decodeHeader(bytes)?.payloadBytes, 9);
    for (let bit = 0; bit < 8 * HEADER_BYTES; bit++)
      assert.equal(decodeHeader(bytes.with(bit >> 3, bytes[bit >> 3]! ^ (1 << (bit & 7)))), undefined);
  });

  it("refuses a block that does not continue its segment", () => {
    const extent = extend(extend(undefined, blockOf(4, 7, 500)), blockOf(7, 7, 100));
    assert.deepEqual(extent, { after: 4, last: 7, fromMs: 110, toMs: 510 });
    assert.throws(() => extend(extent, blockOf(8, 9, 600)), /continues revision 8, not 7/);
  });

  it("accepts or refuses mutated payloads", () => {
    fuzz("block-fuzz", {
      samples: [encodePayload(blockOf(4, 7, 1_000))],
      parse: decodePayload,
      isRefusal: (error) => error instanceof Error && ["Error", "ProtoError"].includes(error.name),
    });
  });
});
