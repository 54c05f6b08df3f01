import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { missingLines, parseTranscript } from "./transcript.ts";

describe("suites/manual/transcript", () => {
  it("separates commands, with their continued lines, from output", () => {
    assert.deepEqual(parseTranscript("$ quorate put \\\n  a b\nOK\n\n$ quorate get a\nb\n"), {
      commands: "quorate put \\\n  a b\nquorate get a\n",
      shown: ["OK", "b"],
    });
  });

  it("accepts other numbers, IDs, sizes and leaders", () => {
    const shown = ["m1  694790049625c099  leader  33 kB", "data is in .../data (new)"];
    assert.deepEqual(missingLines(shown, "data is in /a/data (new)\r\nm1 bcf29dc1a4e4b5c follower 1.2 MB\r\n"), []);
  });

  it("reports other words, and a line that is only part of the real one", () => {
    const shown = ["m1 learner", "OK", "No problems found."];
    assert.deepEqual(missingLines(shown, "m1 follower\nnot OK\nNo problems found!\n"), shown);
  });
});
