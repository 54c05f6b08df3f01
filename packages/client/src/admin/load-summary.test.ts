import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import { type LoadCounts, type LoadMember, newLoadCounts, newLoadMember, newMemberLoad } from "@quorate/proto";
import { type LoadOrder, summarizeLoad } from "./load-summary.ts";

function member(windowMs: number, keys: Record<string, Partial<LoadCounts>>, unlistedCalls: number): LoadMember {
  const rows = Object.entries(keys).map(([key, counts]) => ({
    name: { text: bytesFromLatin1(key), isRange: false, isCut: false },
    counts: newLoadCounts(counts),
    error: newLoadCounts(),
  }));
  const total = newLoadCounts({ calls: 1_000, rowsScanned: 1_000 });
  const load = newMemberLoad({ windowMs, total, keys: { rows, unlisted: newLoadCounts({ calls: unlistedCalls }) } });
  return newLoadMember({ load });
}

describe("client/admin/load-summary", () => {
  const members = [
    member(50_000, { hot: { calls: 500 }, scan: { calls: 50, rowsScanned: 1_000 }, warm: { calls: 100 } }, 0),
    member(10_000, { hot: { calls: 500 } }, 30),
    newLoadMember({ name: "m3", error: "it runs etcd" }),
  ];
  const keysBy = (order: LoadOrder): unknown[] =>
    summarizeLoad(members, order).keys.map(({ name, rates, error }) => [
      latin1FromBytes(name.text),
      rates.calls,
      error.calls,
    ]);

  it("adds rates over each member's own window, with the error of members that do not list a name", () => {
    assert.deepEqual(keysBy({ sort: "calls", limit: 2 }), [
      ["hot", 60, 0],
      ["warm", 2, 3],
    ]);
  });

  it("ranks by the largest share of any total by default", () => {
    assert.deepEqual(keysBy({ limit: 2 })[1], ["scan", 1, 3]);
  });
});
