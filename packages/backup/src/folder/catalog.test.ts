import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { catalogWith } from "../testing/samples.ts";
import { planRestore, withoutFiles } from "./catalog.ts";

describe("backup/catalog", () => {
  for (const [files, ranges, missing] of [
    ["c3-9", "", ""],
    ["s5", "5-5", ""],
    ["c3-6 s5 c6-6 c6-9 s9 c9-12", "5-12", ""],
    ["s5 c5-9 g9-12 c12-15 s14 c15-20", "5-9 14-20", ""],
    ["s5 c5-9 c12-15 s14", "5-9 14-15", "10-12"],
    ["s5 c7-9 s20", "5-5 20-20", "6-7 10-20"],
    ["c1-2 s5 c4-9", "5-9", ""],
    ["s5 c12-15 c5-10 c7-9 c8-13", "5-15", ""],
    ["s5 c5-20 s7 s9 c20-21", "5-21", ""],
  ] as const)
    it(`finds the ranges and the missing revisions of ${files}`, () => {
      const catalog = catalogWith(files);
      assert.equal(catalog.ranges.map(({ first, last }) => `${first}-${last}`).join(" "), ranges);
      assert.equal(catalog.missing.map(({ after, last }) => `${after + 1}-${last}`).join(" "), missing);
    });

  it("plans with the newest snapshot and only the segments that are needed", () => {
    const catalog = catalogWith("s3 c3-6 c6-6 c6-9 s8 c9-12 c12-15");
    const filesFor = (revision: number, ...without: string[]): string => {
      const { snapshot, segments } = planRestore(withoutFiles(catalog, without), revision);
      return [snapshot, ...segments].map(({ name }) => name).join(" ");
    };
    assert.deepEqual([filesFor(7), filesFor(8), filesFor(12)], ["s3 c3-6 c6-9", "s8", "s8 c6-9 c9-12"]);
    assert.equal(filesFor(10, "s8"), "s3 c3-6 c6-9 c9-12");
  });

  it("says why a revision cannot be restored, and what can", () => {
    const catalog = catalogWith("s5 c5-9 g9-12 c12-15 s14 c17-20 s20");
    for (const [revision, reason] of [
      [4, /before the oldest snapshot\nDIR can restore revisions 5 to 9, revisions 14 to 15, revision 20\./],
      [10, /compacted revisions 10 to 12/],
      [13, /compacted revisions 10 to 12/],
      [18, /the file with revisions 16 to 17 is missing/],
      [21, /after the last saved one/],
    ] as const)
      assert.throws(() => planRestore(catalog, revision), { code: "NotRestorable", message: reason });
    assert.throws(() => planRestore(catalogWith("c1-5"), 3), /DIR has no snapshot$/);
  });
});
