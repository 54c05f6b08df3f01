import assert from "node:assert/strict";
import { test } from "node:test";
import { chartPage } from "./chart.ts";
import { Figures } from "./figures.ts";
import { ROWS } from "./rows.ts";

const machine = { cores: 2, model: "any", memoryGb: 1, kernel: "6", node: "v24", syncMicros: 100, load: 0 };
const run = { machine, rows: ROWS, names: { ours: "quorate" }, command: "", at: new Date(0) };

test("twice the rate is drawn as better, twice the latency as worse, and a row of one side not at all", () => {
  const figures = new Figures();
  for (const row of ["put3", "lat3"] as const) {
    figures.add("etcd-3.7", row, 1, 100);
    figures.add("ours", row, 1, 200);
  }
  figures.add("ours", "loop", 1, 5);
  const lines = chartPage({ ...run, figures }).match(/^<tr>.*/gm) ?? [];
  assert.equal(lines.length, 2);
  assert.match(lines[0]!, /2\.0 times better.*"better" style="left:33%;width:17%"/);
  assert.match(lines[1]!, /2\.0 times worse.*"worse" style="left:17%;width:16%"/);
});

test("the name of a subject stays text", () => {
  const page = chartPage({ ...run, figures: new Figures(), names: { ours: "<b>&" } });
  assert.match(page, /<h1>&lt;b>&amp; against/);
  assert.doesNotMatch(page, /<b>/);
});
