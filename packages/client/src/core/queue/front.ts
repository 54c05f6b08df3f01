/**
 * A consumer's copy of the front of a queue: the running jobs, the oldest free ones, and the wait list.
 *
 * Reading these before each claim would cost a round trip, the keys of all running jobs, and on etcd a visit to every
 * deleted key. So each name is read only once, in pages from a lower bound. Below that bound, the events of a watch
 * keep the copy up to date, also for a job that returns or appears late.
 *
 * The copy may lag. That is safe, because every write compares what it relies on.
 */
import { DONE, perform, type Task, Waiters } from "../task.ts";
import { DUE, type Note, noteIn, triesIn } from "./layout.ts";

/** The folders that tell whether a job is free. */
export const JOB_FOLDERS: readonly JobFolder[] = ["jobs", DUE, "tries", "claims"];
export type JobFolder = "jobs" | typeof DUE | "tries" | "claims";

/** What the copy keeps of a key. Only counts and timers keep their values. */
export type Row = {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly hasLease: boolean;
  readonly value: Uint8Array;
};

/** A key as of `revision`. It has no row if it was deleted. */
export type Update = {
  readonly folder: JobFolder | "waiters";
  readonly name: string;
  readonly row: Row | undefined;
  readonly revision: number;
};

/** All keys of the names from the bound up to `end`, or of all further names if that is undefined. */
export type Page = { readonly rows: readonly Update[]; readonly end: string | undefined; readonly revision: number };

export type FreeJob = {
  readonly name: string;
  /** The copy knew this state of the job at this revision. */
  readonly revision: number;
  /** The creation of its key under `jobs/`. It is undefined if its value is under `delayed/`. */
  readonly createRevision: number | undefined;
  /** The last change of the key that counts its attempts, or 0 if there is none. */
  readonly countRevision: number;
  readonly note: Note & { readonly unfinished: number };
  readonly isSuspect: boolean;
};

/** A key that does not belong in the queue (leftovers.ts). */
export type Leftover = { readonly folder: Update["folder"]; readonly name: string; readonly modRevision: number };

type Entry = Record<JobFolder, Row | undefined> & {
  /** The entry has all changes up to this revision. */
  revision: number;
  /** An older job was free at the last change of this one. */
  hasOvertaken: boolean;
};

/** The next page is read when fewer jobs than this are left. */
const MIN_FREE = 128;
/** With more than this, the newer half is forgotten, and read again later. */
const MAX_FREE = 2_048;
/** A job is suspect after this many attempts in a row without a result. One is usual after a deploy or an outage. */
const SUSPECT_FROM = 2;

export class Front {
  readonly #separatesSuspects: boolean;
  /** It has every name below the bound that has a key. */
  readonly #entries = new Map<string, Entry>();
  /** The names of the free entries, in order, except reserved ones and suspects. */
  readonly #free: string[] = [];
  /** The same for the suspects. Like the running jobs that they were, they never keep later jobs from being read. */
  readonly #suspects: string[] = [];
  /** Oldest first. */
  readonly #waiters = new Set<string>();
  /** By the job's name, or by `/NAME` for a waiter. */
  readonly #leftovers = new Map<string, Leftover>();
  readonly #changes = new Waiters();
  #bound: string | undefined = "";
  /** The watch has reported all changes up to this revision. */
  #watchedTo: number;
  /** It has all changes that were made before this time. */
  #currentMs: number;
  #lastPageRevision = 0;
  #isClosed = false;

  constructor(first: Page, sentMs: number, separatesSuspects: boolean) {
    this.#currentMs = sentMs;
    this.#separatesSuspects = separatesSuspects;
    this.#watchedTo = first.revision;
    this.addPage(first, []);
  }

  /** The first name that has not been read. It is undefined if the copy covers the whole queue. */
  get bound(): string | undefined {
    return this.#bound;
  }

  get needsPage(): boolean {
    return this.#bound !== undefined && this.#free.length < MIN_FREE;
  }

  /** Whether it tells what to do next. */
  get isReady(): boolean {
    return !this.#isClosed && (this.#bound === undefined || this.work(false) !== undefined);
  }

