import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { type Catalog, catalogOf, planRestore, withoutFiles } from "../folder/catalog.ts";
import { catalogWith } from "../testing/samples.ts";
import { expiryOf } from "./retention.ts";
import { isRestorable } from "./schedule.ts";

/** All times are in seconds. */
function removedAt(catalog: Catalog, now: number, retention: number, interval: number): readonly string[] {
  const policy = { retentionMs: retention * 1000, snapshotIntervalMs: interval * 1000 };
  return expiryOf(catalog, policy, now * 1000)?.names ?? [];
}

/** Gives the named files other times, in seconds. */
function redated(catalog: Catalog, times: Readonly<Record<string, number>>): Catalog {
  const change = <F extends { readonly name: string }>(file: F): F => {
    const ms = (times[file.name] ?? Number.NaN) * 1000;
    return Number.isNaN(ms) ? file : { ...file, timeMs: ms, fromMs: ms, toMs: ms };
  };
  return catalogOf({ ...catalog, snapshots: catalog.snapshots.map(change), segments: catalog.segments.map(change) });
}

describe("backup/retention", () => {
  for (const [files, now, removed] of [
    ["s5 c5-9 s9 c9-12 s12", 5, ""],
    ["s5 c5-9 s9 c9-12 s12", 9, ""],
    ["s5 c5-9 s9 c9-12 s12", 11, "s5 c5-9"],
    ["s5 c5-8 c8-12 s9 s12", 100, "s5 c5-8"],
    ["s5 c5-9 s9", 100, ""],
    ["s5 c5-9 g9-12 c12-15", 100, ""],
    ["s5 c5-9 g9-12 c12-15 s14 c15-20 s20", 21, "s5 c5-9 g9-12"],
  ] as const)
    it(`removes ${removed || "nothing"} of ${files} at ${now}`, () => {
      assert.equal(removedAt(catalogWith(files), now, 1, 1).join(" "), removed);
    });

  const regular = catalogWith("s10 c10-20 s20 c20-30 s30 c30-40 s40 c40-50 s50 c50-55");

  it("keeps as much after an outage or a jump ahead as before it", () => {
    for (const now of [55, 1e9]) assert.equal(removedAt(regular, now, 20, 10).join(" "), "s10 s20 c10-20 c20-30");
    assert.equal(removedAt(redated(regular, { s50: 1e9 }), 1e9, 20, 10).join(" "), "s10 s20 c10-20 c20-30");
  });

  it("does not let extra snapshots use up the floor", () => {
    const burst = catalogWith("s10 c10-20 s20 c20-35 s30 s31 s32 s33 s34 s35");
    assert.deepEqual(removedAt(burst, 1e9, 20, 10), []);
    assert.deepEqual(removedAt(burst, 1e9, 15, 10), ["s10", "c10-20"]);
  });

  it("removes files that are dated in the future with their neighbours", () => {
    for (const name of ["s10", "s20", "c10-20", "c20-30"])
      assert.equal(removedAt(redated(regular, { [name]: 1e9 }), 55, 20, 10).join(" "), "s10 s20 c10-20 c20-30", name);
  });

  it("keeps the floor after a snapshot that is dated in the past", () => {
    assert.deepEqual(removedAt(redated(regular, { s50: 0 }), 55, 20, 10), ["s10"]);
  });

  it("keeps the marks of an idle cluster from its oldest snapshot on", () => {
    const idle = catalogWith("s5 c5-5 s5-5 c05-5 c005-5 s05-5");
    const times = { s5: 5, "c5-5": 5, "c05-5": 15, "s5-5": 20, "c005-5": 25, "s05-5": 30 };
    assert.deepEqual(removedAt(redated(idle, times), 31, 10, 10), ["s5", "c5-5"]);
  });

  it("keeps every revision from the cutoff on restorable, after each removed file", () => {
    withSeed("backup/src/run/retention", ({ prng }) => {
      for (let round = 0; round < 200; round++) {
        const files = ["s1"];
        let end = 1;
        while (end < 40) {
          const [after, kind] = [end, prng.below(8) === 0 ? "g" : "c"];
          end += 1 + prng.below(5);
          files.push(`${kind}${after}-${end}`);
          if (prng.below(3) === 0) files.push(`s${kind === "g" ? end : end - prng.below(end - after)}`);
        }
        const [catalog, cutoff] = [catalogWith(files.join(" ")), prng.below(end + 5)];
        const names = removedAt(catalog, cutoff + 1, 1, 1);
        for (let count = 1; count <= names.length; count++) {
          const rest = withoutFiles(catalog, names.slice(0, count));
          assert.deepEqual(rest.missing, []);
          for (let revision = Math.min(cutoff, end); revision <= end; revision++)
            if (isRestorable(catalog, revision)) planRestore(rest, revision);
        }
      }
    });
  });
});
