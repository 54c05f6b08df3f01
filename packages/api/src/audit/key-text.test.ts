import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { keyFromText, keyToJson, keyToText, utf8Of } from "./key-text.ts";

describe("api/audit/key-text", () => {
  it("keeps printable UTF-8, and escapes all other bytes", () => {
    for (const [key, text] of [
      [utf8Of('/caf\u00e9 "\u{1f600}"'), '/caf\u00e9 "\u{1f600}"'],
      ["a\n\x1b[2J\x7f", String.raw`a\x0a\x1b[2J\x7f`],
      [String.raw`\x00`, String.raw`\\x00`],
      ["\xff\xc3", String.raw`\xff\xc3`],
      [utf8Of("\u202e\u009b\u00a0"), String.raw`\xe2\x80\xae\xc2\x9b\xc2\xa0`],
      // An overlong slash, and a surrogate.
      ["\xe0\x80\xaf\xed\xa0\x80", String.raw`\xe0\x80\xaf\xed\xa0\x80`],
    ] as const) {
      assert.equal(keyToText(key), text);
    }
  });

  it("recovers any bytes from their JSON", () => {
    const pieces = ["\\", "x", "4", "1", '"', "\xc3", "\xa9", "\xe2", "\x80", "\xf0", "\x9f"];
    withSeed("key-text", ({ prng }) => {
      const draw = (): string => pieces[prng.below(2 * pieces.length)] ?? String.fromCharCode(prng.below(256));
      for (let i = 0; i < 5_000; i++) {
        const key = Array.from({ length: prng.below(12) }, draw).join("");
        const json = keyToJson(key);
        assert.doesNotMatch(json, /[\p{C}\p{Zl}\p{Zp}]/u);
        assert.equal(keyFromText(JSON.parse(json)), key);
      }
    });
  });
});
