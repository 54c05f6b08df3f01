/** What the checkers of the Auth, Lock and Election services share: time as positions in the log, and their reports. */
import { idToHex } from "@quorate/base";
import type { Moment } from "../history/history.ts";
import { describeServiceCall, type ServiceCall } from "../history/service-call.ts";
import { firstIndex } from "../model/first-index.ts";
import type { Findings } from "./findings.ts";
import type { Replay } from "./replay.ts";

/** How many entries of the log were committed before a moment. */
export function committedBefore({ log }: Replay, { order }: Moment): number {
  return firstIndex(log.length, (i) => log[i]!.committed.order > order);
}

/** The newest revision that was committed before a moment. */
export function revisionBefore(replay: Replay, moment: Moment): number {
  return replay.results[committedBefore(replay, moment) - 1]?.revision ?? 1;
}

/** Reports a violation by one call. `predicate` is the rest of a sentence whose subject is the call. */
export function reportCall(findings: Findings, call: ServiceCall, rule: string, predicate: string): void {
  const { client, member, called, responses, failure } = call;
  const subject = `${describeServiceCall(call)}, which client ${client} sent to member ${idToHex(member)}`;
  const end = responses.at(-1)?.at ?? failure?.at ?? called;
  findings.add(rule, `${subject} at ${Math.floor(called.ms)} ms, ${predicate}`, [], end);
}
