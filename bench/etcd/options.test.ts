import assert from "node:assert/strict";
import { test } from "node:test";
import { SCENARIOS } from "./catalogue.ts";
import { parseOptions } from "./options.ts";
import { ROWS } from "./rows.ts";

test("--rows takes rows and groups, and the scale runs are not in the default", () => {
  const { rows } = parseOptions(["--rows", "put3,big"]);
  assert.deepEqual([...rows], ["put3", "big-fill", "big-anon", "big-restart", "big-loop"]);
  for (const { name } of ROWS) assert.equal(parseOptions([]).rows.has(name), !/^(big|many|endure)-/.test(name), name);
});

test("the everyday rows on this disk and with slow syncs are selected apart", () => {
  const rows = ["load-cpu", "load-disk", "load-anon", "load-p99", "quiet-cpu", "quiet-disk"];
  assert.deepEqual([...parseOptions(["--rows=everyday"]).rows], rows);
  assert.deepEqual(
    [...parseOptions(["--rows=everyday-slow"]).rows],
    rows.map((row) => `slow-${row}`),
  );
});

test("unknown rows and bad numbers are refused", () => {
  assert.throws(() => parseOptions(["--rows", "put3,nope"]), /no row nope/);
  assert.throws(() => parseOptions(["--etcd=3.6"]), /takes one of/);
  for (const flag of [
    "--rounds=0",
    "--keys=1.5",
    "--gb=much",
    "--warm-up=-1",
    "--load-seconds=0",
    "--quiet-seconds=0",
    "--rest-seconds=0",
    "--settle-seconds=59",
    "--deployed-seconds=4",
    "--minutes=0",
  ])
    assert.throws(() => parseOptions([flag]), /takes a/, flag);
});

test("every row belongs to exactly one scenario", () => {
  assert.deepEqual(SCENARIOS.flatMap(({ rows }) => rows).sort(), ROWS.map(({ name }) => name).sort());
});
