import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Coverage } from "./coverage.ts";

/** Each line has an ID, and may have a method and a revision. Its time is its position. */
function gapsOf(lines: readonly string[], period = {}): string {
  const coverage = new Coverage();
  for (const [i, line] of lines.entries()) {
    const [id, method = "KV.Range", revision] = line.split(" ");
    const call = { method, outcome: "ok", revision: revision && Number(revision), keys: [{ op: "put", key: "k" }] };
    coverage.add({ time: `${i}`, member: "m", id, ...call });
  }
  return coverage
    .gaps(period)
    .map(({ since = "", time, gap }) => `${since}-${time} ${gap}`)
    .join("\n");
}

describe("cli/audit/coverage", () => {
  for (const [name, lines, expected] of [
    ["lines that are out of order or repeated", ["a-3", "a-4", "a-1", "a-2", "a-3", "a-5"], /^$/],
    ["missing lines", ["a-3", "a-5"], /^-0 2 records are not.*\n0-1 1 record is not.*$/],
    ["a filtered file", Array.from({ length: 50 }, (_, i) => `a-${2 * i + 1}`), /^0-49 49 records.*$/],
    ["a restart", ["a-1 Audit.Stop 5", "b-1 Audit.Start 5"], /^$/],
    ["a missing stop", ["a-1 Audit.Start 1", "b-1 Audit.Start 5"], /^0-1 .*could not write its log$/],
    ["a run without records", ["a-1 Audit.Stop 5", "b-1 Audit.Start 6"], /ran without these files/],
    ["a restore by another program", ["a-1 Audit.Stop 5", "b-1 Audit.Start 4"], /restored or replaced$/],
    ["a stop without a revision", ["a-1 Audit.Start 1", "a-2 Audit.Stop", "b-1 Audit.Start 1"], /^1-2 .*or replaced$/],
    ["a repair after such a stop", ["a-1 Audit.Stop", "b-1 Member.Repair", "b-2 Audit.Start 1"], /^$/],
    ["a restore in format 1", ["a-1 KV.Put 5", "b-1 KV.Put 5"], /0\.2\.0\n.*went back from 5/],
  ] as const) {
    it(`judges ${name}`, () => assert.match(gapsOf(lines), expected));
  }

  it("leaves out the gaps of other times", () => {
    assert.match(gapsOf(["a-2", "a-3", "a-5", "a-6", "b-1"], { since: "1", until: "3" }), /^1-2 .*$/);
  });
});
