/**
 * Lists the jobs of one state in pages, all at one revision. The first page is small, because jobs can be large and the
 * caller may want only a few. Later pages grow as far as the sizes of the jobs allow.
 */
import { type KeyValue, newRangeRequest } from "@quorate/proto";
import { getMany } from "../get-many.ts";
import { Pages } from "../pages.ts";
import type { Task } from "../task.ts";
import type { Reading } from "./clock.ts";
import type { JobQueue } from "./job-queue.ts";
import { DUE, type Folder, type Layout, type Note, noteIn, triesIn } from "./layout.ts";

export type JobState = "waiting" | "running" | "delayed" | "failed";
export type ListedJob = Note & {
  readonly name: string;
  readonly state: JobState;
  readonly row: KeyValue;
  readonly delayMs?: number;
};

/** For each job state, the key prefixes that are scanned to list its jobs. The jobs are listed in key order. */
export const INDEXES: { readonly [State in JobState]: readonly Folder[] } = {
  waiting: ["jobs", DUE],
  running: ["claims"],
  delayed: ["timers"],
  failed: ["failed"],
};
const FIRST_PAGE_JOBS = 4;
const MAX_PAGE_JOBS = 128;
const MAX_GROWTH = 4;
const PAGE_BYTES = 1024 * 1024;

/** A cursor over the keys under one prefix. `names` holds the names that have been read but not returned yet. */
type Index = { readonly folder: Folder; pages: Pages | undefined; names: string[] };

export class JobPages {
  readonly #queue: JobQueue;
  readonly #state: JobState;
  readonly #timeoutMs: number | undefined;
  readonly #indexes: readonly Index[];
  #revision = 0;
  #pageJobs = FIRST_PAGE_JOBS;

  constructor(queue: JobQueue, state: JobState, timeoutMs: number | undefined) {
    this.#queue = queue;
    this.#state = state;
    this.#timeoutMs = timeoutMs;
    this.#indexes = INDEXES[state].map((folder) => ({ folder, pages: undefined, names: [] }));
  }

  get isDone(): boolean {
    return this.#indexes.every(({ pages, names }) => pages?.isDone === true && names.length === 0);
  }

  *next(): Task<ListedJob[]> {
    const jobs = yield* this.#jobsOf(yield* this.#nextNames());
    const largest = Math.max(...jobs.map(({ row }) => row.key.length + row.value.length));
    if (jobs.length > 0)
      this.#pageJobs = Math.min(MAX_PAGE_JOBS, MAX_GROWTH * this.#pageJobs, Math.ceil(PAGE_BYTES / largest));
    return jobs;
  }

  /** Returns the job names for the next page, by merging the sorted names under each of the scanned key prefixes. */
  *#nextNames(): Task<string[]> {
    const { rpc, layout } = this.#queue;
    for (const index of this.#indexes) {
      const { folder } = index;
      const range = folder === "timers" ? layout.timersFrom() : layout.range(folder);
      const request = newRangeRequest({ ...range, keysOnly: true, revision: this.#revision });
      index.pages ??= new Pages(rpc, request, { timeoutMs: this.#timeoutMs });
      for (
        let keys = this.#pageJobs;
        index.names.length < this.#pageJobs && !index.pages.isDone;
        keys = MAX_PAGE_JOBS
      ) {
        // etcd loads the values even for a keys-only read, so the first read is small. Larger reads follow only if
        // running jobs had to be skipped.
        const rows = layout.own(folder, yield* index.pages.next(keys));
        this.#revision = index.pages.revision;
        index.names.push(...(yield* this.#inState(rows.map((row) => layout.nameIn(folder, row)))));
      }
    }
    const names = this.#indexes
      .flatMap((index) => index.names)
      .sort()
      .slice(0, this.#pageJobs);
    for (const index of this.#indexes) index.names = index.names.filter((name) => name > names.at(-1)!);
    return names;
  }

  /** Filters out claimed jobs when listing waiting jobs, because a running job keeps the keys of a waiting job. */
  *#inState(names: string[]): Task<string[]> {
    const claims = this.#state === "waiting" ? yield* this.#read("claims", names) : [];
    return names.filter((_, i) => claims[i] === undefined);
  }

  *#jobsOf(names: readonly string[]): Task<ListedJob[]> {
    if (this.#state === "delayed") return yield* this.#delayed(names);
    if (this.#state === "failed") return yield* this.#withNotes(names, "failed", "errors", noteIn);
    const jobs = yield* this.#withNotes(names, "jobs", "tries", (row) => ({ attempts: triesIn(row) }));
    const others = names.filter((name) => !jobs.some((job) => job.name === name));
    const due = yield* this.#withNotes(others, "delayed", DUE, noteIn);
    return [...jobs, ...due].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  *#withNotes(
    names: readonly string[],
    values: Folder,
    notes: Folder,
    parse: (row: KeyValue | undefined) => Note,
  ): Task<ListedJob[]> {
    const [rows, records] = [yield* this.#read(values, names), yield* this.#read(notes, names)];
    return rows.flatMap((row, i) => (row ? { ...parse(records[i]), name: names[i]!, state: this.#state, row } : []));
  }

  *#delayed(timerNames: readonly string[]): Task<ListedJob[]> {
    const { layout, clock } = this.#queue;
    const timers = (yield* this.#read("timers", timerNames)).flatMap((timer) => timer ?? []);
    const rows = yield* this.#read(
      "delayed",
      timers.map((timer) => layout.timerOf(timer).name),
    );
    const reading = yield* clock.read();
    return rows.flatMap((row, i) => (row ? delayedJob(layout, timers[i]!, row, reading) : []));
  }

  #read(folder: Folder, names: readonly string[]): Task<(KeyValue | undefined)[]> {
    const keys = names.map((name) => this.#queue.layout.key(folder, name));
    return getMany(this.#queue.rpc, keys, {
      revision: this.#revision,
      serializable: false,
      timeoutMs: this.#timeoutMs,
    });
  }
}

export function delayedJob(
  layout: Layout,
  timer: KeyValue,
  row: KeyValue,
  { saved, now = saved.time }: Reading,
): ListedJob {
  const [note, { name, due }] = [noteIn(timer), layout.timerOf(timer)];
  return { ...note, name, state: "delayed", row, delayMs: Math.max(0, due - Math.max(now, note.since) - 1) * 1_000 };
}
