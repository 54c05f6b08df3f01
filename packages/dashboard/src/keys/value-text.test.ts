import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { diffLines, diffValues } from "./diff.ts";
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
    assert.equal(indentJson(text), `\uFEFF{\n  ${[...lines, "  {},", "  null", "]"].join("\n  ")}\n}`);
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

describe("dashboard/keys/diff", () => {
  const changes = (a: string, b: string): string[] =>
    diffValues(bytes(a), bytes(b)).flatMap((line) =>
      line.kind === "added" || line.kind === "removed" ? [`${line.kind} ${line.text}`] : [],
    );

  it("compares JSON by its fields, and never hides a difference", () => {
    assert.deepEqual(changes('{"a":1,"b":2}', '{"a":1,"b":3}'), ['removed   "b": 2\n', 'added   "b": 3\n']);
    assert.deepEqual(changes('{"a":1}', '{"a": 1}'), ['removed {"a":1}', 'added {"a": 1}']);
    assert.deepEqual(changes("a\r\n", "a\n"), ["removed a\r\n", "added a\n"]);
    assert.deepEqual(changes("a", "a\n"), ["removed a", "added a\n"]);
    assert.deepEqual(changes("\0a", "\0b"), ["removed 00 61", "added 00 62"]);
  });

  it("folds what is far from a change", () => {
    const lines = Array.from({ length: 20 }, (_, i) => String(i));
    const shown = diffLines(lines, lines.toSpliced(18, 1).toSpliced(4, 0, "x")).map((line) =>
      line.kind === "skipped" ? `(${line.count})` : { same: "", added: "+", removed: "-" }[line.kind] + line.text,
    );
    assert.equal(shown.join(" "), "(1) 1 2 3 +x 4 5 6 (8) 15 16 17 -18 19");
  });
});
