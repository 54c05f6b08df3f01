/**
 * Compares one read with the model: its revision must have existed, and its result must be the state at that revision.
 * The checkers choose the reads and the rule names, and real-time.ts checks the order.
 */
import type { Operation } from "../history/history.ts";
import { answerDifference } from "./difference.ts";
import { askedRevisions } from "./reads.ts";
import {
  type CheckContext,
  compactorOf,
  entryOfRevision,
  isBefore,
  type Positions,
  positionsAtRevision,
  type Replay,
} from "./replay.ts";

/** Checks that the revision in a response was committed before the response arrived. */
export function checkRevisionExists(
  { history, replay, findings }: CheckContext,
  at: number,
  revision: number,
): boolean {
  const { returned } = history.operations[at]!;
  const { model } = replay;
  if (revision < 1 || revision > model.revision) {
    const most = `the log has only revisions 1 to ${model.revision}`;
    findings.about(at, "revision from nowhere", `was answered as of revision ${revision}, but ${most}.`);
    return false;
  }
  const entry = entryOfRevision(replay, revision);
  if (entry === undefined || returned === undefined || isBefore(entry.committed, returned)) return true;
  const made = `returned revision ${revision} of log entry ${entry.index}, which`;
  if (isBefore(entry.proposed, returned))
    findings.about(at, "dirty read", `${made} was not committed before the response, and could have been lost.`);
  else findings.about(at, "read from the future", `${made} was not proposed before the response.`);
  return false;
}

/** Compares a read's response with the state at its revision. */
export function compareRead({ history, replay, findings }: CheckContext, at: number, revision: number): void {
  const { call, answer } = history.operations[at]!;
  const expected = replay.model.read(call, revision);
  const difference = answer && expected && answerDifference(answer, expected);
  if (difference === undefined) return;
  const text = `was answered as of revision ${revision}, but ${difference.path} ${difference.text} by the log up to then.`;
  findings.about(at, "wrong read", text);
}

/**
 * The log positions at which `revision` was current and the requested revisions were readable; undefined if there are
 * none.
 */
export function readablePositions(replay: Replay, operation: Operation, revision: number): Positions | undefined {
  const current = positionsAtRevision(replay, revision);
  if (current === undefined) return undefined;
  let { high } = current;
  for (const asked of askedRevisions(operation)) {
    const compactor = compactorOf(replay, asked);
    if (compactor !== undefined) high = Math.min(high, 2 * compactor.index - 1);
  }
  return high < current.low ? undefined : { low: current.low, high };
}
