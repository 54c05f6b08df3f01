import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { concatBytes, Prng } from "@quorate/base";
import { rounds, withSeed } from "@quorate/testkit";
import { changesBetween, newBudget } from "./align.ts";
import { diffValues, readableForm } from "./diff.ts";
import type { DiffLine } from "./diff-line.ts";

type Value = string | Uint8Array;

const SIGNS = { same: " ", removed: "-", added: "+" };
const bytes = (value: Value): Uint8Array => (typeof value === "string" ? new TextEncoder().encode(value) : value);
const diff = (a: Value, b: Value) => diffValues(bytes(a), bytes(b), readableForm(bytes(a), bytes(b)));
const noise = (prng: Prng, length: number, kinds = 256) => Uint8Array.from({ length }, () => prng.below(kinds));
/** The changed lines and the notes. */
const changes = (a: Value, b: Value): string[] =>
  diff(a, b).lines.flatMap((line) => (line.kind === "same" || line.kind === "skipped" ? [] : describeLine(line)));

function describeLine(line: DiffLine): string {
  if (line.kind === "skipped") return `(${line.count})`;
  if (line.kind === "note") return line.text;
  const bracket = (text: string, [from, to]: readonly [number, number]): string =>
    `${text.slice(0, from)}<${text.slice(from, to)}>${text.slice(to)}`;
  return SIGNS[line.kind] + line.marks.reduceRight(bracket, line.text);
}

function marked(a: Value, b: Value): string[] {
  return changes(a, b).flatMap((line) => Array.from(line.matchAll(/<(.*?)>/gs), ([, text]) => line[0] + text!));
}

describe("dashboard/keys/diff", () => {
  it("compares JSON by its fields, and says if that leaves something out", () => {
    assert.deepEqual(changes('{"a":1,"b":2}', '{"a":1,"b":3}'), ['-  "b": <2>\n', '+  "b": <3>\n']);
    assert.deepEqual(changes('{"a":1}', '{"a": 1}'), ['-{"a":1}', '+{"a":< >1}']);
    assert.deepEqual(marked("[1]", "[2]\n"), ["-1", "+2", "+\n"]);
    assert.deepEqual(marked("[\n1,\n2]", "[\n\t1,\n3]"), ["-2", "+\t", "+3"]);
    assert.deepEqual(changes("[1,2]", "[1,2"), ["-[1,2<]>", "+[1,2"]);
    assert.equal(diff('["a \\" b",1]', '["a \\" b",2]').omits, undefined);
    assert.match(diff("[1,2]", "[1, 3]").omits!, /white space is not compared/);
  });

  it("points at what looks alike", () => {
    assert.deepEqual(changes("s3cr3t", "s3cr3t\n"), ["-s3cr3t", "No newline at the end", "+s3cr3t<\n>"]);
    assert.deepEqual(changes("a\r\n", "a\n"), ["-a<\r>\n", "+a\n"]);
    assert.deepEqual(changes("a b\n", "a\tb \n"), ["-a< b>\n", "+a<\tb >\n"]);
    assert.equal(changes("pass", "p\u0430ss").at(-1), "Not ASCII: U+0430 was added");
    assert.equal(changes("\u00e9", "e\u0301").at(-1), "Not ASCII: U+00E9 was removed, U+0301 was added");
  });

  it("folds what is far from a change", () => {
    const lines = Array.from({ length: 20 }, (_, i) => `${i}\n`);
    const shown = diff(lines.join(""), lines.toSpliced(18, 1).toSpliced(4, 0, "x\n").join("")).lines;
    const words = shown.map((line) => describeLine(line).trim());
    assert.equal(words.join(" "), "(1) 1 2 3 +x 4 5 6 (8) 15 16 17 -18 19");
  });

  it("marks only the changes in a long text, and in a long line", () => {
    const lines = Array.from({ length: 5_000 }, (_, i) => `line${i}\n`);
    const edited = lines.with(1, "first\n").with(4_990, "last\n");
    assert.deepEqual(marked(lines.join(""), edited.join("")), ["-line1", "+first", "-line4990", "+last"]);
    const line = lines.join("").replaceAll("\n", "");
    const shown = changes(line, `${line.slice(0, 1_000)}X${line.slice(1_000, 30_000)}Y${line.slice(30_000)}`);
    assert.ok(shown.length < 20, `${shown.length} lines`);
    assert.deepEqual(shown.join("").match(/<.*?>/g), ["<X>", "<Y>"]);
  });

  it("marks only the changed bytes of a binary value, also if they shift the rest", () => {
    assert.deepEqual(changes("\0a", "\0b"), ["-000000  00 <61>", "+000000  00 <62>"]);
    const value = noise(new Prng(1), 200_000, 200);
    const inserted = (at: number, more: Uint8Array, into: Uint8Array = value): Uint8Array =>
      concatBytes([into.subarray(0, at), more, into.subarray(at)]);
    const three = inserted(20, Uint8Array.of(0xfd, 0xfe, 0xff));
    assert.deepEqual([marked(value, three), changes(value, three).length], [["+fd fe ff"], 3]);
    const block = inserted(150_000, new Uint8Array(1_600).fill(0xff), three);
    assert.ok(changes(value, block).length <= 105);
    const zeros = new Uint8Array(1_000);
    assert.deepEqual(marked(zeros, zeros.with(5, 1).with(500, 2)), ["-00", "+01", "-00", "+02"]);
  });

  it("gives changes that turn the old value into the new one, with any budget", () => {
    withSeed("keys/diff", ({ prng }) => {
      for (let i = 0; i < rounds(400, 20_000); i++) {
        const [size, kinds] = [i % 40 === 0 ? 2_000 : 40, prng.pick([2, 256])];
        const a = noise(prng, prng.below(size), kinds);
        const b = [...a];
        for (let n = prng.below(6); n > 0; n--)
          b.splice(prng.below(b.length + 1), prng.below(size / 8), ...noise(prng, prng.below(size / 8), kinds));
        const result = [...a];
        for (const change of changesBetween(a, b, 4, prng.pick([newBudget(), { steps: 50 }])).reverse())
          result.splice(change.from, change.to - change.from, ...b.slice(change.newFrom, change.newTo));
        assert.deepEqual(result, b);
      }
    });
  });

  it("gives hex lines from which both values can be read", () => {
    withSeed("keys/diff", ({ prng }) => {
      for (let i = 0; i < rounds(300, 20_000); i++) {
        // So short that no line is skipped.
        const a = Uint8Array.of(0, ...noise(prng, prng.below(48), 3));
        const b = Uint8Array.from(
          [...a].toSpliced(prng.below(a.length + 1), prng.below(20), 9).concat(i % 2 ? [7] : []),
        );
        const read = (other: string): number[] =>
          diff(a, b).lines.flatMap((line) =>
            "marks" in line && line.kind !== other ? line.text.slice(8).split(" ").map(Number) : [],
          );
        assert.deepEqual([read("added"), read("removed")], [[...a], [...b]]);
      }
    });
  });
});
