import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { describeEndings, formatOf, hexLines, indentJson, looksLikeYaml, parseHex } from "./value-text.ts";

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

  it("indents JSON with the given line ending", () => {
    assert.equal(indentJson("[1]\r\n", "\r\n"), "[\r\n  1\r\n]\r\n");
  });

  it("describes line endings", () => {
    assert.deepEqual(["a", "a\n", "a\r\nb", "a\n\r\n\r"].map(describeEndings), [
      undefined,
      "LF, final newline",
      "CRLF, no final newline",
      "LF and CRLF and CR, final newline",
    ]);
  });

  it("recognizes YAML", () => {
    const texts = ["a: 1", "# about\r\nspec:\r\n", "- a", "---\n", "http://host:80", "some words: here"];
    assert.deepEqual(texts.map(looksLikeYaml), [true, true, true, true, false, false]);
  });
});
