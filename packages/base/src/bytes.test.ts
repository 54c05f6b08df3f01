import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { compareBytes, concatBytes, EMPTY_BYTES, equalBytes, freeBytes, prefixEnd } from "./bytes.ts";

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);

describe("base/bytes", () => {
  it("finds the end of a prefix of any bytes, without changing a Buffer", () => {
    const prefix = Buffer.from([1, 0xff, 0xff]);
    assert.deepEqual(prefixEnd(prefix), bytes(2));
    assert.deepEqual([...prefix], [1, 0xff, 0xff]);
    assert.deepEqual(prefixEnd(bytes(0xff)), bytes(0));
    assert.deepEqual(prefixEnd(bytes()), bytes(0));
  });

  const inOrder = [
    bytes(),
    bytes(0),
    bytes(0, 0),
    bytes(0, 255),
    bytes(1),
    bytes(127),
    bytes(128),
    bytes(255),
    bytes(255, 0),
  ];

  it("orders byte strings as unsigned bytes, a prefix before its extensions", () => {
    inOrder.forEach((a, i) => {
      inOrder.forEach((b, j) => {
        assert.equal(Math.sign(compareBytes(a, b)), Math.sign(i - j), `${a.toHex()} ${b.toHex()}`);
        assert.equal(equalBytes(a, b), i === j, `${a.toHex()} ${b.toHex()}`);
      });
    });
  });

  it("holds different arrays with the same bytes equal", () => {
    assert.equal(equalBytes(bytes(1, 2, 3), bytes(1, 2, 3)), true);
    assert.equal(equalBytes(bytes(1, 2, 3), bytes(1, 2, 4)), false);
  });

  it("joins parts into a new array", () => {
    const part = bytes(1, 2);
    const joined = concatBytes([part, EMPTY_BYTES, bytes(3)]);
    assert.deepEqual(joined, bytes(1, 2, 3));
    part[0] = 9;
    assert.deepEqual(joined, bytes(1, 2, 3));
    assert.deepEqual(concatBytes([]), EMPTY_BYTES);
  });
});

it("base/bytes frees a whole buffer where the runtime can, and never a part of one", () => {
  const whole = new Uint8Array(100_000);
  freeBytes(whole.subarray(1));
  assert.equal(whole.length, 100_000);
  freeBytes(whole);
  freeBytes(whole);
  assert.equal(whole.length, 0);
});
