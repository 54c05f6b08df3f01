/**
 * A consumer's local copy of the front of a queue: the running jobs, the oldest free jobs, and the wait list.
 *
 * Reading these before each claim would cost a round trip, would transfer the keys of all running jobs, and would make
 * etcd scan every deleted key. So jobs are read only once, page by page in the order of their names. The first name
 * that has not been read is the "bound". For names below the bound, a watch keeps the copy up to date, even if a job
 * returns to the queue or is pushed late.
 *
 * The copy may lag. That is safe, because every write is a transaction that checks the keys that it relies on.
 */
import { DONE, perform, type Task, Waiters } from "../task.ts";
import { DUE, type Note, noteIn, triesIn } from "./layout.ts";

/** The key prefixes within a queue that together determine whether a job is free. */
export const JOB_FOLDERS: readonly JobFolder[] = ["jobs", DUE, "tries", "claims"];
export type JobFolder = "jobs" | typeof DUE | "tries" | "claims";

/** The fields that the consumer caches for a key. `value` is empty except for keys under `tries/` and `timers/`. */
export type Row = {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly hasLease: boolean;
  readonly value: Uint8Array;
};

/** The state of one key at `revision`. `row` is undefined if the key was deleted. */
export type Update = {
  readonly folder: JobFolder | "waiters";
  readonly name: string;
  readonly row: Row | undefined;
  readonly revision: number;
};

/** The keys of a page of jobs. `end` is the name at which the next page starts, or undefined for the last page. */
export type Page = { readonly rows: readonly Update[]; readonly end: string | undefined; readonly revision: number };

export type FreeJob = {
  readonly name: string;
  /** The revision at which the local copy of this job was last updated. */
  readonly revision: number;
  /** The create revision of the job's key under `jobs/`, or undefined if the job's value is under `delayed/`. */
  readonly createRevision: number | undefined;
  /** The modification revision of the key that counts the job's attempts, or 0 if there is no such key. */
  readonly countRevision: number;
  readonly note: Note & { readonly unfinished: number };
  readonly isSuspect: boolean;
};

/** A stray key that must be deleted, such as a claim without a lease. See `leftovers.ts`. */
export type Leftover = { readonly folder: Update["folder"]; readonly name: string; readonly modRevision: number };

type Entry = Record<JobFolder, Row | undefined> & {
  /** The entry has all changes up to this revision. */
  revision: number;
  /**
   * True if an older job was unclaimed when this job last changed. This reveals a job that was claimed out of order.
   */
  hasOvertaken: boolean;
};

/** The next page of jobs is read when the local copy of the queue has fewer unclaimed jobs than this. */
const MIN_FREE = 128;
/** If the local copy has more unclaimed jobs than this, it drops the newer half and reads them again later. */
const MAX_FREE = 2_048;
/**
 * After this many consecutive attempts without a result, a job is a "suspect": it may be crashing its workers. A single
 * such attempt is normal after a deployment or an outage.
 */
const SUSPECT_FROM = 2;

export class Front {
  readonly #separatesSuspects: boolean;
  /** The keys of the jobs that have been read so far, by job name. These are all jobs that sort before `#bound`. */
  readonly #entries = new Map<string, Entry>();
  /**
   * The sorted names of the unclaimed jobs. Suspects are left out, and so are jobs that a pending request has reserved.
   */
  readonly #free: string[] = [];
  /**
   * The sorted names of the unclaimed jobs that are suspected of crashing their workers. They do not count towards
   * `MIN_FREE`, so further pages are still read when only these jobs are left.
   */
  readonly #suspects: string[] = [];
  /** The names of the consumers in the wait list, oldest first. */
  readonly #waiters = new Set<string>();
  /** The stray keys that must be removed, indexed by job name, or by `/NAME` for an entry of the wait list. */
  readonly #leftovers = new Map<string, Leftover>();
  readonly #changes = new Waiters();
  #bound: string | undefined = "";
  /** The watch has reported all changes up to this revision. */
  #watchedTo: number;
  /** The copy includes all changes that were made before this time. */
  #currentMs: number;
  #lastPageRevision = 0;
  #isClosed = false;

  constructor(first: Page, sentMs: number, separatesSuspects: boolean) {
    this.#currentMs = sentMs;
    this.#separatesSuspects = separatesSuspects;
    this.#watchedTo = first.revision;
    this.addPage(first, []);
  }

  /** The job name at which the next page starts, or undefined if the copy covers the whole queue. */
  get bound(): string | undefined {
    return this.#bound;
  }

  get needsPage(): boolean {
    return this.#bound !== undefined && this.#free.length < MIN_FREE;
  }

  /** Whether the consumer can act on this copy: it either shows work to do, or covers the whole queue. */
  get isReady(): boolean {
    return !this.#isClosed && (this.#bound === undefined || this.work(false) !== undefined);
  }

  /**
   * Returns true if the copy includes all changes made before the time `ms`, and the watch has caught up with the last
   * page.
   */
  isCurrentAt(ms: number): boolean {
    return this.#currentMs >= ms && this.#watchedTo >= this.#lastPageRevision;
  }

  /**
   * Returns an ID for the next piece of work, which is a stray key to remove or a job to claim. The ID stays the same
   * until some consumer does that work. Returns undefined if there is nothing to do.
   */
  work(withSuspect: boolean): string | undefined {
    const [leftover] = this.#leftovers.keys();
    const name = leftover ?? this.#free[0] ?? (withSuspect ? this.#suspects[0] : undefined);
    return name === undefined ? undefined : `${name} ${this.#entries.get(name)?.revision}`;
  }

