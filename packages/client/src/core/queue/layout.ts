/**
 * The keys of a queue, in format 2. README.md in this folder explains how they are used.
 *
 * A job's name is `POSITION-RANDOM-INDEX`, followed by `=ID` if the user gave one. Names are latin1 strings.
 */
import { bytesFromLatin1, latin1FromBytes, prefixEnd } from "@quorate/base";
import { type Compare, decodeUtf8, encodeUtf8, type KeyValue, type RequestOp } from "@quorate/proto";
import { ClientError } from "../errors.ts";
import { createdAt, deleteOp, putOp } from "../requests.ts";

/** The timers of the jobs that are due. Their time is 0, so they are in the order of the jobs. */
export const DUE = "timers/0000000000000000";

export type Folder =
  | typeof DUE
  | "jobs"
  | "claims"
  | "tries"
  | "delayed"
  | "timers"
  | "failed"
  | "errors"
  | "ids"
  | "waiters";

/** The record beside a job that is under `delayed/` or `failed/`. */
export type Note = {
  readonly attempts: number;
  readonly error?: string | undefined;
  /** The queue's time at which a delay began. */
  readonly since?: number;
  /** How many of the last attempts have no result, including one that is running. */
  readonly unfinished?: number;
};

/** Both ends are seconds of the queue's time. */
export type Delay = { readonly since: number; readonly due: number };

type Range = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

const FORMAT = 2;
const DIGITS = 16;

export class Layout {
  /** The name of the queue with its namespace and a slash. */
  readonly prefix: string;
  readonly clock: Uint8Array;

  constructor(name: string) {
    this.prefix = `${name}/`;
    this.clock = bytesFromLatin1(`${name}/clock`);
  }

  key(folder: Folder, name: string): Uint8Array {
    return bytesFromLatin1(`${this.prefix}${folder}/${name}`);
  }

  /** Without a folder, the range has all keys of the queue. */
  range(folder?: Folder): Range {
    const key = folder === undefined ? bytesFromLatin1(this.prefix) : this.key(folder, "");
    return { key, rangeEnd: prefixEnd(key) };
  }

  /** The timers that end at `from` or later. */
  timersFrom(from = 1): Range {
    return { ...this.range("timers"), key: this.key("timers", sortable(from)) };
  }

  nameIn(folder: Folder, { key }: KeyValue): string {
    return latin1FromBytes(key, this.prefix.length + folder.length + 1);
  }

  timerOf(row: KeyValue): { readonly due: number; readonly name: string } {
    const text = this.nameIn("timers", row);
    return { due: numberAtStart(text), name: text.slice(DIGITS + 1) };
  }

  /** These hold if no job has a name from `first` to `last`, in any state. The comparison of `jobs/` comes first. */
  areMissing(first: string, last: string = first): Compare[] {
    return (["jobs", "delayed", "failed"] as const).map((folder) => ({
      ...createdAt(this.key(folder, first), 0),
      rangeEnd: this.key(folder, `${last}\0`),
    }));
  }

  putTries(name: string, attempts: number): RequestOp {
    return putOp({ key: this.key("tries", name), value: encodeUtf8(String(attempts)) });
  }

  /** A job with an ID always has a count, by which its ID is found and freed if a consumer of format 1 finishes it. */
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

/** Pads a whole number, so that the order of the texts is that of the numbers. */
export function sortable(number: number): string {
  return String(number).padStart(DIGITS, "0");
}

/** Reverses `sortable`. Returns 0 for a name that another program has made up. */
export function numberAtStart(name: string): number {
  return wholeOrZero(Number(/^\d{16}\b/.exec(name)?.[0]));
}

export function givenIdOf(name: string): string | undefined {
  return /^\d{16}-\w+-\d+=(.+)$/s.exec(name)?.[1];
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

/** A missing or damaged record has no fields, so that it cannot stop the queue. A newer format is refused. */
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
