/**
 * Every entry that was ever put into any log, once, and which of them are committed. It owns the canonical log of a run. By comparing each
 * entry with the first one of its index and term, and with what stood before that one, it sees whether two logs that agree at
 * one place agree everywhere before it.
 */
import { assert, EMPTY_BYTES, equalBytes } from "@quorate/base";
import { isV2Request } from "@quorate/machine";
import { decodeInternalRaftRequest, decodeV2Request, type Entry, EntryType } from "@quorate/proto";
import { confChangeOfEntry } from "@quorate/raft";
import type { LogEntry, Moment } from "../history/history.ts";

export type LogRecord = {
  readonly index: number;
  readonly term: number;
  /** Term of the entry before it. */
  readonly prevTerm: number;
  readonly type: EntryType;
  /** The entry's own array, shared. */
  readonly data: Uint8Array | undefined;
  /** Changes of membership up to here: how many, and where the last one is; 0 for none. */
  readonly confCount: number;
  readonly lastConf: number;
  readonly proposed: Moment;
  committed: Moment | undefined;
  /** Another entry that stood at this index in some log, of another term. */
  readonly other: LogRecord | undefined;
};

export class LogBook {
  /** By index, the newest first: a chain over terms. */
  readonly #records: (LogRecord | undefined)[] = [];
  /** By index, from 1 on; [0] is never there. */
  readonly #canonical: (LogRecord | undefined)[] = [undefined];
  readonly #now: () => Moment;
  /** Changes of membership that were in no log before; whoever judges them takes them out. */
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

  /** Takes note of an entry that stands in a log behind an entry of `prevTerm`. Says why it cannot be what it says that it is. */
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

  /** The entry behind the last committed one is committed too. */
  commit(term: number | undefined): void {
    const record = term === undefined ? undefined : this.find(this.#canonical.length, term);
    assert(record !== undefined, "what is in a log was put into it");
    record.committed = this.#now();
    this.#canonical.push(record);
  }

  /** What was committed, decoded. @throws ProtoError where an entry holds no request. */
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
