/** Checks that the README and the manual quote the recorded results. With `--rewrite`, it updates them first. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { withHeadlines } from "./headlines.ts";
import { mergeResults } from "./page.ts";
import { HEADLINE_PAGES, PAGE, README, writeHeadlines } from "./report.ts";
import { ROWS } from "./rows.ts";

if (process.env["REWRITE"] === "1") writeHeadlines();
const [readme, page] = [readFileSync(README, "utf8"), readFileSync(PAGE, "utf8")];
const resultOf = (row: string, rounds: number): string[] => [row, "work", "1 s", "2 s", "0.50x", "etcd", `${rounds}`];
const complete = mergeResults(
  page,
  ROWS.map(({ name }) => resultOf(name, 3)),
  "a run of all rows",
);

test("the README and the manual have the figures of bench/RESULTS.md", () => {
  for (const path of HEADLINE_PAGES) {
    const text = readFileSync(path, "utf8");
    assert.equal(text, withHeadlines(text, page), `${path} is out of date: npm test -- headlines --rewrite`);
  }
});

test("a new result changes the README's figures and baseline", () => {
  const rows = [
    ["failover", "work", "7.5 (5.0-9.0) ms", "15 ms", "0.50x", "etcd 9", "5"],
    ["put3", "work", "2000/s", "8000/s", "0.25x", "etcd 8", "4"],
  ];
  const lines = withHeadlines(readme, mergeResults(complete, rows, "a run")).split("\n");
  assert.ok(lines.includes("| pause after the leader is killed | 7.5 ms | 15 ms (9) |"));
  assert.ok(lines.includes("| writes at the peak | 2,000/s | 8,000/s (8) |"));
});

test("a load with deadlines is quoted if its ratio is lower, unless the generator limits it", () => {
  for (const [generator, quoted] of [
    ["60 %", "3 s"],
    ["97 %", "1 s"],
  ]) {
    const rows = [
      ["get3-go", "work", "3 s", "9 s", "0.33x", "etcd", "3"],
      ["get3-go-gen", "work", generator, "20 %", "3.00x", "etcd", "3"],
    ];
    assert.ok(withHeadlines(readme, mergeResults(complete, rows, "a run")).includes(`reads at the peak | ${quoted} |`));
  }
});

test("a result that has been withdrawn cannot be quoted", () => {
  assert.throws(() => withHeadlines(readme, complete.replace(/^\| get3 \|.*\n/m, "")), /--rows get3$/);
});

test("a result of fewer than three rounds cannot be quoted, but may be recorded", () => {
  const hasty = mergeResults(complete, [resultOf("put3", 2), resultOf("idle", 1), resultOf("fill", 1)], "a run");
  assert.throws(() => withHeadlines(readme, hasty), /needs 3 rounds: .* --rows put3,idle$/);
});
