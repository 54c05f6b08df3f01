/**
 * The keys of a queue, in format 2. docs/internals/formats.md lists them. To read this folder, begin here, and continue
 * with front.ts, consumer.ts, claim-session.ts and worker.ts.
 *
 * Clients move a job to its next state with one transaction, which compares everything that the step relies on. A job
 * is "waiting" or "delayed" after its push, and a delayed job becomes "due" at its time. A waiting or due job is
 * "free". A claim makes it "running". It then ends as done, delayed, due or failed, or is free again if the claim ends.
 *
 * 1. If the job is unchanged and has no claim, a claim request creates the claim, counts an attempt and reads the job.
 * 2. The claim has a lease, so it ends if the process dies. Its value is unique, and the job's "guard" compares it.
 * 3. When the handler returns, the acknowledgement deletes the job's keys if the guard still holds.
 *
 * Invariants:
 *
 * - Until a job is done, its value is in exactly one of `jobs/`, `delayed/` and `failed/`. Older clients move a due job
 *   to `jobs/`, even while it runs, so every write that ends a claim handles both places.
 * - A job has at most one claim, and only its holder can finish, delay or fail the job.
 * - A lease that is not shared has at most one claim.
 * - An attempt is counted before its handler starts, so a crash counts.
 * - Every claim has a holder, or ends soon. A request without a response is withdrawn (claimer.ts), and a consumer
 *   deletes any claim on its shared lease that it does not hold.
 * - Safety never depends on the front or the wait list. If they are out of date, a claim fails or a job is taken out of
 *   turn. `take` promises the oldest free job, so it waits until the watch has reported its claim, and withdraws a
 *   claim that has overtaken another job. A worker with a concurrency of 1 does the same after it has returned a job.
 *
 * A job's name is `POSITION-RANDOM-INDEX`, followed by `=ID` if the user gave one. Names are latin1 strings.
 *
 * Other keys may share the prefix, such as those of the queue `mails/failed` beside the queue `mails`. So the ranges
 * cover only names that begin with a digit, and readers skip each key for which `isOwn` is false.
 */
import { bytesFromLatin1, decodeUtf8, latin1FromBytes, prefixEnd } from "@quorate/base";
import { type Compare, encodeUtf8, type KeyValue, type RequestOp } from "@quorate/proto";
import { ClientError } from "../errors.ts";
import { createdAt, deleteOp, putOp } from "../requests.ts";

/**
 * A delayed job has a key `timers/TIME/NAME`. When the delay ends, that key moves to this prefix, which has the time 0.
 * So the jobs that are due sort by name.
 */
export const DUE = "timers/0000000000000000";

export type Folder =
  typeof DUE | "jobs" | "claims" | "tries" | "delayed" | "timers" | "failed" | "errors" | "ids" | "waiters";

/** The metadata that is stored with a delayed or failed job. */
export type Note = {
  readonly attempts: number;
  readonly error?: string | undefined;
  /** The time at which the job's delay began, in seconds on the queue's clock. */
  readonly since?: number;
  /** Counts the attempts since the last attempt that stored a result. A running attempt is included. */
  readonly unfinished?: number;
};

/** The start and the end of a delay, in seconds on the queue's clock. */
export type Delay = { readonly since: number; readonly due: number };

type Range = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

const FORMAT = 2;
const DIGITS = 16;
/** ":" sorts directly after the digits. */
export const AFTER_DIGITS = ":";
const JOB_NAME = /^\d{16}-\w+-\d+(?:=(.+))?$/s;

export class Layout {
  /** The prefix of all keys of the queue: the namespace, the queue's name and a slash. */
  readonly prefix: string;
  readonly clock: Uint8Array;

  constructor(name: string) {
    this.prefix = `${name}/`;
    this.clock = bytesFromLatin1(`${name}/clock`);
  }

  key(folder: Folder, name: string): Uint8Array {
    return bytesFromLatin1(`${this.prefix}${folder}/${name}`);
  }

  /** Returns a range that contains the queue's keys in `folder`, or all its keys if no folder is given. */
  range(folder?: Folder): Range {
    if (folder !== undefined && folder !== "waiters")
      return { key: this.key(folder, "0"), rangeEnd: this.key(folder, AFTER_DIGITS) };
    const key = folder === undefined ? bytesFromLatin1(this.prefix) : this.key(folder, "");
    return { key, rangeEnd: prefixEnd(key) };
  }

  /**
   * Returns the range of the timer keys whose due time is at least `from`. By default, the range omits only the keys
   * under `DUE`.
   */
  timersFrom(from = 1): Range {
    // A due time has at most 13 digits.
    return { key: this.key("timers", sortable(from)), rangeEnd: this.key("timers", "001") };
  }

  /** Returns those rows of `folder` whose keys have the queue's form. */
  own(folder: Folder, rows: readonly KeyValue[]): KeyValue[] {
    return rows.filter((row) => isOwn(folder, this.nameIn(folder, row)));
  }

