import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { InvariantViolation, silentLogger } from "@quorate/base";
import { newEntry } from "@quorate/proto";
import { snapshotAt } from "@quorate/testkit";
import { Unstable } from "./log-unstable.ts";

type Init = {
  readonly offset: number;
  readonly terms?: readonly number[];
  readonly snapshot?: readonly [index: number, term: number];
  readonly inProgress?: number;
};

const lines: string[] = [];
const logger = { ...silentLogger, info: (line: string): void => void lines.push(line) };

/** An unstable tail of entries from `offset` on with these terms. */
function unstable({ offset, terms = [], snapshot, inProgress = offset }: Init): Unstable {
  lines.length = 0;
  const tail = new Unstable(offset, logger);
  tail.entries = terms.map((term, i) => newEntry({ term, index: offset + i }));
  if (snapshot !== undefined) {
    tail.snapshot = snapshotAt(snapshot[0], snapshot[1]);
  }
  tail.offsetInProgress = inProgress;
  return tail;
}

/** `index/term ...`, with a bar where the entries in progress end. */
function picture(u: Unstable): string {
  const entries = u.entries.map(({ index, term }) => `${index === u.offsetInProgress ? "|" : ""}${index}/${term}`);
  return `${u.offset}: ${entries.join(" ")}${u.offsetInProgress === u.offset + u.entries.length ? "|" : ""}`;
}

const run = (from: number, ...terms: number[]): ReturnType<typeof newEntry>[] =>
  terms.map((term, i) => newEntry({ index: from + i, term }));

