import assert from "node:assert/strict";
import { test } from "node:test";
import { Figures } from "./figures.ts";
import { mergeResults } from "./page.ts";
import { textTable } from "./report.ts";
import { ROWS } from "./rows.ts";
import { rowsOfSide } from "./sides.ts";

const page = mergeResults(
  "<!-- results: written by the command below --><!-- /results -->",
  [
    ["put3", "work", "2/s", "1/s", "2.00x", "etcd 3.5.30", "3"],
    ["get3", "work", "2/s", "1/s", "2.00x", "etcd 3.7.1", "3"],
  ],
  "a run",
);
const WANTED = ["put3", "get3", "recompact", "recompact-scale", "crash"] as const;

for (const [side, etcd, rows] of [
  ["etcd-3.7", "recorded", ["put3", "get3", "recompact"]],
  ["etcd-3.5", "recorded", ["put3"]],
  ["etcd-3.5", "both", ["put3", "get3", "recompact"]],
  ["etcd-3.5", "3.7", []],
  ["tenth", "both", ["recompact-scale"]],
  ["also", "3.7", WANTED],
] as const)
  test(`with --etcd ${etcd}, ${side} measures ${rows.join(", ") || "nothing"}`, () => {
    assert.deepEqual(rowsOfSide(side, WANTED, { etcd, page, also: undefined }), rows);
  });

test("each row's baseline is the better etcd, and a further program has a table of its own", () => {
  const figures = new Figures();
  for (const row of ["put3", "lat3"] as const)
    for (const [side, value] of Object.entries({ "etcd-3.7": 100, "etcd-3.5": 200, also: 800, ours: 400 }))
      figures.add(side, row, 1, value);
  const names = { "etcd-3.7": "newer", "etcd-3.5": "older", also: "the release", ours: "quorate" };
  const tables = textTable({ figures, names, rows: ROWS }).replace(/ +/g, " ").split("\n\n");
  assert.match(tables[0], /400\/s 200\/s 2\.00 older.*\n.*400 us 100 us 4\.00 newer/);
  assert.match(tables.at(-1), /^against the release:.*800\/s 0\.50 worse in 1 of 1 rounds\n.*800 us 0\.50$/s);
});

test("a ratio that seems to contradict its two figures shows the range of its rounds", () => {
  const figures = new Figures();
  for (const [side, values] of Object.entries({ ours: [15, 36, 42], "etcd-3.7": [24, 108, 28] }))
    for (const [round, value] of values.entries()) figures.add(side, "recompact-p99", round, value);
  const table = textTable({ figures, names: { "etcd-3.7": "etcd", ours: "quorate" }, rows: ROWS });
  assert.match(table, /36\.0 \(15\.0-42\.0\) ms +28\.0 \(24\.0-108\) ms +0\.63 \(0\.33-1\.50\)/);
});
