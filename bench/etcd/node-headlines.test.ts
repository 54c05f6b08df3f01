/** Checks that the README quotes the recorded benchmark results. With `--rewrite`, it updates the README first. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { withHeadlines } from "./headlines.ts";
import { mergeResults } from "./page.ts";
import { PAGE, README, writeReadme } from "./report.ts";
import { ROWS } from "./rows.ts";

if (process.env["REWRITE"] === "1") writeReadme();
const [readme, page] = [readFileSync(README, "utf8"), readFileSync(PAGE, "utf8")];
const resultOf = (row: string, rounds: number): string[] => [row, "work", "1 s", "2 s", "0.50x", "etcd", `${rounds}`];
const complete = mergeResults(
  page,
  ROWS.map(({ name }) => resultOf(name, 3)),
  "a run of all rows",
);

test("the README has the figures of docs/guides/performance.md", () => {
  assert.equal(readme, withHeadlines(readme, page), "the README is out of date: npm test -- headlines --rewrite");
});

test("a new result changes the README's figures, baseline and rounds", () => {
  const rows = [
    ["failover", "work", "7.5 (5.0-9.0) ms", "15 ms", "0.50x", "etcd 9", "5"],
    ["lone3", "work", "2/s", "8/s", "0.25x", "etcd 8", "4"],
  ];
  const lines = withHeadlines(readme, mergeResults(complete, rows, "a run")).split("\n");
  assert.ok(lines.includes("| a killed leader | writes resume after 7.5 ms instead of 15 ms | etcd 9 | 5 |"));
  assert.ok(lines.includes("| one write at a time | 0.25 times the puts | etcd 8 | 4 |"));
});

test("a result that has been withdrawn cannot be quoted", () => {
  assert.throws(() => withHeadlines(readme, complete.replace(/^\| kube \|.*\n/m, "")), /--rows kube$/);
});

test("a result of fewer than three rounds cannot be quoted, but may be recorded", () => {
  const hasty = mergeResults(complete, [resultOf("put3", 2), resultOf("anon", 1), resultOf("fill", 1)], "a run");
  assert.throws(() => withHeadlines(readme, hasty), /needs 3 rounds: .* --rows put3,anon$/);
});
