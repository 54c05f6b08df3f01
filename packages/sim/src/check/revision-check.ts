/**
 * C1: checks strict serializability, durability and the revision rules in linear time (KV1, KV2, KV3, KV5, KV6, KV8).
 * The committed log gives the order of the writes, and the reference model their outcomes. So each response can be
 * compared in full with the expected one, and the log's order with real time.
 */
import type { History, Operation, Violation } from "../history/history.ts";
import { Findings } from "./findings.ts";
import { checkRevisionExists, compareRead, readablePositions } from "./read-compare.ts";
import { askedRevisions, classOf, headerRevision, isPresent, isRefused } from "./reads.ts";
import { checkRealTime } from "./real-time.ts";
import { type CheckContext, compactorOf, type Positions, positionsAtRevision, type Replay } from "./replay.ts";
import { WriteChecker } from "./write-check.ts";

/** Checks all writes and all linearizable reads. */
export function checkRevisions(history: History, replay: Replay): Violation[] {
  const findings = new Findings("C1", history);
  const run = { history, replay, findings };
  if (replay.disorder !== undefined) {
    const { index, term } = replay.disorder;
    const text = `Log entry ${index} of term ${term} comes after one with a higher or equal index, or a higher term.`;
    findings.add("log order", text);
  }
  const writes = new WriteChecker(run);
  const positions = history.operations.map(({ call, answer }, at) => {
    const operationClass = classOf(call);
    if (operationClass === "linearizable") return checkRead(run, at);
    const revision = headerRevision(answer);
    // The log determines the revision of all other writes, but a compaction's response may have a later one.
    if (revision !== undefined && (operationClass === "lease" || call.kind === "compact"))
      checkRevisionExists(run, at, revision);
    return operationClass === "write" ? writes.check(at) : undefined;
  });
  writes.checkOwners();
  checkRealTime(run, positions);
  return findings.violations;
}

/** Checks one read, and returns the log positions at which it may have been served. */
function checkRead(run: CheckContext, at: number): Positions | undefined {
  const { history, replay } = run;
  const operation = history.operations[at]!;
  const { call, answer } = operation;
  if (answer === undefined || operation.returned === undefined) return undefined;
  const revision = headerRevision(answer);
  if (revision === undefined) return errorPositions(replay, operation);
  if (!checkRevisionExists(run, at, revision)) return undefined;
  // C3 checks the results of historical reads, and whether their revisions were readable.
  if (call.kind !== "range" || isPresent(call.request)) compareRead(run, at, revision);
  return readablePositions(replay, operation, revision) ?? positionsAtRevision(replay, revision);
}

/** A revision error also bounds the position of a read, if it requested only one revision. */
function errorPositions(replay: Replay, operation: Operation): Positions | undefined {
  const [revision, another] = askedRevisions(operation);
  if (revision === undefined || another !== undefined) return undefined;
  const compactor = compactorOf(replay, revision);
  if (isRefused(operation, "compacted") && compactor !== undefined)
    return { low: 2 * compactor.index + 1, high: Number.POSITIVE_INFINITY };
  const current = positionsAtRevision(replay, revision);
  return isRefused(operation, "futureRevision") && current !== undefined
    ? { low: 1, high: current.low - 2 }
    : undefined;
}