  /** Whether all its parts are of one revision, which is not older than this time. */
  isCurrentAt(ms: number): boolean {
    return this.#currentMs >= ms && this.#watchedTo >= this.#lastPageRevision;
  }

  /** Returns a text that stays the same for as long as nobody does the next thing, or undefined if there is none. */
  work(withSuspect: boolean): string | undefined {
    const [leftover] = this.#leftovers.keys();
    const name = leftover ?? this.#free[0] ?? (withSuspect ? this.#suspects[0] : undefined);
    return name === undefined ? undefined : `${name} ${this.#entries.get(name)?.revision}`;
  }

  get waitList(): readonly string[] {
    return [...this.#waiters];
  }

  /** They must be removed before a job is claimed, because they may hide an older one. */
  get leftovers(): readonly Leftover[] {
    return [...this.#leftovers.values()];
  }

  /** @param missed what the watch has reported for the names beyond the bound while the page was being read. */
  addPage({ rows, end, revision }: Page, missed: readonly Update[]): void {
    this.#bound = end;
    this.#lastPageRevision = revision;
    this.#apply([...rows, ...missed.filter((update) => update.revision > revision)]);
  }

  /** Takes the watch's events, which reach up to `revision`. */
  advance(updates: readonly Update[], revision: number): void {
    this.#watchedTo = revision;
    this.#apply(updates);
  }

  /** The watch has ended, so this copy is of no further use. */
  close(): void {
    this.#isClosed = true;
    this.#changes.wake(DONE);
  }

  /** Also returns when the copy is closed. */
  *until(isReached: () => boolean): Task<void> {
    while (!this.#isClosed && !isReached()) yield* perform(this.#changes.next);
  }

  /** Waits until it has a write that has changed the queue at this revision. */
  *reach(revision: number, sentMs: number = this.#currentMs): Task<void> {
    yield* this.until(() => this.#watchedTo >= revision);
    this.#currentMs = Math.max(this.#currentMs, sentMs);
  }

  isFree(name: string): boolean {
    return [this.#free, this.#suspects].some((names) => names[placeOf(names, name)] === name);
  }

  /** Returns the oldest free jobs, with at most one suspect among them. */
  peek(count: number, withSuspect: boolean): FreeJob[] {
    if (this.#isClosed || this.#leftovers.size > 0) return [];
    const [names, suspect] = [this.#free.slice(0, count), this.#suspects[0]];
    if (withSuspect && suspect !== undefined) setListed(names, suspect, true);
    return names.slice(0, count).map((name) => freeJobOf(name, this.#entries.get(name)!, name === suspect));
  }

  /** A reserved job is hidden until its next change. A request that tries it makes a change, or has missed one. */
  setReserved(jobs: readonly FreeJob[], isReserved: boolean): void {
    for (const { name, revision, isSuspect } of jobs)
      if (this.#entries.get(name)?.revision === revision)
        setListed(isSuspect ? this.#suspects : this.#free, name, !isReserved);
  }

  /** A write has removed them, which the watch may not have reported yet. */
  dropWaiters(names: readonly string[]): void {
    for (const name of names) this.#waiters.delete(name);
  }

  /** Whether a claim that was made at `revision` may have ended without a further event. */
  mayHaveEnded(name: string, revision: number): boolean {
    if (this.#isClosed) return true;
    return this.#watchedTo >= revision && this.#entries.get(name)?.claims?.createRevision !== revision;
  }

  /** Whether no older job was free when this one was claimed. The copy must have reached the claim. */
  wasFirst(name: string): boolean {
    return !this.#isClosed && this.#entries.get(name)?.hasOvertaken === false;
  }

  /** The keys of one revision change together, so a job is judged only after the last of them. */
  #apply(updates: readonly Update[]): void {
    const touched = new Map<string, Entry>();
    for (const [i, update] of updates.entries()) {
      const { folder, name, row, revision } = update;
      if (folder === "waiters") this.#applyWaiter(update);
      else if (this.#bound === undefined || name < this.#bound) {
        const entry = touched.get(name) ?? this.#entries.get(name) ?? newEntry();
        // A page can be ahead of the watch.
        if (revision > entry.revision) {
          entry[folder] = row;
          touched.set(name, entry);
        }
      }
      if (updates[i + 1]?.revision !== revision) this.#settle(touched, revision);
    }
    if (this.#free.length > MAX_FREE) this.#lowerBound(this.#free.splice(MAX_FREE / 2)[0]!);
    this.#changes.wake(DONE);
  }

  #applyWaiter({ folder, name, row }: Update): void {
    if (row === undefined) this.#waiters.delete(name);
    else this.#waiters.add(name);
    if (row?.hasLease === false) this.#leftovers.set(`/${name}`, { folder, name, modRevision: row.modRevision });
    else this.#leftovers.delete(`/${name}`);
  }

  #settle(touched: Map<string, Entry>, revision: number): void {
    for (const [name, entry] of touched) {
      const job = entry.jobs ?? entry[DUE];
      entry.revision = revision;
      if ((job ?? entry.tries ?? entry.claims) === undefined) this.#entries.delete(name);
      else this.#entries.set(name, entry);
      const isFree = job !== undefined && entry.claims === undefined;
      const isSuspect = isFree && this.#separatesSuspects && isSuspectEntry(entry);
      setListed(this.#free, name, isFree && !isSuspect);
      setListed(this.#suspects, name, isSuspect);
      const leftover = leftoverOf(name, entry);
      if (leftover === undefined) this.#leftovers.delete(name);
      else this.#leftovers.set(name, leftover);
    }
    for (const [name, entry] of touched) entry.hasOvertaken = (this.#free[0] ?? name) < name;
    touched.clear();
  }

  #lowerBound(bound: string): void {
    this.#bound = bound;
    this.#suspects.length = placeOf(this.#suspects, bound);
    for (const name of this.#entries.keys()) {
      if (name < bound) continue;
      this.#entries.delete(name);
      this.#leftovers.delete(name);
    }
  }
}

function setListed(names: string[], name: string, isListed: boolean): void {
  const at = placeOf(names, name);
  if (isListed && names[at] !== name) names.splice(at, 0, name);
  else if (!isListed && names[at] === name) names.splice(at, 1);
}

function placeOf(names: readonly string[], name: string): number {
  // Most changes concern running jobs, which are older than all free ones.
  if (name <= (names[0] ?? name)) return 0;
  let low = 0;
  for (let high = names.length; low < high; ) {
    const middle = (low + high) >> 1;
    if (names[middle]! < name) low = middle + 1;
    else high = middle;
  }
  return low;
}

function newEntry(): Entry {
  return { jobs: undefined, [DUE]: undefined, tries: undefined, claims: undefined, revision: 0, hasOvertaken: false };
}

function leftoverOf(name: string, { jobs, tries, claims }: Entry): Leftover | undefined {
  if (claims?.hasLease === false) return { folder: "claims", name, modRevision: claims.modRevision };
  if (tries !== undefined && jobs === undefined) return { folder: "tries", name, modRevision: tries.modRevision };
  return undefined;
}

function freeJobOf(name: string, entry: Entry, isSuspect: boolean): FreeJob {
  const { jobs, tries, revision } = entry;
  const countRevision = (jobs === undefined ? entry[DUE] : tries)?.modRevision ?? 0;
  return { name, revision, createRevision: jobs?.createRevision, countRevision, note: noteOf(entry), isSuspect };
}

function noteOf({ jobs, tries, [DUE]: due }: Entry): FreeJob["note"] {
  if (jobs === undefined) return noteIn(due);
  // A result would have taken the job out of `jobs/`. If a client of 0.2.1 has put it back, its count is a new key.
  const attempts = triesIn(tries);
  return { attempts, unfinished: Math.min(attempts, tries?.version ?? 0) };
}

function isSuspectEntry(entry: Entry): boolean {
  try {
    return noteOf(entry).unfinished >= SUSPECT_FROM;
  } catch {
    // The record has a newer format, which `peek` reports.
    return false;
  }
}
