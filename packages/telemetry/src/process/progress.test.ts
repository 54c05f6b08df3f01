import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Progress } from "./progress.ts";

const GIGABYTE = 1_000_000_000;

function told(isTerminal: boolean, tell: (progress: Progress) => void): string {
  let text = "";
  tell(
    new Progress({
      isTerminal,
      write: (more) => {
        text += more;
      },
    }),
  );
  return text;
}

describe("telemetry/process/progress", () => {
  it("writes a line for each tenth, or updates one line on a terminal", () => {
    const tell = (progress: Progress): void => {
      for (const done of [0.01, 0.014, 0.09, 0.25]) progress.report("copying", done * GIGABYTE, GIGABYTE);
      progress.say("copied");
    };
    assert.equal(told(false, tell), "copying: 0 %\ncopying: 20 %\ncopied\n");
    assert.equal(told(true, tell), "\rcopying: 1 %\rcopying: 9 %\rcopying: 25 %\ncopied\n");
  });

  it("prints nothing for short tasks", () => {
    assert.equal(
      told(true, (progress) => progress.report("copying", 1, 1_000_000)),
      "",
    );
  });
});
