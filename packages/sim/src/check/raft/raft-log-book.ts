/**
 * Records every entry that was ever appended to any log, and which of them are committed: the canonical log of a run.
 * It checks raft's log matching property by comparing each entry, and the term before it, with the first one seen at
 * the same index and term.
 */
import { assert, EMPTY_BYTES, equalBytes } from "@quorate/base";
import { isV2Request } from "@quorate/machine";
import { decodeInternalRaftRequest, decodeV2Request, type Entry, EntryType } from "@quorate/proto";
import { confChangeOfEntry } from "@quorate/raft";
import type { LogEntry, Moment } from "../../history/history.ts";

export type LogRecord = {
  readonly index: number;
  readonly term: number;
  /** The term of the previous entry. */
  readonly prevTerm: number;
  readonly type: EntryType;
  /** Shared with the entry, not copied. */
  readonly data: Uint8Array | undefined;
  /** The number of membership changes up to this entry, and the index of the last one, or 0. */
  readonly confCount: number;
  readonly lastConf: number;
  readonly proposed: Moment;
  committed: Moment | undefined;
  /** The next record at this index, which has another term. */
  readonly other: LogRecord | undefined;
};

export class LogBook {
  /** By index: a linked list of the records of different terms, newest first. */
  readonly #records: (LogRecord | undefined)[] = [];
  /** By index. Element 0 is unused. */
  readonly #canonical: (LogRecord | undefined)[] = [undefined];
  readonly #now: () => Moment;
  /** Membership changes that are in a log for the first time. The checker removes them. */
  readonly newConfs: LogRecord[] = [];

  constructor(now: () => Moment) {
    this.#now = now;
  }

  /** The last index that is known to be committed anywhere. */
  get committed(): number {
    return this.#canonical.length - 1;
  }

  /** The committed entry at an index. */
  canonical(index: number): LogRecord | undefined {
    return this.#canonical[index];
  }

  find(index: number, term: number): LogRecord | undefined {
    let record = this.#records[index];
    while (record !== undefined && record.term !== term) record = record.other;
    return record;
  }

  /**
   * Records an entry that follows an entry of `prevTerm`. Returns how it conflicts with an earlier record, if it does.
   */
  see(entry: Entry, prevTerm: number): "other content" | "other history" | undefined {
    const { index, term, type, data } = entry;
    const known = this.find(index, term);
    if (known !== undefined) {
      if (known.type !== type || !sameData(known.data, data)) return "other content";
      return known.prevTerm === prevTerm ? undefined : "other history";
    }
    const previous = this.find(index - 1, prevTerm);
    const isConf = type !== EntryType.EntryNormal;
    const record: LogRecord = {
      index,
      term,
      prevTerm,
      type,
      data,
      confCount: (previous?.confCount ?? 0) + (isConf ? 1 : 0),
      lastConf: isConf ? index : (previous?.lastConf ?? 0),
      proposed: this.#now(),
      committed: undefined,
      other: this.#records[index],
    };
    this.#records[index] = record;
    if (isConf) this.newConfs.push(record);
    return undefined;
  }

  /** Commits the next index, with the entry of this term. */
  commit(term: number | undefined): void {
    const record = term === undefined ? undefined : this.find(this.#canonical.length, term);
    assert(record !== undefined, "a committed entry has been recorded");
    record.committed = this.#now();
    this.#canonical.push(record);
  }

  /**
   * Decodes the committed log.
   * @throws ProtoError if an entry is not a request.
   */
  log(): LogEntry[] {
    return this.#canonical.slice(1).map((record) => toLogEntry(record!));
  }
}

function sameData(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === b || equalBytes(a ?? EMPTY_BYTES, b ?? EMPTY_BYTES);
}

function toLogEntry(record: LogRecord): LogEntry {
  const { index, term, proposed, committed } = record;
  assert(committed !== undefined, "the canonical log is committed");
  return { index, term, proposed, committed, ...requestOf(record) };
}

function requestOf({ index, term, type, data }: LogRecord): Pick<LogEntry, "requestId" | "body" | "requester"> {
  if (data === undefined || data.length === 0) return { requestId: 0n, body: undefined };
  if (type !== EntryType.EntryNormal) {
    const change = confChangeOfEntry({ index, term, type, data, explicitZeros: 0 });
    return { requestId: change?.kind === "v1" ? change.change.id : 0n, body: undefined };
  }
  if (isV2Request(data)) return { requestId: decodeV2Request(data).ID, body: undefined };
  const { header, ID, body } = decodeInternalRaftRequest(data);
  const named = header?.username ? { requester: { user: header.username, authRevision: header.authRevision } } : {};
  return { requestId: header?.ID ?? ID, body, ...named };
}
