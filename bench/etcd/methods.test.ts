import assert from "node:assert/strict";
import { test } from "node:test";
import { GROUP_METHODS, listRows } from "./methods.ts";
import { GROUPS, ROWS } from "./rows.ts";
import { FULL } from "./scale.ts";

test("--list prints every row, and the methods below their group and row", () => {
  const text = listRows(FULL);
  for (const { name } of ROWS) assert.match(text, new RegExp(`^  ${name} +\\S`, "m"));
  assert.match(text, /^large-calls: .*\n {2}The method is that of small-calls\.$/m);
  assert.match(text, /^ {2}put3 .*\n +100 connections with 10 streams each$/m);
});

test("each method belongs to a group", () => {
  const groups = GROUPS.map(({ name }) => name);
  for (const name of Object.keys(GROUP_METHODS)) assert.ok(groups.includes(name), name);
});
