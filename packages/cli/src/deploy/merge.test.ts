import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { mergeVariables, mergeWhole } from "./merge.ts";

describe("cli/deploy/merge", () => {
  it("applies new values, and keeps added, changed and deleted lines", () => {
    const base = "JOIN=a\nRETENTION=1h\nREPLACE=true\nOLD=1\n";
    const current = '# mine\nJOIN="a"\nRETENTION=1h\n#REPLACE=true\nOLD=1\nRETENTION=$&2h';
    const next = "JOIN=b\nRETENTION=1h\nREPLACE=true\nNEW=1\n";
    const text = "# mine\nJOIN=b\nRETENTION=1h\n#REPLACE=true\nRETENTION=$&2h\nNEW=1\n";
    assert.deepEqual(mergeVariables({ base, current, next }), { text, conflicts: [] });
    assert.deepEqual(mergeVariables({ base, current: text, next }), { text, conflicts: [] }, "an interrupted update");
  });

  it("keeps the operator's version of what both sides have changed", () => {
    const versions = { base: "A=1\nB=1\n", current: "A=2\nB=1\n", next: "A=3\nB=3\n" };
    assert.deepEqual(mergeVariables(versions), { text: "A=2\nB=3\n", conflicts: ["A"] });
    assert.deepEqual(mergeWhole(versions), { text: versions.current, conflicts: ["the text"] });
    assert.deepEqual(mergeWhole({ ...versions, next: versions.base }), { text: versions.current, conflicts: [] });
  });
});