  nameIn(folder: Folder, { key }: KeyValue): string {
    return latin1FromBytes(key, this.prefix.length + folder.length + 1);
  }

  timerOf(row: KeyValue): { readonly due: number; readonly name: string } {
    const text = this.nameIn("timers", row);
    return { due: numberAtStart(text), name: text.slice(DIGITS + 1) };
  }

  /**
   * Builds comparisons that hold if no job, in any state, has a name from `first` to `last`. Callers rely on the
   * comparison for `jobs/` being first.
   */
  areMissing(first: string, last: string = first): Compare[] {
    return (["jobs", "delayed", "failed"] as const).map((folder) => ({
      ...createdAt(this.key(folder, first), 0),
      rangeEnd: this.key(folder, `${last}\0`),
    }));
  }

  putTries(name: string, attempts: number): RequestOp {
    return putOp({ key: this.key("tries", name), value: encodeUtf8(String(attempts)) });
  }

  /**
   * Builds the puts for a waiting job. If the user gave the job an ID, the job always gets a key under `tries/`.
   *
   * The reason is that a consumer of release 0.2.0 does not free the ID when it finishes a job. Such a consumer also
   * leaves the `tries/` key behind. Newer consumers notice that stray key, and then free the ID.
   */
  putWaiting(name: string, value: Uint8Array, attempts: number): RequestOp[] {
    const job = putOp({ key: this.key("jobs", name), value });
    return attempts === 0 && givenIdOf(name) === undefined ? [job] : [job, this.putTries(name, attempts)];
  }

  putDelayed(name: string, value: Uint8Array, note: Note, delay: Delay): RequestOp[] {
    return [putOp({ key: this.key("delayed", name), value }), this.putTimer(name, note, delay)];
  }

  putTimer(name: string, note: Note, { since, due }: Delay): RequestOp {
    return putOp({ key: this.key("timers", `${sortable(due)}/${name}`), value: encodeRecord({ ...note, since }) });
  }

  putDue(name: string, note: Note): RequestOp {
    return this.putTimer(name, note, { since: 0, due: 0 });
  }

  putFailed(name: string, value: Uint8Array, note: Note): RequestOp[] {
    return [
      putOp({ key: this.key("failed", name), value }),
      putOp({ key: this.key("errors", name), value: encodeRecord(note) }),
    ];
  }

  deleteFrom(name: string, ...folders: readonly Folder[]): RequestOp[] {
    return folders.map((folder) => deleteOp(this.key(folder, name)));
  }

  freeId(name: string): RequestOp[] {
    const id = givenIdOf(name);
    return id === undefined ? [] : this.deleteFrom(id, "ids");
  }
}

/** Whether the queue could have written a key with this name in `folder`. It does not apply to `ids`. */
export function isOwn(folder: Folder, name: string): boolean {
  if (folder === "waiters") return /^[\da-f]+$/.test(name);
  return JOB_NAME.test(folder === "timers" ? name.replace(/^\d{16}\//, "") : name);
}

/** Pads a whole number with zeros, so that the strings sort in numeric order. */
export function sortable(number: number): string {
  return String(number).padStart(DIGITS, "0");
}

/** Parses the number that `sortable` wrote at the start of a name. Returns 0 if the name has another format. */
export function numberAtStart(name: string): number {
  return wholeOrZero(Number(/^\d{16}\b/.exec(name)?.[0]));
}

export function givenIdOf(name: string): string | undefined {
  return JOB_NAME.exec(name)?.[1];
}

export function triesIn(row: Pick<KeyValue, "value"> | undefined): number {
  return row === undefined ? 0 : wholeOrZero(Number(latin1FromBytes(row.value)));
}

export function noteIn(row: Pick<KeyValue, "value"> | undefined): Required<Note> {
  const { attempts, error, since, unfinished } = decodeRecord(row);
  const text = typeof error === "string" ? error : undefined;
  return {
    attempts: wholeOrZero(attempts),
    error: text,
    since: wholeOrZero(since),
    unfinished: wholeOrZero(unfinished),
  };
}

export function encodeRecord(fields: object): Uint8Array {
  return encodeUtf8(JSON.stringify({ format: FORMAT, ...fields }));
}

/**
 * Parses a JSON record. A missing or damaged record gives an empty object, so that it cannot block the queue. Throws if
 * the record has a newer format.
 */
export function decodeRecord(row: Pick<KeyValue, "value"> | undefined): Readonly<Record<string, unknown>> {
  let fields: Record<string, unknown>;
  try {
    fields = { ...JSON.parse((row && decodeUtf8(row.value)) ?? "{}") };
  } catch {
    return {};
  }
  const format = wholeOrZero(fields["format"]);
  if (format <= FORMAT) return fields;
  throw new ClientError("FailedPrecondition", `the queue has format ${format}, which needs a newer client`);
}

export function wholeOrZero(value: unknown): number {
  return typeof value === "number" && Number.isSafeInteger(value) && value > 0 ? value : 0;
}
