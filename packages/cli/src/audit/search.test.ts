import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { prefixRange } from "@quorate/api";
import { Search } from "./search.ts";

const LONG = "k".repeat(1_024);
const range = (deleted: number, deletedKeys?: string[]) => ({
  keys: [{ op: "delete", key: "a", end: "z", deleted, deletedKeys }],
});

/** Says whether the record has deleted the key, which is a prefix if it ends with a star. */
function verdict(key: string, fields: object): string {
  const keys = key.endsWith("*") ? prefixRange(key.slice(0, -1)) : { from: key, to: `${key}\0`, single: true };
  const match = new Search({ keys, isDeletions: true }).match({
    time: "1",
    method: "KV.Txn",
    outcome: "ok",
    ...fields,
  });
  if (match === undefined) return "no";
  return match.maybe === undefined ? "yes" : "maybe";
}

describe("cli/audit/search", () => {
  const cut = { keys: [{ op: "delete", key: LONG, cut: true, deleted: 1 }] };
  for (const [name, fields, expected] of [
    ["a range with all its keys", range(2, ["b", "dd"]), { b: "yes", c: "no", "d*": "yes", e: "no" }],
    ["a range with its first keys", range(3, ["b", "d"]), { c: "no", d: "yes", e: "maybe", z: "no" }],
    ["a range of format 1", range(1), { b: "maybe", "*": "yes" }],
    ["an empty range", range(0), { b: "no", "*": "no" }],
    ["a cut key", cut, { [LONG]: "no", [`${LONG}k`]: "maybe", "k*": "yes" }],
    ["omitted changes", { keys: [{ op: "put", key: "a" }], omittedKeys: 1 }, { b: "maybe" }],
    ["omitted reads", { keys: [{ op: "get", key: "a" }], omittedKeys: 1 }, { b: "no" }],
    ["an unknown result", { keys: [{ op: "delete", key: "a" }], outcome: "unknown" }, { a: "maybe", b: "no" }],
    ["a forced start", { method: "Member.ForceNewCluster" }, { a: "maybe" }],
  ] as const) {
    it(`claims only what it knows of ${name}`, () => {
      assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, verdict(key, fields)])), expected);
    });
  }
});
