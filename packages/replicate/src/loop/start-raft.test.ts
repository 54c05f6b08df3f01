import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EntryType, newEntry, newHardState } from "@quorate/proto";
import { replayLog } from "./start-raft.ts";

describe("replicate/start-raft", () => {
  it("commits the first members after a crash before the first election", () => {
    const entries = [1, 2, 3].map((index) => newEntry({ index, term: 1, type: EntryType.EntryConfChange }));
    const log = replayLog({ snapshot: undefined, hardState: newHardState({ term: 1 }), entries });
    assert.equal(log.initialState().hardState.commit, 3);
  });
});
