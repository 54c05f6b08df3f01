import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8 } from "@quorate/proto";
import { escapeBytes, escapeOuterSpaces, escapeText, unescapeBytes } from "./bytes.ts";

describe("dashboard/ui/bytes", () => {
  it("keeps what is visible, and escapes the rest", () => {
    assert.equal(escapeBytes(encodeUtf8("a b/<i>/日本/😀")), "a b/<i>/日本/😀");
    assert.equal(escapeBytes(encodeUtf8("a\n\\x41\u202e\u00a0")), "a\\x0a\\\\x41\\xe2\\x80\\xae\\xc2\\xa0");
    assert.equal(escapeBytes(Uint8Array.of(0xff, 0xc3, 0xa9, 0xe2, 0x41, 0xf0)), "\\xffé\\xe2A\\xf0");
    assert.equal(escapeText("a\\b\u200b"), "a\\b\\xe2\\x80\\x8b");
  });

  it("tells normal forms and outer spaces apart", () => {
    const escaped = {
      "caf\u00e9 \u0915\u093f": "caf\u00e9 \u0915\u093f",
      "cafe\u0301": "cafe\\xcc\\x81",
      "\u0301": "\\xcc\\x81",
      "\u212a": "\\xe2\\x84\\xaa",
      "\u1100\u1161": "\u1100\\xe1\\x85\\xa1",
      "\u2800": "\\xe2\\xa0\\x80",
    };
    for (const [text, shown] of Object.entries(escaped)) {
      assert.equal(escapeBytes(encodeUtf8(text)), shown);
      assert.equal(escapeBytes(Uint8Array.of(...encodeUtf8(text), 0xff)), `${shown}\\xff`);
      assert.deepEqual([...unescapeBytes(shown)], [...encodeUtf8(text)]);
    }
    assert.equal(escapeOuterSpaces(" a b  "), "\\x20a b\\x20\\x20");
  });

  it("reads back every short sequence of awkward bytes", () => {
    const awkward = [0x00, 0x34, 0x5c, 0x78, 0x80, 0xbb, 0xbf, 0xc3, 0xed, 0xef, 0xf0];
    for (let n = 0; n < awkward.length ** 4; n++) {
      const bytes = Uint8Array.from(
        [0, 1, 2, 3],
        (i) => awkward[Math.floor(n / awkward.length ** i) % awkward.length]!,
      );
      assert.deepEqual(unescapeBytes(escapeBytes(bytes)), bytes);
    }
  });

  it("takes a typed backslash that starts no escape as itself", () => {
    assert.deepEqual([...unescapeBytes("c:\\dir\\xFF\\")], [...encodeUtf8("c:\\dir"), 0xff, 0x5c]);
  });
});
