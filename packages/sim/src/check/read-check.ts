/**
 * C3: historical and serializable reads must still return the exact state at one revision (KV4, KV7). A serializable
 * read is checked at the revision in its header, and a historical one at the requested revision. Errors are checked
 * too: "compacted" needs an earlier compaction, and "future revision" a revision that may not exist yet.
 */
import type { History, Violation } from "../history/history.ts";
import { Findings } from "./findings.ts";
import { checkRevisionExists, compareRead, readablePositions } from "./read-compare.ts";
import { askedRevisions, classOf, headerRevision, isPresent, isRefused } from "./reads.ts";
import { type CheckContext, compactorOf, isBefore, type Replay } from "./replay.ts";

export function checkReads(history: History, replay: Replay): Violation[] {
  const run = { history, replay, findings: new Findings("C3", history) };
  history.operations.forEach((operation, at) => {
    const operationClass = classOf(operation.call);
    if (operationClass === "write" || operationClass === "lease" || operation.returned === undefined) return;
    const revision = headerRevision(operation.answer);
    if (revision !== undefined) checkAnswer(run, at, revision);
    else if (isRefused(operation, "compacted")) checkCompacted(run, at);
    else if (isRefused(operation, "futureRevision")) checkFuture(run, at);
  });
  return run.findings.violations;
}

function checkAnswer(run: CheckContext, at: number, revision: number): void {
  const { history, replay, findings } = run;
  const operation = history.operations[at]!;
  const { call } = operation;
  const isStale = classOf(call) === "serializable";
  // C1 checks this for all other reads.
  if (isStale && !checkRevisionExists(run, at, revision)) return;
  if (revision > replay.model.revision) return;
  const asked = askedRevisions(operation);
  const future = asked.find((one) => one > revision);
  if (future !== undefined) {
    const text = `asked for revision ${future} and got an answer as of revision ${revision}: it should have been refused.`;
    findings.about(at, "future revision answered", text);
    return;
  }
  if (readablePositions(replay, operation, revision) === undefined) {
    const which = asked.filter((one) => compactorOf(replay, one) !== undefined).join(", ");
    const text = `was answered as of revision ${revision}, but revision ${which} had been compacted before that revision was created.`;
    findings.about(at, "compacted revision answered", text);
  }
  const isHistoric = call.kind === "range" && !isPresent(call.request);
  if (isStale || isHistoric) compareRead(run, at, revision);
}

function checkCompacted({ history, replay, findings }: CheckContext, at: number): void {
  const operation = history.operations[at]!;
  const asked = askedRevisions(operation);
  const isTrue = asked.some((revision) => {
    const compactor = compactorOf(replay, revision);
    return compactor !== undefined && isBefore(compactor.committed, operation.returned!);
  });
  if (isTrue) return;
  const text = `was refused because revision ${asked.join(", ") || "0"} has been compacted, but no compaction above that had been committed.`;
  findings.about(at, "compacted without reason", text);
}

/** A member may lag indefinitely, so for a stale read any revision but the first can be in the future. */
function checkFuture({ history, findings }: CheckContext, at: number): void {
  const asked = askedRevisions(history.operations[at]!);
  if (asked.some((revision) => revision > 1)) return;
  const text = `was refused because its revision is in the future, but it asked for ${asked.join(", ") || "the newest"}.`;
  findings.about(at, "future without reason", text);
}
