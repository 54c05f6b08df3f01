/**
 * What the client's queue promises: a pushed job stays until a consumer that has claimed it acknowledges it, it has one
 * consumer at a time, and no consumer skips a free job that was pushed earlier.
 */
import { latin1FromBytes } from "@quorate/base";
import { callsOf, QUEUE_NAME, type RecipeCallOf } from "../history/recipe-call.ts";
import { type CheckContext, changesUnder, isBefore } from "./replay.ts";
import { revisionBefore } from "./service-findings.ts";

const JOBS = `${QUEUE_NAME}/jobs/`;
const CLAIMS = `${QUEUE_NAME}/claims/`;

type Push = RecipeCallOf<"push">;
type Take = RecipeCallOf<"take">;

/** @param toleranceMs the time that a lease may lose to jumps of the members' clocks. */
export function checkJobs(run: CheckContext, toleranceMs: number): void {
  const { history, replay, findings } = run;
  const pushes = new Map(callsOf(history, "push").map((push) => [push.value, push]));
  const stored = checkStored(run);
  for (const { client, value, id, error, returned } of pushes.values()) {
    const job = stored.get(value);
    const isThere = job !== undefined && job.id === id && job.revision <= revisionBefore(replay, returned);
    if (error === undefined && !isThere)
      findings.add("job lost", `client ${client} pushed job ${id}, which was not stored`, [], returned);
    if (error !== undefined && error !== "OutcomeUnknown" && job !== undefined)
      findings.add("failed push applied", `a push of client ${client} failed with ${error}, but stored a job`);
  }
  const latest = new Map<string, Take>();
  for (const take of callsOf(history, "take")) {
    checkClaim(run, take);
    checkOrder(run, take, pushes, stored.get(take.value)?.revision ?? 0);
    const other = latest.get(take.id);
    const sentence = `client ${take.client} took job ${take.id} while client ${other?.client} had it`;
    if (other !== undefined && Math.min(endMs(other), endMs(take)) - take.returned.ms > toleranceMs)
      findings.add("two consumers", sentence, [], take.returned);
    if (other === undefined || endMs(take) > endMs(other)) latest.set(take.id, take);
  }
  checkAcks(run);
}

function endMs({ released }: Take): number {
  return released?.ms ?? Number.POSITIVE_INFINITY;
}

/** Returns where each value was first stored. No value may be stored again, even after its job was acknowledged. */
function checkStored({ history, replay, findings }: CheckContext): Map<string, { id: string; revision: number }> {
  const acks = new Map(callsOf(history, "ack").map((ack) => [ack.token, ack]));
  const stored = new Map<string, { id: string; revision: number }>();
  for (const { key, kv, revision, entry } of changesUnder(replay, JOBS)) {
    const id = key.slice(JOBS.length);
    if (kv === undefined) {
      const ack = acks.get(replay.model.valueAt(CLAIMS + id, revision - 1)?.createRevision ?? 0);
      if (ack === undefined || isBefore(entry.committed, ack.called))
        findings.add("job lost", `job ${id} was deleted, but not by the consumer that had it`, [], entry.committed);
      continue;
    }
    const value = latin1FromBytes(kv.value);
    const first = stored.getOrInsertComputed(value, () => ({ id, revision }));
    if (first.revision !== revision || first.id !== id)
      findings.add("job repeated", `job ${first.id} was stored again, as ${id}`, [], entry.committed);
  }
  return stored;
}

function checkClaim(
  { replay: { model }, findings }: CheckContext,
  { client, id, value, token, lease, returned }: Take,
): void {
  const [job, claim] = [model.valueAt(JOBS + id, token), model.valueAt(CLAIMS + id, token)];
  if (job === undefined || latin1FromBytes(job.value) !== value)
    findings.add("wrong job", `client ${client} took job ${id}, which was not in the queue like that`, [], returned);
  else if (claim?.createRevision !== token || claim.lease !== lease)
    findings.add("two consumers", `client ${client} took job ${id} without a claim of its own`, [], returned);
}

/** An earlier job may be skipped only if it was missing or claimed at a revision that the consumer can have seen. */
function checkOrder(
  { replay, findings }: CheckContext,
  take: Take,
  pushes: ReadonlyMap<string, Push>,
  storedAt: number,
): void {
  const { model } = replay;
  const own = pushes.get(take.value);
  if (own === undefined) return;
  const since = Math.max(storedAt, revisionBefore(replay, take.called));
  const staysFree = (id: string): boolean => {
    for (let revision = take.token - 1; revision >= since; revision--)
      if (!model.valueAt(JOBS + id, revision) || model.valueAt(CLAIMS + id, revision)) return false;
    return since < take.token;
  };
  for (const { id, client, called, returned } of pushes.values()) {
    const isEarlier = isBefore(client === own.client ? called : returned, own.called);
    if (id === undefined || !isEarlier || !staysFree(id)) continue;
    const sentence = `client ${take.client} took job ${take.id}, although the earlier job ${id} was free`;
    findings.add("job out of order", sentence, [], take.returned);
    return;
  }
}

/** An acknowledgement succeeds only if its own claim has finished the job, and fails with `LockLost` only if not. */
function checkAcks({ history, replay, findings }: CheckContext): void {
  const finishedAt = new Map<number | undefined, number>();
  for (const { key, kv, revision } of changesUnder(replay, JOBS)) {
    const claim = replay.model.valueAt(CLAIMS + key.slice(JOBS.length), revision - 1);
    if (kv === undefined) finishedAt.set(claim?.createRevision, revision);
  }
  for (const { client, id, token, error, returned } of callsOf(history, "ack")) {
    const revision = finishedAt.get(token);
    if (error === undefined && (revision === undefined || revision > revisionBefore(replay, returned)))
      findings.add("job not removed", `client ${client} acknowledged job ${id}, but did not finish it`, [], returned);
    if (error !== undefined && error !== "OutcomeUnknown" && revision !== undefined)
      findings.add("failed ack applied", `client ${client} finished job ${id}, but got ${error}`, [], returned);
  }
}
