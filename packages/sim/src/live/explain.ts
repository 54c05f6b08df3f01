/**
 * Prepares a real cluster's history and log for the checkers. A simulated member reports its proposal ids and commit
 * times; for a real one, both are inferred from the responses to clients. Operations that match no entry are left as
 * they are, for the checkers to report.
 */
import { type Replay, replayLog } from "../check/replay.ts";
import type { History, LogEntry, Moment, Operation } from "../history/history.ts";
import { withMoments } from "./moments.ts";
import { withProposals } from "./owners.ts";

export function explain(
  history: History,
  log: readonly LogEntry[],
  end: Moment,
): { readonly history: History; readonly replay: Replay } {
  const replay = replayLog(log);
  const place = (operations: readonly Operation[]): LogEntry[] => withMoments({ ...history, operations }, replay, end);
  const operations = withProposals(history.operations, replay, place);
  return { history: { ...history, operations }, replay: replayLog(place(operations)) };
}