describe("raft/log-unstable", () => {
  it("knows a first index only from a snapshot, and a last one from entries, else from a snapshot", () => {
    const table: readonly (readonly [Init, number | undefined, number | undefined])[] = [
      [{ offset: 5, terms: [1] }, undefined, 5],
      [{ offset: 0 }, undefined, undefined],
      [{ offset: 5, terms: [1], snapshot: [4, 1] }, 5, 5],
      [{ offset: 5, snapshot: [4, 1] }, 5, 4],
    ];
    for (const [init, first, last] of table) {
      const tail = unstable(init);
      assert.deepEqual([tail.maybeFirstIndex(), tail.maybeLastIndex()], [first, last]);
    }
  });

  it("knows the terms of its entries and of its snapshot, and no others", () => {
    const tail = unstable({ offset: 5, terms: [2, 3], snapshot: [4, 1] });
    assert.deepEqual(
      [3, 4, 5, 6, 7].map((index) => tail.maybeTerm(index)),
      [undefined, 1, 2, 3, undefined],
    );
    assert.equal(unstable({ offset: 5, terms: [2] }).maybeTerm(4), undefined);
  });

  it("is reset by a restored snapshot", () => {
    const tail = unstable({ offset: 5, terms: [1], snapshot: [4, 1], inProgress: 6 });
    tail.snapshotInProgress = true;
    const snapshot = snapshotAt(6, 2);
    tail.restore(snapshot);
    assert.deepEqual([tail.offset, tail.offsetInProgress, tail.entries, tail.snapshotInProgress], [7, 7, [], false]);
    assert.equal(tail.nextSnapshot(), snapshot);
  });

  it("returns the entries and the snapshot that are not in progress", () => {
    const tail = unstable({ offset: 5, terms: [1, 1], inProgress: 6, snapshot: [4, 1] });
    assert.deepEqual(tail.nextEntries(), run(6, 1));
    assert.equal(tail.hasNextEntries(), true);
    assert.equal(tail.nextSnapshot()?.metadata.index, 4);
    tail.acceptInProgress();
    assert.deepEqual([tail.nextEntries(), tail.hasNextEntries(), tail.nextSnapshot()], [[], false, undefined]);
    assert.equal(picture(tail), "5: 5/1 6/1|");
  });

  it("has nothing to mark in progress when it is empty", () => {
    const tail = unstable({ offset: 5 });
    tail.acceptInProgress();
    assert.deepEqual([tail.offsetInProgress, tail.snapshotInProgress], [5, false]);
  });

  it("drops what became durable, once", () => {
    const tail = unstable({ offset: 5, terms: [1, 1, 1], inProgress: 7 });
    tail.stableTo({ index: 6, term: 1 });
    assert.equal(picture(tail), "7: |7/1");
    tail.stableTo({ index: 6, term: 1 });
    assert.equal(picture(tail), "7: |7/1");
    assert.deepEqual(lines, ["entry at index 6 missing from unstable log; ignoring"]);
    tail.stableTo({ index: 7, term: 1 });
    assert.equal(picture(tail), "8: |");
  });

  it("keeps later entries in progress", () => {
    const tail = unstable({ offset: 5, terms: [1, 1, 1, 1], inProgress: 8 });
    tail.stableTo({ index: 5, term: 1 });
    assert.equal(picture(tail), "6: 6/1 7/1 |8/1");
    tail.stableTo({ index: 8, term: 1 });
    assert.equal(picture(tail), "9: |");
  });

  it("does not change what it was given", () => {
    const tail = unstable({ offset: 5, terms: [1] });
    const given = run(5, 2);
    tail.truncateAndAppend(given);
    tail.truncateAndAppend(run(6, 2));
    assert.deepEqual(given, run(5, 2));
  });

  it("ignores the acknowledgement of an entry that was overwritten", () => {
    const tail = unstable({ offset: 5, terms: [2, 2] });
    tail.stableTo({ index: 6, term: 1 });
    assert.equal(picture(tail), "5: |5/2 6/2");
    assert.deepEqual(lines, ["entry at (index,term)=(6,1) mismatched with entry at (6,2) in unstable log; ignoring"]);
  });

  it("ignores an acknowledgement of its snapshot's index", () => {
    const tail = unstable({ offset: 5, terms: [2], snapshot: [4, 1] });
    tail.stableTo({ index: 4, term: 1 });
    assert.equal(picture(tail), "5: |5/2");
    assert.deepEqual(lines, ["entry at index 4 matched unstable snapshot; ignoring"]);
  });

  it("drops its snapshot only for the index of that snapshot", () => {
    const tail = unstable({ offset: 5, snapshot: [4, 1] });
    tail.acceptInProgress();
    tail.stableSnapshotTo(3);
    assert.equal(tail.snapshot?.metadata.index, 4);
    tail.stableSnapshotTo(4);
    assert.deepEqual([tail.snapshot, tail.snapshotInProgress], [undefined, false]);
  });

  it("appends, replaces and truncates, and no longer counts overwritten entries as in progress", () => {
    const replace = (from: number): string => `replace the unstable entries from index ${from}`;
    const truncate = (from: number): string => `truncate the unstable entries before index ${from}`;
    const table: readonly (readonly [Init, ReturnType<typeof newEntry>[], string, string?])[] = [
      [{ offset: 5, terms: [1] }, run(6, 1, 1), "5: |5/1 6/1 7/1"],
      [{ offset: 5, terms: [1], inProgress: 6 }, run(6, 1, 1), "5: 5/1 |6/1 7/1"],
      [{ offset: 5, terms: [1] }, run(5, 2, 2), "5: |5/2 6/2", replace(5)],
      [{ offset: 5, terms: [1] }, run(4, 2, 2, 2), "4: |4/2 5/2 6/2", replace(4)],
      [{ offset: 5, terms: [1], inProgress: 6 }, run(5, 2, 2), "5: |5/2 6/2", replace(5)],
      [{ offset: 5, terms: [1, 1, 1] }, run(6, 2), "5: |5/1 6/2", truncate(6)],
      [{ offset: 5, terms: [1, 1, 1] }, run(7, 2, 2), "5: |5/1 6/1 7/2 8/2", truncate(7)],
      [{ offset: 5, terms: [1, 1, 1], inProgress: 6 }, run(6, 2), "5: 5/1 |6/2", truncate(6)],
      [{ offset: 5, terms: [1, 1, 1], inProgress: 7 }, run(6, 2), "5: 5/1 |6/2", truncate(6)],
    ];
    for (const [init, entries, expected, line] of table) {
      const tail = unstable(init);
      tail.truncateAndAppend(entries);
      assert.equal(picture(tail), expected);
      assert.deepEqual(lines, line === undefined ? [] : [line]);
    }
  });

  it("refuses a gap", () => {
    assert.throws(() => unstable({ offset: 5, terms: [1] }).truncateAndAppend(run(7, 1)), InvariantViolation);
  });

  it("does not modify an array that it returned", () => {
    const tail = unstable({ offset: 5, terms: [1, 1, 1] });
    const handedOut = tail.nextEntries();
    tail.truncateAndAppend(run(6, 2));
    tail.truncateAndAppend(run(7, 2));
    assert.deepEqual(handedOut, run(5, 1, 1, 1));
  });

  it("slices only what it holds", () => {
    const tail = unstable({ offset: 5, terms: [1, 2, 3] });
    assert.deepEqual(tail.slice(6, 8), run(6, 2, 3));
    assert.deepEqual(tail.slice(8, 8), []);
    for (const [lo, hi] of [
      [4, 6],
      [5, 9],
      [7, 6],
    ] as const)
      assert.throws(() => tail.slice(lo, hi), InvariantViolation);
  });
});
