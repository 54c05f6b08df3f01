/** What an operator does with a queue: counts, lists and cancels its jobs, and retries or removes the failed ones. */

import { latin1FromBytes } from "@quorate/base";
import { type KeyValue, KVService, newRangeRequest } from "@quorate/proto";
import { getMany } from "../get-many.ts";
import { Pages } from "../pages.ts";
import { createdAt, deleteOp, firstKey, modifiedAt, rangeAt, rangeOp, together } from "../requests.ts";
import { readForWrite } from "../rpc.ts";
import { perform, type Task } from "../task.ts";
import type { JobQueue } from "./job-queue.ts";
import { type Folder, type Note, noteIn, triesIn } from "./layout.ts";

export type JobState = "waiting" | "running" | "delayed" | "failed";
export type JobCounts = { readonly [State in JobState]: number };
export type ListedJob = Note & { readonly name: string; readonly row: KeyValue; readonly delayMs?: number };

/** The folder that has a key for each job of a state, in the order in which they are listed. */
export const INDEXES: { readonly [State in JobState]: Folder } = {
  waiting: "jobs",
  running: "claims",
  delayed: "timers",
  failed: "failed",
};
const PAGE_JOBS = 128;

export function* countJobs({ rpc, layout }: JobQueue, timeoutMs?: number): Task<JobCounts> {
  const reads = Object.values(INDEXES).map((folder) => rangeOp({ ...layout.range(folder), countOnly: true }));
  const response = yield* perform(rpc.call(KVService.txn, together(reads), { timeoutMs }));
  const [jobs = 0, running = 0, delayed = 0, failed = 0] = reads.map((_, i) => rangeAt(response, i)?.count);
  return { waiting: Math.max(0, jobs - running), running, delayed, failed };
}

/** Reads the jobs of one state in pages, all at one revision. */
export class JobPages {
  readonly #queue: JobQueue;
  readonly #state: JobState;
  readonly #timeoutMs: number | undefined;
  readonly #pages: Pages;

  constructor(queue: JobQueue, state: JobState, timeoutMs: number | undefined) {
    this.#queue = queue;
    this.#state = state;
    this.#timeoutMs = timeoutMs;
    const request = newRangeRequest(queue.layout.range(INDEXES[state]));
    this.#pages = new Pages(queue.rpc, request, { pageSize: PAGE_JOBS, timeoutMs });
  }

  get isDone(): boolean {
    return this.#pages.isDone;
  }

  *next(): Task<ListedJob[]> {
    const [state, rows] = [this.#state, yield* this.#pages.next()];
    if (state === "delayed") return yield* this.#delayed(rows);
    const names = rows.map((row) => this.#queue.layout.nameIn(INDEXES[state], row));
    if (state === "failed")
      return (yield* this.#read("errors", names)).map((note, i) => ({
        ...noteIn(note),
        name: names[i]!,
        row: rows[i]!,
      }));
    const tries = yield* this.#read("tries", names);
    const jobs =
      state === "running"
        ? yield* this.#read("jobs", names)
        : (yield* this.#read("claims", names)).map((claim, i) => (claim === undefined ? rows[i] : undefined));
    return jobs.flatMap((row, i) => (row === undefined ? [] : { name: names[i]!, row, attempts: triesIn(tries[i]) }));
  }

  *#delayed(rows: readonly KeyValue[]): Task<ListedJob[]> {
    const timers = rows.map((row) => ({ ...noteIn(row), ...this.#queue.layout.timerOf(row) }));
    const jobs = yield* this.#read(
      "delayed",
      timers.map(({ name }) => name),
    );
    const { saved, now = saved.time } = yield* this.#queue.clock.read();
    return timers.flatMap((timer, i) => {
      const delayMs = Math.max(0, timer.due - Math.max(now, timer.since) - 1) * 1_000;
      return jobs[i] === undefined ? [] : { ...timer, row: jobs[i], delayMs };
    });
  }

  #read(folder: Folder, names: readonly string[]): Task<(KeyValue | undefined)[]> {
    const keys = names.map((name) => this.#queue.layout.key(folder, name));
    return getMany(this.#queue.rpc, keys, {
      revision: this.#pages.revision,
      serializable: false,
      timeoutMs: this.#timeoutMs,
    });
  }
}

/** Returns false if no failed job has this ID. A retried job has its old place, and all its attempts again. */
export function* resolveFailed(
  queue: JobQueue,
  id: string,
  action: "retry" | "remove",
  timeoutMs?: number,
): Task<boolean> {
  const { rpc, layout } = queue;
  const name = yield* nameOf(queue, id, timeoutMs);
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

/** Timers are ordered by their time, so this may read the keys of all of them. */
function* findTimer({ rpc, layout }: JobQueue, name: string, timeoutMs?: number): Task<KeyValue | undefined> {
  const request = newRangeRequest({ ...layout.range("timers"), keysOnly: true });
  for (const pages = new Pages(rpc, request, { timeoutMs, isPartOfWrite: true }); !pages.isDone; ) {
    const timer = (yield* pages.next()).find((row) => layout.timerOf(row).name === name);
    if (timer !== undefined) return timer;
  }
  return undefined;
}

function* nameOf(queue: JobQueue, id: string, timeoutMs?: number): Task<string> {
  const given = yield* get(queue, queue.layout.key("ids", id), timeoutMs);
  return given === undefined ? id : latin1FromBytes(given.value);
}

function* get({ rpc }: JobQueue, key: Uint8Array, timeoutMs?: number): Task<KeyValue | undefined> {
  return (yield* perform(readForWrite(rpc, { key }, timeoutMs))).kvs[0];
}
