import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, newLoadCounts, newMemberLoad } from "@quorate/proto";
import { describeHeaviest } from "./largest-users.ts";

/** Returns the report of one second, in which two addresses had these counts. */
function loadsOf(first, second) {
  const rows = [first, second].map((counts, i) => ({
    name: { text: encodeUtf8(`10.0.0.${i + 1}`), isRange: false, isCut: false },
    counts: newLoadCounts(counts),
  }));
  const total = Object.fromEntries(Object.entries(rows[0].counts).map(([m, count]) => [m, count + rows[1].counts[m]]));
  const slow = [{ method: "KV.Put", address: "10.0.0.2", durationMs: 900 }];
  return [{ name: "m1", load: newMemberLoad({ windowMs: 1_000, total, addresses: { rows }, slow }) }];
}

describe("diagnosis/largest users", () => {
  it("names who causes the heaviest kind of load, and not whose request was slow", () => {
    assert.equal(
      describeHeaviest(loadsOf({ calls: 95 }, { calls: 5, bytesWritten: 500 })),
      "In the last minute, clients made 100 calls a second, 95% from the address 10.0.0.1",
    );
    assert.match(
      describeHeaviest(loadsOf({ calls: 1, bytesWatched: 9e7 }, { calls: 30 })),
      /watch events.*10\.0\.0\.1$/,
    );
  });

  it("names nobody if the load is light", () => {
    assert.equal(describeHeaviest(loadsOf({ calls: 1 }, { calls: 2 })), undefined);
  });
});
