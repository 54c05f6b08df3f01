import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { applyEdit, formatOf, hexLines, indentJson, parseHex, withLineFeeds } from "./value-text.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe("dashboard/keys/value-text", () => {
  it("chooses a format", () => {
    const values = [bytes('\uFEFF {"a":1}'), bytes("{a"), bytes("12"), bytes("k8s\0"), Uint8Array.of(0xff), bytes("")];
    assert.deepEqual(values.map(formatOf), ["json", "text", "text", "hex", "hex", "text"]);
  });

  it("indents JSON without changing a token", () => {
    const text = '\uFEFF{"n":12345678901234567890,"n":1.0E+2,"s":"a\\"{ ,\\u0041\\\\","e":[ ],"l":[{},null]}\r\n';
    const lines = ['"n": 12345678901234567890,', '"n": 1.0E+2,', '"s": "a\\"{ ,\\u0041\\\\",', '"e": [],', '"l": ['];
    assert.equal(indentJson(text), `\uFEFF{\n  ${[...lines, "  {},", "  null", "]"].join("\n  ")}\n}\r\n`);
    assert.ok(indentJson("[".repeat(5_000) + "]".repeat(5_000)).length < 70 * 10_000);
  });

  it("reads back its hex, and refuses half a byte", () => {
    const all = Uint8Array.from({ length: 256 }, (_, i) => i);
    assert.deepEqual(parseHex(hexLines(all).join("\n")), all);
    assert.deepEqual(["a b", "abc", "0g"].map(parseHex), [undefined, undefined, undefined]);
  });

  it("gives new lines the text's line ending, and removes the one at the caret", () => {
    assert.equal(applyEdit("a\r\nb", "a\nb\nc", 5), "a\r\nb\r\nc");
    assert.equal(applyEdit("a\r\n\nb", "a\nb", 1), "a\nb");
    assert.equal(applyEdit("a\r\n\nb", "a\nb", 2), "a\r\nb");
  });

  it("changes nothing outside an edit", () => {
    withSeed("keys/edits", ({ prng }) => {
      const some = (parts: readonly string[]) => Array.from({ length: prng.below(6) }, () => prng.pick(parts)).join("");
      const parts = ["a", "b", "\r\n", "\n", "\r", "\uFEFF"];
      for (let i = 0; i < 5_000; i++) {
        const [head, removed, tail] = [`${some(parts)}<`, some(parts), `>${some(parts)}`];
        const start = withLineFeeds(head) + some(["a", "c", "\n"]);
        const edited = start + withLineFeeds(tail);
        const result = applyEdit(head + removed + tail, edited, start.length);
        assert.equal(withLineFeeds(result), edited);
        assert.ok(result.startsWith(head) && result.endsWith(tail), JSON.stringify({ head, removed, tail, result }));
      }
    });
  });
});
