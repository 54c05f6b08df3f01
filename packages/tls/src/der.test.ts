import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { element, elementsIn, integer, objectId, octets, sequence, Tag, time } from "./der.ts";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

describe("tls/der", () => {
  it("writes lengths and numbers in their shortest forms", () => {
    assert.equal(hex(octets(new Uint8Array(0))), "0400");
    for (const [size, head] of [
      [127, "047f"],
      [128, "048180"],
      [255, "0481ff"],
      [256, "04820100"],
      [70_000, "0483011170"],
    ] as const) {
      assert.equal(hex(octets(new Uint8Array(size))).slice(0, head.length), head);
    }
    for (const [bytes, written] of [
      [[], "020100"],
      [[0, 0], "020100"],
      [[0, 1], "020101"],
      [[0x7f], "02017f"],
      [[0x80], "02020080"],
      [[0, 0xff, 0], "020300ff00"],
    ] as const) {
      assert.equal(hex(integer(new Uint8Array(bytes))), written);
    }
    assert.equal(hex(objectId("1.2.840.10045.4.3.2")), "06082a8648ce3d040302");
  });

  it("writes four-digit years from 2050 on", () => {
    const written = (ms: number): string => Buffer.from(elementsIn(time(ms))[0]!.content).toString();
    assert.equal(written(Date.UTC(2049, 11, 31, 23, 59, 59)), "491231235959Z");
    assert.equal(written(Date.UTC(2050, 0, 1)), "20500101000000Z");
  });

  it("reads what it writes, and rejects any truncation", () => {
    const inner = octets(new Uint8Array(300).fill(7));
    const whole = sequence(inner, element(Tag.Set), integer(new Uint8Array([5])));
    const [outer] = elementsIn(whole);
    assert.equal(outer?.tag, Tag.Sequence);
    assert.deepEqual(
      elementsIn(outer?.content ?? whole).map(({ tag, content }) => [tag, content.length]),
      [
        [Tag.OctetString, 300],
        [Tag.Set, 0],
        [Tag.Integer, 1],
      ],
    );
    for (let length = 1; length < whole.length; length++) assert.throws(() => elementsIn(whole.subarray(0, length)));
    assert.throws(() => elementsIn(new Uint8Array([0x30, 0x80, 0, 0])), /has no length/);
    assert.throws(() => elementsIn(new Uint8Array([0x30, 0xff])), /has no length/);
  });
});
