/**
 * What the client's workers promise: a job is always in one state, and leaves the queue only together with its effect,
 * which happens once. Attempts are counted, no delay ends early, an ID has one job, and no ID or lease is left behind.
 * A value is written once for each folder, and a guard holds only during its own claim. A lease that the user has read
 * holds no later claim.
 * The profile checks that each job ends, and that the other keys go away.
 */
import { latin1FromBytes } from "@quorate/base";
import { CLOCK_LEASE_SECONDS } from "@quorate/client";
import { callsOf, DONE_PREFIX, EFFECTS_PREFIX, WORKER } from "../history/recipe-call.ts";
import type { LeaseCheckOptions } from "./lease-check.ts";
import { type CheckContext, changesUnder, isBefore } from "./replay.ts";

const PREFIX = `${WORKER.queue}/`;
const STATES = ["jobs", "delayed", "failed"].map((folder) => `${PREFIX}${folder}/`);

export function checkWorkers(run: CheckContext, leases: LeaseCheckOptions): void {
  const pushes = callsOf(run.history, "submit");
  const stored = checkStates(run);
  for (const { client, value, isStored, returned } of pushes) {
    if (isStored === undefined || isStored === stored.has(value)) continue;
    run.findings.add(
      "wrong push",
      `client ${client} was told that its job was ${isStored ? "" : "not "}stored`,
      [],
      returned,
    );
  }
  checkAttempts(run);
  checkGuards(run);
  checkJobLeases(run);
  checkDelays(run, leases);
  checkClockLeases(run);
}

/** Returns the values of all jobs that were stored. */
function checkStates({ replay, findings }: CheckContext): Set<string> {
  const { model } = replay;
  const values = new Set<string>();
  const written = new Set<string>();
  const places = [...STATES, EFFECTS_PREFIX];
  for (const place of places) {
    for (const { key, kv, before, revision, entry } of changesUnder(replay, place)) {
      const name = key.slice(place.length);
      const add = (rule: string, predicate: string): void =>
        findings.add(rule, `job ${name} ${predicate}`, [], entry.committed);
      const found = places.filter((other) => model.valueAt(other + name, revision) !== undefined);
      if (kv !== undefined) values.add(latin1FromBytes(kv.value));
      if (kv !== undefined && place !== EFFECTS_PREFIX) {
        if (written.has(key)) add("value rewritten", `was written under ${place} again`);
        written.add(key);
      }
      if (found.length === 0 && !isMarkedDone(model, name, revision - 1))
        add("job lost", "left the queue without its effect");
      else if (found.length > 1 || (kv !== undefined && before !== undefined))
        add("effect repeated", `was stored twice, under ${found.join(" and ")}`);
      const [, id] = name.split("=");
      const holderAt = (at: number) => model.valueAt(`${PREFIX}ids/${id}`, at)?.value;
      const [earlier, holder] = [holderAt(revision - 1), holderAt(revision)].map((one) => one && latin1FromBytes(one));
      const expected = found.length === 0 || found.includes(EFFECTS_PREFIX) ? undefined : name;
      if (id !== undefined && ((earlier ?? name) !== name || holder !== expected))
        add("wrong job ID", `has an ID that went from ${earlier} to ${holder}`);
    }
  }
  return values;
}

/** Whether the handler that has the job at this revision has written its mark. */
function isMarkedDone(model: CheckContext["replay"]["model"], name: string, revision: number): boolean {
  const [mark, claim] = [DONE_PREFIX, `${PREFIX}claims/`].map((prefix) => model.valueAt(prefix + name, revision));
  return mark !== undefined && latin1FromBytes(mark.value) === `${claim?.createRevision} ${name}`;
}

function checkGuards({ replay, findings }: CheckContext): void {
  for (const { key, revision, entry } of changesUnder(replay, DONE_PREFIX))
    if (!isMarkedDone(replay.model, key.slice(DONE_PREFIX.length), revision))
      findings.add("old guard holds", `${key} was written by a handler that had lost its job`, [], entry.committed);
}

function checkJobLeases({ history, replay, findings }: CheckContext): void {
  const tokens = new Map(callsOf(history, "readLease").map(({ lease, token }) => [lease, token]));
  for (const { key, kv, revision, entry } of changesUnder(replay, `${PREFIX}claims/`))
    if (kv !== undefined && revision > (tokens.get(kv.lease) ?? revision))
      findings.add("old lease reused", `${key} has a lease that an earlier job has shown`, [], entry.committed);
}

function checkAttempts({ history, findings }: CheckContext): void {
  const seen = new Set<string>();
  for (const { client, value, attempt, postpones, called } of callsOf(history, "run")) {
    if (attempt > WORKER.attempts || seen.has(`${attempt} ${value}`))
      findings.add("wrong attempt", `client ${client} ran attempt ${attempt} again, or beyond the limit`, [], called);
    if (!postpones) seen.add(`${attempt} ${value}`);
  }
}

/** A delay counts from the call of the push, and a backoff from no earlier than the start of the attempt. */
function checkDelays({ history, replay, findings }: CheckContext, leases: LeaseCheckOptions): void {
  const starts = [
    ...callsOf(history, "submit"),
    ...callsOf(history, "run").map((call) => ({ ...call, delayMs: WORKER.backoffMs })),
  ];
  for (const { key, kv, revision, entry } of changesUnder(replay, `${PREFIX}timers/`)) {
    const [, , due, name] = key.split("/");
    const job = replay.model.valueAt(`${PREFIX}delayed/${name}`, revision);
    if (kv !== undefined || job === undefined || Number(due) === 0) continue;
    const value = latin1FromBytes(job.value);
    const start = starts.findLast((call) => call.value === value && isBefore(call.called, entry.committed));
    if (start === undefined) continue;
    const dueMs = start.called.ms + start.delayMs / leases.maxClockRate - leases.toleranceMs;
    const earlyMs = Math.ceil(dueMs - entry.committed.ms);
    if (earlyMs > 0) findings.add("delay ended early", `${key} ended ${earlyMs} ms early`, [], entry.committed);
  }
}

/** A process that has ended may have been about to revoke a lease. */
function checkClockLeases({ history, replay: { model }, findings }: CheckContext): void {
  const lastLoss = callsOf(history, "restart").at(-1)?.called;
  const revoked = new Set(history.operations.map(({ call }) => call.kind === "leaseRevoke" && call.request.ID));
  if (model.valueAt(`${PREFIX}clock`, model.revision) !== undefined) return;
  for (const [at, { call, called }] of history.operations.entries()) {
    if (call.kind !== "leaseGrant" || call.request.TTL !== CLOCK_LEASE_SECONDS || revoked.has(call.request.ID))
      continue;
    if (lastLoss === undefined || isBefore(lastLoss, called))
      findings.about(at, "lease left", "granted a lease for the queue's clock, which nobody revoked.");
  }
}
