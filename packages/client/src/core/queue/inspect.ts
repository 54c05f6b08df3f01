/**
 * The administrative operations of a queue: counting, finding and cancelling jobs, and retrying or removing failed
 * jobs.
 */

import { latin1FromBytes } from "@quorate/base";
import { type KeyValue, KVService, newRangeRequest } from "@quorate/proto";
import { Pages } from "../pages.ts";
import { createdAt, deleteOp, firstKey, modifiedAt, rangeAt, rangeOp, together } from "../requests.ts";
import { readForWrite } from "../rpc.ts";
import { perform, type Task } from "../task.ts";
import type { JobQueue } from "./job-queue.ts";
import { DUE, isOwn, noteIn, triesIn } from "./layout.ts";
import { delayedJob, type JobState, type ListedJob } from "./listing.ts";

export type JobCounts = { readonly [State in JobState]: number };

export function* countJobs({ rpc, layout }: JobQueue, timeoutMs?: number): Task<JobCounts> {
  const folders = ["jobs", DUE, "claims", "timers", "failed"] as const;
  const reads = folders.map((folder) => rangeOp({ ...layout.range(folder), countOnly: true }));
  const response = yield* perform(rpc.call(KVService.txn, together(reads), { timeoutMs }));
  const [jobs = 0, due = 0, running = 0, timers = 0, failed = 0] = reads.map((_, i) => rangeAt(response, i)?.count);
  return { waiting: Math.max(0, jobs + due - running), running, delayed: timers - due, failed };
}

/** Returns undefined if no job has this ID, for example because the job is done. */
export function* getJob(queue: JobQueue, id: string, timeoutMs?: number): Task<ListedJob | undefined> {
  const { rpc, layout } = queue;
  const name = yield* nameOf(queue, id, timeoutMs);
  if (name === undefined) return undefined;
  const folders = ["jobs", "tries", "claims", "delayed", DUE, "failed", "errors"] as const;
  const reads = folders.map((folder) => rangeOp({ key: layout.key(folder, name) }));
  const response = yield* perform(rpc.call(KVService.txn, together(reads), { timeoutMs }));
  const [job, tries, claim, delayed, due, failed, error] = reads.map((_, i) => firstKey(response, i));
  const state = claim === undefined ? "waiting" : "running";
  if (job !== undefined) return { name, state, row: job, attempts: triesIn(tries) };
  if (failed !== undefined) return { name, state: "failed", row: failed, ...noteIn(error) };
  if (delayed === undefined) return undefined;
  if (due !== undefined) return { name, state, row: delayed, ...noteIn(due) };
  const { revision } = response.header!;
  const found = yield* findTimer(queue, name, timeoutMs, revision);
  const timer = found && (yield* perform(readForWrite(rpc, { key: found.key, revision }, timeoutMs))).kvs[0];
  return timer && delayedJob(layout, timer, delayed, yield* queue.clock.read());
}

/**
 * Retries or removes a failed job, and returns false if no failed job has this ID. A retried job returns to its
 * original position in the queue, and its attempt count is reset.
 */
export function* resolveFailed(
  queue: JobQueue,
  id: string,
  action: "retry" | "remove",
  timeoutMs?: number,
): Task<boolean> {
  const { rpc, layout } = queue;
  const name = yield* nameOf(queue, id, timeoutMs);
  if (name === undefined) return false;
  const job = yield* get(queue, layout.key("failed", name), timeoutMs);
  if (job === undefined) return false;
  const rest = action === "retry" ? layout.putWaiting(name, job.value, 0) : layout.freeId(name);
  const success = [...layout.deleteFrom(name, "failed", "errors"), ...rest];
  const txn = { compare: [modifiedAt(job.key, job.modRevision)], success, failure: [] };
  return (yield* perform(rpc.call(KVService.txn, txn, { timeoutMs }))).succeeded;
}

/** Deletes a waiting or delayed job. Returns false if no such job has this ID. */
export function* cancelJob(queue: JobQueue, id: string, timeoutMs?: number): Task<boolean> {
  const { rpc, layout } = queue;
  const name = yield* nameOf(queue, id, timeoutMs);
  if (name === undefined) return false;
  const claim = layout.key("claims", name);
  const reads = [claim, layout.key("jobs", name), layout.key("delayed", name)].map((key) =>
    rangeOp({ key, keysOnly: true }),
  );
  for (;;) {
    const read = yield* perform(rpc.call(KVService.txn, together(reads), { timeoutMs, isPartOfWrite: true }));
    const delayed = firstKey(read, 2);
    const job = delayed ?? firstKey(read, 1);
    if (job === undefined || firstKey(read, 0) !== undefined) return false;
    const timer = delayed && (yield* findTimer(queue, name, timeoutMs));
    const success = [...layout.deleteFrom(name, "jobs", "tries", "delayed"), ...layout.freeId(name)];
    const compare = [modifiedAt(job.key, job.modRevision), createdAt(claim, 0)];
    if (timer !== undefined) {
      compare.push(modifiedAt(timer.key, timer.modRevision));
      success.push(deleteOp(timer.key));
    }
    const txn = { compare, success, failure: [] };
    if ((yield* perform(rpc.call(KVService.txn, txn, { timeoutMs }))).succeeded) return true;
  }
}

/** Finds a delayed job's key under `timers/`. Those keys sort by due time, so this may scan all of them. */
function* findTimer(
  { rpc, layout }: JobQueue,
  name: string,
  timeoutMs?: number,
  revision = 0,
): Task<KeyValue | undefined> {
  const request = newRangeRequest({ ...layout.range("timers"), keysOnly: true, revision });
  for (const pages = new Pages(rpc, request, { timeoutMs, isPartOfWrite: true }); !pages.isDone;) {
    const timer = (yield* pages.next()).find((row) => layout.timerOf(row).name === name);
    if (timer !== undefined) return timer;
  }
  return undefined;
}

/** Returns the name of the job with this ID, or undefined if no job can have this ID. */
function* nameOf(queue: JobQueue, id: string, timeoutMs?: number): Task<string | undefined> {
  const given = yield* get(queue, queue.layout.key("ids", id), timeoutMs);
  const name = given === undefined ? id : latin1FromBytes(given.value);
  return isOwn("jobs", name) ? name : undefined;
}

function* get({ rpc }: JobQueue, key: Uint8Array, timeoutMs?: number): Task<KeyValue | undefined> {
  return (yield* perform(readForWrite(rpc, { key }, timeoutMs))).kvs[0];
}
