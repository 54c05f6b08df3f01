import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { planRestore, withoutFiles } from "../folder/catalog.ts";
import { catalogWith } from "../testing/samples.ts";
import { expiryOf, isRestorable, isSegmentFull } from "./schedule.ts";

describe("backup/schedule", () => {
  for (const [files, cutoff, removed] of [
    ["s5 c5-9 s9 c9-12", 4, undefined],
    ["s5 c5-9 s9 c9-12", 8, undefined],
    ["s5 c5-9 s9 c9-12", 10, "s5 c5-9"],
    ["s5 c5-8 c8-12 s9", 100, "s5 c5-8"],
    ["s5 c5-9 s9", 100, "s5"],
    ["s5 c5-9 g9-12 c12-15", 100, undefined],
    ["s5 c5-9 g9-12 c12-15 s14 c15-20", 16, "s5 c5-9 g9-12"],
  ] as const)
    it(`removes ${removed ?? "nothing"} of ${files} at a cutoff of ${cutoff}`, () => {
      assert.equal(expiryOf(catalogWith(files), cutoff * 1000)?.names.join(" "), removed);
    });

  it("keeps every revision from the cutoff on restorable, after each removed file", () => {
    withSeed("backup/dist/run/schedule", ({ prng }) => {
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
        const names = expiryOf(catalog, cutoff * 1000)?.names ?? [];
        for (let count = 1; count <= names.length; count++) {
          const rest = withoutFiles(catalog, names.slice(0, count));
          assert.deepEqual(rest.missing, []);
          for (let revision = Math.min(cutoff, end); revision <= end; revision++)
            if (isRestorable(catalog, revision)) planRestore(rest, revision);
        }
      }
    });
  });

  it("finishes a segment after the interval only if it has changes", () => {
    const segment = catalogWith("c5-9").segments[0]!;
    assert.deepEqual([isSegmentFull(segment, 4_000), isSegmentFull(segment, 4_001)], [true, false]);
    assert.equal(isSegmentFull({ ...segment, last: 5 }, 1), false);
    assert.equal(isSegmentFull({ ...segment, last: 5, bytes: 2 ** 26 }, 1), true);
  });
});
