/**
 * What the client promises its user about calls, watches, lists and views. The other checkers validate each attempt by
 * itself; the events of a resuming watch are checked by watch-check.ts, like those of a single stream.
 */
import { newRangeRequest } from "@quorate/proto";
import {
  ANY_MEMBER,
  type History,
  type Listing,
  type Operation,
  type UserCall,
  type Violation,
} from "../history/history.ts";
import { writesIn } from "../history/txn-parts.ts";
import { AUTH_REFUSALS } from "../model/model-result.ts";
import { showKv } from "./describe.ts";
import { isSameKv } from "./difference.ts";
import { Findings } from "./findings.ts";
import { type CheckContext, proposedAs, type Replay } from "./replay.ts";

const STALE_TOKEN: ReadonlySet<string> = new Set([AUTH_REFUSALS.oldRevision, "etcdserver: invalid auth token"]);

export function checkClient(history: History, replay: Replay): Violation[] {
  const findings = new Findings("client", history);
  const run = { history, replay, findings };
  for (const call of history.userCalls ?? []) {
    checkOutcome(run, call);
    checkToken(run, call);
  }
  for (const listing of history.listings ?? []) checkListing(run, listing);
  for (const { client, member, deliveries } of history.watches) {
    const end = deliveries.at(-1);
    if (member === ANY_MEMBER && end?.kind === "canceled" && end.compactRevision === 0)
      findings.add("watch ended", `a watch of client ${client} was not resumed: ${end.reason}`, [], end.at);
  }
  return findings.violations;
}

/** A write is applied at most once, and not at all if it fails with anything but OutcomeUnknown. */
function checkOutcome({ history, replay, findings }: CheckContext, { attempts, error }: UserCall): void {
  const [first, second] = attempts.filter((at) => isApplied(history.operations[at]!, replay));
  if (first === undefined) return;
  if (second !== undefined) findings.about(second, "write repeated", "repeats a write that was applied.", [first]);
  else if (error !== undefined && error !== "OutcomeUnknown")
    findings.about(first, "failed write applied", `was applied, but its call failed with ${error}.`);
}

function isApplied({ call, proposals }: Operation, replay: Replay): boolean {
  // A nested transaction goes through the log even if it only reads.
  if (call.kind === "txn" && writesIn(call).length === 0) return false;
  return proposedAs(replay, proposals).some((place) => replay.results[place]!.answer.kind !== "refused");
}

/** A call does not send a token again that a member has rejected. */
function checkToken({ history: { operations }, findings }: CheckContext, { attempts }: UserCall): void {
  attempts.slice(1).forEach((at, i) => {
    const { login, answer } = operations[attempts[i]!]!;
    const isRejected = answer?.kind === "refused" && STALE_TOKEN.has(answer.message);
    if (isRejected && login !== undefined && operations[at]!.login === login)
      findings.about(at, "token not renewed", "has the token that the attempt before it was refused for.");
  });
}

function checkListing(
  { replay, findings }: CheckContext,
  { client, source, key, rangeEnd, revision, rows, at }: Listing,
): void {
  const { kvs } = replay.model.range(newRangeRequest({ key, rangeEnd }), revision);
  const wrong = (rows.length > kvs.length ? rows : kvs).findIndex((_, i) => {
    const [row, kv] = [rows[i], kvs[i]];
    return row === undefined || kv === undefined || !isSameKv(row, kv);
  });
  if (wrong < 0) return;
  const what = `row ${wrong} is ${showKv(rows[wrong])} instead of ${showKv(kvs[wrong])}`;
  findings.add(`wrong ${source}`, `for client ${client} at revision ${revision}, ${what}`, [], at);
}
