import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EntryType, newEntry, newHardState } from "@quorate/proto";
import { memberStart } from "./member-start.ts";
import { stateAt } from "./testing/lone-member.ts";

const change = (index, term = 1) => newEntry({ index, term, type: EntryType.EntryConfChange });

function commitAtStart(term, entries): number {
  const found = { hardState: newHardState({ term }), entries, snapshot: undefined };
  return memberStart(found, stateAt(0), undefined).log.initialState().hardState.commit;
}

describe("member/member-start", () => {
  it("knows that the entries of a bootstrap are committed, although the WAL has held that back", () => {
    assert.equal(commitAtStart(1, [change(1), change(2), change(3)]), 3);
  });

  it("does not take a part of the initial members for all, or a leader's entries for a bootstrap", () => {
    assert.equal(commitAtStart(0, [change(1)]), 0);
    assert.equal(commitAtStart(2, [change(1)]), 0);
    assert.equal(commitAtStart(1, [newEntry({ index: 1, term: 1 }), change(2)]), 0);
  });
});