  get oldestSuspect(): string | undefined {
    return this.#suspects[0];
  }

  get waitList(): readonly string[] {
    return [...this.#waiters];
  }

  /** The stray keys. They must be removed before any job is claimed, because a stray claim may block an older job. */
  get leftovers(): readonly Leftover[] {
    return [...this.#leftovers.values()];
  }

  /**
   * Adds the next page of jobs to the local copy.
   * @param missed the updates that the watch reported while the page was being read. They could not be applied then,
   *   because the copy did not have their jobs yet.
   */
  addPage({ rows, end, revision }: Page, missed: readonly Update[]): void {
    this.#bound = end;
    this.#lastPageRevision = revision;
    this.#apply([...rows, ...missed.filter((update) => update.revision > revision)]);
  }

  /** Applies the watch's updates, which include all changes up to `revision`. */
  advance(updates: readonly Update[], revision: number): void {
    this.#watchedTo = revision;
    this.#apply(updates);
  }

  /** Marks the copy as unusable, because its watch has ended. */
  close(): void {
    this.#isClosed = true;
    this.#changes.wake(DONE);
  }

  /** Waits until `isReached` returns true, or until the copy is closed. */
  *until(isReached: () => boolean): Task<void> {
    while (!this.#isClosed && !isReached()) yield* perform(this.#changes.next);
  }

  /** Waits until the watch has reported the write at `revision`. That write must have changed a key of this queue. */
  *reach(revision: number, sentMs: number = this.#currentMs): Task<void> {
    yield* this.until(() => this.#watchedTo >= revision);
    this.#currentMs = Math.max(this.#currentMs, sentMs);
  }

  isFree(name: string): boolean {
    return [this.#free, this.#suspects].some((names) => names[placeOf(names, name)] === name);
  }

  /**
   * Returns the oldest free jobs. With `withSuspect`, they may include one job that is suspected of crashing workers.
   */
  peek(count: number, withSuspect: boolean): FreeJob[] {
    if (this.#isClosed || this.#leftovers.size > 0) return [];
    const [names, suspect] = [this.#free.slice(0, count), this.#suspects[0]];
    if (withSuspect && suspect !== undefined) setListed(names, suspect, true);
    return names.slice(0, count).map((name) => freeJobOf(name, this.#entries.get(name)!, name === suspect));
  }

  /**
   * Reserves jobs for a claim request, or releases them. `peek` skips reserved jobs.
   *
   * A reservation also ends when the watch reports a change of the job. So a job needs no release once the cluster has
   * tried to claim it: a successful claim changes the job, and a claim fails only if the job has already changed.
   */
  setReserved(jobs: readonly FreeJob[], isReserved: boolean): void {
    for (const { name, revision, isSuspect } of jobs)
      if (this.#entries.get(name)?.revision === revision)
        setListed(isSuspect ? this.#suspects : this.#free, name, !isReserved);
  }

  /** Removes wait list entries that this consumer has deleted, without waiting for the watch to report that. */
  dropWaiters(names: readonly string[]): void {
    for (const name of names) this.#waiters.delete(name);
  }

  /**
   * Returns true if the claim made at `revision` may already be deleted. The watch will not report such a deletion any
   * more, so the caller must read the claim's key.
   */
  mayHaveEnded(name: string, revision: number): boolean {
    if (this.#isClosed) return true;
    return this.#watchedTo >= revision && this.#entries.get(name)?.claims?.createRevision !== revision;
  }

  /**
   * Returns true if this job was the oldest free job when it was claimed. The watch must already have reported the
   * claim.
   */
  wasFirst(name: string): boolean {
    return !this.#isClosed && this.#entries.get(name)?.hasOvertaken === false;
  }

  /**
   * Applies changes of keys to the local copy. One transaction changes several keys of a job, so the job's state is
   * recomputed only after all changes of a revision have been applied.
   */
  #apply(updates: readonly Update[]): void {
    const touched = new Map<string, Entry>();
    for (const [i, update] of updates.entries()) {
      const { folder, name, row, revision } = update;
      if (folder === "waiters") this.#applyWaiter(update);
      else if (this.#bound === undefined || name < this.#bound) {
        const entry = touched.get(name) ?? this.#entries.get(name) ?? newEntry();
        // Skip updates that the entry already includes, because a page can be newer than the watch.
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
  // This is the common case: most changes concern running jobs, which sort before all free jobs.
  if (name <= (names[0] ?? name)) return 0;
  let low = 0;
  for (let high = names.length; low < high;) {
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
  // A finished attempt moves the job out of `jobs/`, so normally all attempts counted under `tries/` are unfinished.
  // But a client of release 0.2.1 may have moved the job back, and recreated its `tries/` key with a count that
  // includes finished attempts. Each claim writes that key once, so the key's version is an upper bound on the
  // unfinished attempts.
  const attempts = triesIn(tries);
  return { attempts, unfinished: Math.min(attempts, tries?.version ?? 0) };
}

function isSuspectEntry(entry: Entry): boolean {
  try {
    return noteOf(entry).unfinished >= SUSPECT_FROM;
  } catch {
    // A newer client has written this job's record in an unknown format. `peek` throws when it reaches the job.
    return false;
  }
}
