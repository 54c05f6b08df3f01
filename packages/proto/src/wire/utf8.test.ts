import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import { withSeedAsync } from "@quorate/testkit";
import * as fc from "fast-check";
import { encodeUtf8, sizeUtf8, writeUtf8 } from "./utf8.ts";

describe("proto/utf8", () => {
  for (const [name, text, hex] of [
    ["nothing", "", ""],
    ["ASCII", "a~\0", "617e00"],
    ["the edges of two bytes", "\u0080\u07ff", "c280dfbf"],
    ["the edges of three bytes", "\u0800\ud7ff\ue000\uffff", "e0a080ed9fbfee8080efbfbf"],
    ["the edges of four bytes", "\u{10000}\u{10ffff}", "f0908080f48fbfbf"],
    ["a byte order mark, which stays", "\ufeffx", "efbbbf78"],
  ] as const) {
    it(`writes and reads ${name}`, () => {
      assert.equal(encodeUtf8(text).toHex(), hex);
      assert.equal(decodeUtf8(Uint8Array.fromHex(hex)), text);
    });
  }

  for (const [name, hex] of [
    ["a lone continuation", "80"],
    ["overlong forms", "c080"],
    ["an overlong form of three bytes", "e09fbf"],
    ["an overlong form of four bytes", "f08fbfbf"],
    ["a surrogate", "eda080"],
    ["more than Unicode has", "f4908080"],
    ["a byte that begins nothing", "f5808080"],
    ["a cut sequence", "e282"],
    ["a sequence cut by a letter", "e28261"],
  ] as const) {
    it(`refuses ${name}`, () => {
      assert.equal(decodeUtf8(Uint8Array.fromHex(hex)), undefined);
    });
  }

  it("agrees with the platform on any text", async () => {
    await withSeedAsync("utf8", async ({ seed }) => {
      await fc.assert(
        fc.property(fc.string({ unit: "binary" }), (text) => {
          const encoded = new TextEncoder().encode(text);
          assert.deepEqual(encodeUtf8(text), encoded);
          assert.equal(sizeUtf8(text), encoded.length);
          assert.equal(decodeUtf8(encoded), text);
        }),
        { seed, numRuns: 500 },
      );
    });
  });

  it("writes half of a pair as U+FFFD, as the platform does", () => {
    for (const text of ["\ud800", "a\udc00b", "\ud800\ud800\udc00", "\udc00\ud800"]) {
      assert.equal(encodeUtf8(text).toHex(), new TextEncoder().encode(text).toHex());
      assert.equal(sizeUtf8(text), new TextEncoder().encode(text).length);
    }
  });

  it("reads a text longer than one call takes", () => {
    const text = "\u20ac\u{1f600}x".repeat(50_000);
    assert.equal(decodeUtf8(new TextEncoder().encode(text)), text);
  });

  it("writes where it is told and says where it ended", () => {
    const bytes = new Uint8Array(5).fill(0xee);
    assert.equal(writeUtf8(bytes, 1, "\u20ac"), 4);
    assert.equal(bytes.toHex(), "eee282acee");
  });
});
