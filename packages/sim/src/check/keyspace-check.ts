/** Runs the checkers of key-value operations: C1, C2 and C3. */
import type { History, Violation } from "../history/history.ts";
import { checkLinearizable } from "./linear-check.ts";
import { checkReads } from "./read-check.ts";
import type { Replay } from "./replay.ts";
import { checkRevisions } from "./revision-check.ts";

export function checkKeyspace(history: History, replay: Replay): Violation[] {
  return [...checkRevisions(history, replay), ...checkReads(history, replay), ...checkLinearizable(history)];
}
