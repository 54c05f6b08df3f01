/**
 * What the client promises about registrations, counters, puts with a TTL and reads of many keys. The profiles check
 * what must happen eventually (client/profiles/recipe.ts).
 */
import { latin1FromBytes } from "@quorate/base";
import type { TxnRequest } from "@quorate/proto";
import type { History, Operation, Violation } from "../history/history.ts";
import { COUNTER_KEY, callsOf, EXPIRING_PREFIX, REGISTRY_PREFIX, registrationOf } from "../history/recipe-call.ts";
import { isSameKv } from "./difference.ts";
import { Findings } from "./findings.ts";
import { checkIdleWorkers } from "./idle-worker-check.ts";
import { checkJobs } from "./job-check.ts";
import type { LeaseCheckOptions } from "./lease-check.ts";
import { type CheckContext, changesUnder, isBefore, type Replay } from "./replay.ts";
import { revisionBefore } from "./service-findings.ts";
import { checkWorkers } from "./worker-check.ts";

export function checkRecipes(history: History, replay: Replay, leases: LeaseCheckOptions): Violation[] {
  if ((history.recipeCalls ?? []).length === 0) return [];
  const run = { history, replay, findings: new Findings("client", history) };
  for (const { client, rule, predicate, returned } of callsOf(history, "problem"))
    run.findings.add(rule, `client ${client} ${predicate}`, [], returned);
  checkRegistrations(run);
  checkJobs(run, leases.toleranceMs);
  checkWorkers(run, leases);
  checkCounter(run);
  checkExpiry(run, leases);
  checkGetMany(run);
  return [...run.findings.violations, ...checkIdleWorkers(history, replay)];
}

/**
 * A registration may take the key from another only while it is new: until one of its requests was answered. A put
 * counts from when it was sent, because it may be applied much later. The value identifies a registration, which may
 * move its own key off a lease that has expired and is not revoked yet.
 */
function checkRegistrations({ history, replay, findings }: CheckContext): void {
  const closed = new Map(callsOf(history, "unregister").map(({ value, returned }) => [value, returned]));
  const senders = new Map(history.operations.flatMap(({ proposals }, at) => proposals.map((id) => [id, at] as const)));
  for (const { key, kv, before, entry } of changesUnder(replay, REGISTRY_PREFIX)) {
    const at = senders.get(entry.requestId);
    if (kv === undefined || at === undefined) continue;
    const { called } = history.operations[at]!;
    const owner = registrationOf(kv.value);
    const closedAt = closed.get(owner);
    const isEarlierPut = ({ call, answer, returned }: Operation): boolean =>
      answer?.kind === "txn" && isBefore(returned!, called) && call.kind === "txn" && isPutOf(call.request, owner);
    if (kv.lease === 0n || closedAt === undefined)
      findings.about(at, "wrong registration", `put ${key} without a lease, or with a value that nobody registered.`);
    else if (isBefore(closedAt, called))
      findings.about(at, "closed registration", `put ${key} for a registration that had ended.`);
    else if (before !== undefined && registrationOf(before.value) !== owner && history.operations.some(isEarlierPut))
      findings.about(at, "registrations fight", `took ${key} from another lease, but its registration was not new.`);
  }
}

function isPutOf({ success: [first] }: TxnRequest, owner: string): boolean {
  return first?.request?.kind === "requestPut" && registrationOf(first.request.value.value) === owner;
}

/** All amounts are positive, so the increments cover disjoint intervals of the counter's values. */
function checkCounter({ history, replay: { model }, findings }: CheckContext): void {
  const calls = callsOf(history, "increment");
  const acknowledged = calls.filter(({ count }) => count !== undefined).sort((a, b) => a.count! - b.count!);
  let last = 0;
  for (const { client, by, count = 0, returned } of acknowledged) {
    const sentence = `client ${client} added ${by} and got ${count}, but another increment got ${last}`;
    if (count - by < last) findings.add("increment lost", sentence, [], returned);
    last = count;
  }
  const sum = (some: typeof calls): number => some.reduce((total, { by }) => total + by, 0);
  const most = sum(acknowledged) + sum(calls.filter(({ error }) => error === "OutcomeUnknown"));
  const stored = model.valueAt(COUNTER_KEY, model.revision);
  const total = stored === undefined ? 0 : Number(latin1FromBytes(stored.value));
  if (!(total >= last && total <= most))
    findings.add("wrong count", `the counter ends at ${total}, but must be between ${last} and ${most}`);
}

/** The TTL counts from the call, because the lease is granted before the put. */
function checkExpiry(
  { history, replay, findings }: CheckContext,
  { maxClockRate, toleranceMs }: LeaseCheckOptions,
): void {
  const puts = new Map(callsOf(history, "expiringPut").map((call) => [call.value, call]));
  for (const { key, kv, before, entry } of changesUnder(replay, EXPIRING_PREFIX)) {
    if (kv?.lease === 0n) findings.add("key without ttl", `${key} was put without a lease`, [], entry.committed);
    if (kv !== undefined || before === undefined) continue;
    const { ttl, called } = puts.get(latin1FromBytes(before.value))!;
    const earlyMs = Math.ceil(called.ms + (ttl * 1_000) / maxClockRate - toleranceMs - entry.committed.ms);
    if (earlyMs > 0)
      findings.add("key expired early", `${key} was deleted ${earlyMs} ms before its TTL ended`, [], entry.committed);
  }
}

function checkGetMany({ history, replay, findings }: CheckContext): void {
  for (const { client, keys, rows, called, returned } of callsOf(history, "getMany")) {
    const fits = (revision: number): boolean =>
      keys.every((key, i) => {
        const [row, kv] = [rows[i], replay.model.valueAt(key, revision)];
        return row === undefined || kv === undefined ? row === kv : isSameKv(row, kv);
      });
    const last = revisionBefore(replay, returned);
    let revision = revisionBefore(replay, called);
    while (revision <= last && !fits(revision)) revision++;
    if (revision > last)
      findings.add("wrong getMany", `client ${client} read keys that fit no revision during its call`, [], returned);
  }
}
