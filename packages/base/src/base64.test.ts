import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { base64Decode } from "./base64.ts";
import { Prng } from "./prng.ts";

describe("base/base64", () => {
  it("reads base64 with and without padding, and nothing else", () => {
    {
      const prng = new Prng("base64");
      for (let n = 0; n < 200; n++) {
        const bytes = Uint8Array.from({ length: prng.below(40) }, () => prng.below(256));
        assert.equal(bytes.toBase64({ omitPadding: true }), Buffer.from(bytes).toString("base64").replace(/=+$/, ""));
        assert.deepEqual(base64Decode(Buffer.from(bytes).toString("base64")), bytes);
      }
    }
    for (const bad of ["a", "ab=", "a b", "ab-_", "====", "abcd="]) assert.equal(base64Decode(bad), undefined);
  });
});
