import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { fuzz } from "./node-fuzz.ts";

describe("testkit/node-fuzz", () => {
  const target = { samples: [Uint8Array.of(1, 1, 1, 1)], isRefusal: (error: unknown) => error instanceof SyntaxError };
  const failsWith = (pattern: RegExp) => (error: Error) =>
    /seed=\d+/.test(error.message) && pattern.test((error.cause as Error).message);

  it("reports an exception that is not a refusal", () => {
    const parse = (input: Uint8Array): void => {
      if (input.length > 4) throw new SyntaxError("too long");
      new DataView(input.buffer, input.byteOffset, input.length).getUint32(0);
    };
    assert.throws(() => fuzz("node-fuzz", { ...target, parse }), failsWith(/crashed on [0-3] bytes/));
  });

  it("reports memory that a length field asks for", () => {
    const parse = (input: Uint8Array): void => void new Uint8Array(input.includes(0xff) ? 2 ** 28 : 0);
    assert.throws(() => fuzz("node-fuzz", { ...target, parse }), failsWith(/allocated \d+ bytes/));
  });
});
