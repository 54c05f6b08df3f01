import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { JsonValues } from "./json-values.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The values of a body that arrives in these pieces. */
function valuesOf(pieces: readonly Uint8Array[], maxBytes = 1_000): string[] {
  const values = new JsonValues(maxBytes);
  const found: string[] = [];
  const take = (isLast: boolean): void => {
    for (let value = values.next(isLast); value !== undefined; value = values.next(isLast))
      found.push(decoder.decode(value));
  };
  for (const piece of pieces) {
    values.push(piece);
    take(false);
  }
  take(true);
  return found;
}

describe("protojson/json-values", () => {
  for (const { name, body, values } of [
    { name: "nothing", body: " \r\n\t ", values: [] },
    { name: "values side by side", body: '{"a":1}{"b":[2]}', values: ['{"a":1}', '{"b":[2]}'] },
    { name: "values on lines", body: ' {}\n\n{"a":{}}\n', values: ["{}", '{"a":{}}'] },
    { name: "brackets and quotes in strings", body: '{"}\\"{":"\\\\"}{}', values: ['{"}\\"{":"\\\\"}', "{}"] },
    { name: "words, strings and arrays", body: '12 null"a b"[1]', values: ["12", "null", '"a b"', "[1]"] },
    { name: "letters of several bytes", body: '{"\u{1f600}":"\u00e9"}', values: ['{"\u{1f600}":"\u00e9"}'] },
    { name: "what is no JSON as it is", body: "},{", values: ["}", ",", "{"] },
    { name: "a value that is cut", body: '{"a":"b', values: ['{"a":"b'] },
  ]) {
    it(`finds ${name}, wherever the body is cut`, () => {
      const bytes = encoder.encode(body);
      assert.deepEqual(valuesOf([bytes]), values);
      assert.deepEqual(valuesOf(Array.from(bytes, (byte) => Uint8Array.of(byte))), values);
      for (let at = 0; at <= bytes.length; at++)
        assert.deepEqual(valuesOf([bytes.subarray(0, at), bytes.subarray(at)]), values, `cut at ${at}`);
    });
  }

  it("rejects a value as soon as it exceeds the limit", () => {
    const body = encoder.encode(`{"a":"${"x".repeat(20)}`);
    assert.throws(() => valuesOf([body], 20), { name: "JsonError", code: "TooLarge" });
    assert.deepEqual(valuesOf([encoder.encode("{}".repeat(100))], 2).length, 100, "all of them together may be longer");
  });
});
