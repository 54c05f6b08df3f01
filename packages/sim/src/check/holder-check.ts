/**
 * What the client promises the holder of a lock, who holds it until its session ends: its key was the oldest of the
 * queue, the session ends before its lease can, and so nobody else holds the lock meanwhile. For a semaphore
 * the same is true of its `limit` oldest keys.
 */
import { latin1FromBytes } from "@quorate/base";
import type { History, LockHold, Moment, Violation } from "../history/history.ts";
import { Findings } from "./findings.ts";
import { type CheckContext, entryOfRevision, isBefore, type Replay } from "./replay.ts";

/** @param toleranceMs the time that a lease may lose to jumps of the members' clocks. */
export function checkHolders(history: History, replay: Replay, toleranceMs: number): Violation[] {
  const run = { history, replay, findings: new Findings("client", history) };
  const holds = withoutEvicted(history);
  for (const lock of new Set(history.holds.map((hold) => hold.lock))) {
    checkTurns(run, lock);
    checkOverlap(
      run,
      holds.filter((hold) => hold.lock === lock),
      toleranceMs,
    );
  }
  for (const hold of history.holds) checkSession(run, hold, toleranceMs);
  return run.findings.violations;
}

/** The holds whose keys no client has tried to delete. The others end only when their holders notice. */
export function withoutEvicted({ holds, operations }: History): LockHold[] {
  const deleted = new Set(
    operations.flatMap(({ call }) => (call.kind === "deleteRange" ? [latin1FromBytes(call.request.key)] : [])),
  );
  return holds.filter(({ lock, lease }) => !deleted.has(`${lock}/${lease.toString(16)}`));
}

function checkTurns({ history, replay, findings }: CheckContext, lock: string): void {
  const holds = history.holds.filter((hold) => hold.lock === lock);
  const oldestSince = oldestKeys(replay, `${lock}/`, holds[0]?.limit ?? 1);
  for (const { client, token, acquired } of holds) {
    const since = oldestSince.get(token);
    if (since !== undefined && isBefore(since, acquired)) continue;
    const sentence = `client ${client} took lock ${lock} with token ${token}, but that key had not been the oldest`;
    findings.add("lock out of turn", sentence, [], acquired);
  }
}

/** By create revision: when a key became one of the `limit` oldest with this prefix. */
function oldestKeys(replay: Replay, prefix: string, limit: number): Map<number, Moment> {
  const since = new Map<number, Moment>();
  // A Map keeps its keys in the order of their creation.
  const queue = new Map<string, number>();
  for (let revision = 2; revision <= replay.model.revision; revision++) {
    for (const { key, kv } of replay.model.changesOf(revision)) {
      if (kv === undefined) queue.delete(key);
      else if (key.startsWith(prefix)) queue.set(key, kv.createRevision);
    }
    for (const oldest of [...queue.values()].slice(0, limit))
      if (!since.has(oldest)) since.set(oldest, entryOfRevision(replay, revision)!.committed);
  }
  return since;
}

/** @param holds in the order in which they were acquired. */
function checkOverlap({ findings }: CheckContext, holds: readonly LockHold[], toleranceMs: number): void {
  let others: LockHold[] = [];
  for (const hold of holds) {
    const { client, lock, acquired, limit = 1 } = hold;
    const outlasts = (one: LockHold): boolean => endMs(one) - acquired.ms > toleranceMs;
    others = others.filter(outlasts);
    if (others.length >= limit && outlasts(hold)) {
      const names = others.map((other) => other.client).join(" or ");
      const sentence = `client ${client} took lock ${lock} before the session of client ${names} had ended`;
      findings.add(limit === 1 ? "two holders" : "too many holders", sentence, [], acquired);
    }
    others.push(hold);
  }
}

function endMs({ released }: LockHold): number {
  return released?.ms ?? Number.POSITIVE_INFINITY;
}

/** A member may have granted or renewed the lease as soon as the request was sent. */
function checkSession(
  { history, findings }: CheckContext,
  { client, lease, released }: LockHold,
  toleranceMs: number,
): void {
  if (released === undefined) return;
  let safeMs = 0;
  for (const { call, answer, called, returned } of history.operations) {
    if ((call.kind !== "leaseGrant" && call.kind !== "leaseKeepAlive") || call.request.ID !== lease) continue;
    if (returned === undefined || isBefore(released, returned)) continue;
    // A repeated grant may be refused, because the first one was applied.
    const asked = call.kind === "leaseGrant" ? call.request.TTL : 0;
    const ttl = answer?.kind === "leaseGrant" || answer?.kind === "leaseKeepAlive" ? answer.response.TTL : asked;
    if (ttl > 0) safeMs = Math.max(safeMs, called.ms + ttl * 1_000);
  }
  if (released.ms <= safeMs + toleranceMs) return;
  const sentence = `client ${client} relied on lease ${lease.toString(16)} for ${Math.ceil(released.ms - safeMs)} ms longer than it was guaranteed`;
  findings.add("session too long", sentence, [], released);
}
