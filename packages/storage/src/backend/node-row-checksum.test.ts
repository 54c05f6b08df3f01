import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { crc32c } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { intactValue, rowChecksum, writeChecksum } from "./node-row-checksum.ts";
import { CHECKSUM_BYTES } from "./row-layout.ts";

const BUCKET = 3;
const KEY = encodeUtf8("a key");
const VALUE = encodeUtf8("a value that is a little longer");

/** The value followed by `sum`, as it is stored. */
function stored(sum: number): Uint8Array {
  const row = new Uint8Array(VALUE.length + CHECKSUM_BYTES);
  row.set(VALUE);
  writeChecksum(row, VALUE.length, sum);
  return row;
}

const check = (row: Uint8Array, bucket = BUCKET, key = KEY): boolean => intactValue(bucket, key, row) !== undefined;

describe("storage/node-row-checksum", () => {
  it("finds every flipped bit of a value and its sum, and a value under another key or in another bucket", () => {
    const row = stored(rowChecksum(BUCKET, KEY, VALUE));
    assert.deepEqual(intactValue(BUCKET, KEY, row), VALUE);
    for (let bit = 0; bit < row.length * 8; bit++) {
      const damaged = row.slice();
      damaged[bit >> 3]! ^= 1 << (bit & 7);
      assert.ok(!check(damaged), `bit ${bit}`);
    }
    assert.ok(!check(row, BUCKET + 1));
    assert.ok(!check(row, BUCKET, encodeUtf8("b key")));
    assert.ok(!check(row, BUCKET, encodeUtf8("a ke")));
  });

  it("refuses what is too short for a sum", () => {
    assert.ok(!check(new Uint8Array(CHECKSUM_BYTES - 1)));
  });

  it("has one sum for all times: files hold it", () => {
    assert.equal(rowChecksum(BUCKET, KEY, VALUE).toString(16), "72ea8c8d");
  });

  it("takes rows that were written with a CRC-32C", () => {
    assert.ok(check(stored(crc32c(VALUE, crc32c(KEY, (BUCKET << 16) | KEY.length)))));
  });
});
