import assert from "node:assert/strict";
import { test } from "node:test";
import { mergeResults } from "./page.ts";

const EMPTY = "before\n<!-- results: written by the command below -->\n<!-- /results -->\n| put3 | prose | 1 |\n";
const numbered = (page: string): string[] => page.split("\n").filter((line) => /^\d|\d \|$/.test(line));
const rowsOf = (figure: string, ...names: string[]): string[][] => names.map((name) => [name, figure]);

test("a run replaces only its own rows, and each row keeps the note of its run", () => {
  const first = mergeResults(EMPTY, rowsOf("a", "put3", "get3"), "run A");
  const second = mergeResults(first, rowsOf("b", "get3", "fill"), "run B");
  assert.ok(second.startsWith("before\n"));
  assert.deepEqual(numbered(second), [
    "| fill | b | 1 |",
    "| put3 | a | 2 |",
    "| get3 | b | 1 |",
    "1. run B",
    "2. run A",
    "| put3 | prose | 1 |",
  ]);
  assert.equal(mergeResults(second, [], "run C"), second);
  assert.doesNotMatch(mergeResults(second, rowsOf("c", "put3"), "run C"), /run A/);
});

test("the rows of a single run have no column for it", () => {
  const page = mergeResults(EMPTY, rowsOf("3", "put3", "get3"), "run A");
  assert.deepEqual(numbered(page), ["| put3 | 3 |", "| get3 | 3 |", "1. run A", "| put3 | prose | 1 |"]);
  assert.match(page, /\| rounds \|\n/);
  assert.equal(mergeResults(page, [], "run B"), page);
});

test("a page without a section for results is refused", () => {
  assert.throws(() => mergeResults("text", [], "run"), /no section/);
});
