/**
 * Replays the canonical log through the reference model, once for all checkers of a run. The result has the expected
 * outcome of each entry, and the entry of each revision and compaction.
 *
 * Checkers use log positions: the write at index i has position 2i, and a read between it and the next entry has 2i +
 * 1.
 */
import type { KeyValue } from "@quorate/proto";
import type { History, LogEntry, Moment } from "../history/history.ts";
import type { AuthState } from "../model/auth-model.ts";
import { firstIndex } from "../model/first-index.ts";
import type { ModelResult } from "../model/model-result.ts";
import { ReferenceModel } from "../model/reference-model.ts";
import type { Findings } from "./findings.ts";

/** The log positions at which an operation may have taken effect, from `low` to `high`. */
export type Positions = { readonly low: number; readonly high: number };

export type Replay = {
  readonly model: ReferenceModel;
  /** The log up to the first entry that is out of order. */
  readonly log: readonly LogEntry[];
  /** Parallel to `log`. */
  readonly results: readonly ModelResult[];
  /** Parallel to `log`: the users and roles after each entry. */
  readonly authStates: readonly AuthState[];
  /** The first entry that is out of order, if any. */
  readonly disorder: LogEntry | undefined;
  /** By request id: the offsets of its entries in `log`. */
  readonly byRequest: ReadonlyMap<bigint, readonly number[]>;
  /** By revision: the offset in `log` of the entry that created it; -1 for revision 1. */
  readonly makers: readonly number[];
  /** The successful compactions, whose revisions increase. */
  readonly compactions: readonly Compaction[];
};

/** Revisions below `revision` are no longer readable. */
export type Compaction = {
  readonly revision: number;
  readonly entry: LogEntry;
  /** The store's revision when it was applied. */
  readonly storeRevision: number;
};

/** What a checker works with: the client history, the replayed log, and the collector of its violations. */
export type CheckContext = { readonly history: History; readonly replay: Replay; readonly findings: Findings };

export function replayLog(log: readonly LogEntry[]): Replay {
  const model = new ReferenceModel();
  const results: ModelResult[] = [];
  const byRequest = new Map<bigint, number[]>();
  const makers = [-1, -1];
  const compactions: Compaction[] = [];
  const authStates: AuthState[] = [];
  const replay = { model, results, authStates, byRequest, makers, compactions };
  let last: LogEntry | undefined;
  for (const entry of log) {
    if (last !== undefined && (entry.index <= last.index || entry.term < last.term))
      return { ...replay, log: log.slice(0, results.length), disorder: entry };
    last = entry;
    const at = results.length;
    const result = model.apply(entry);
    results.push(result);
    authStates.push(model.auth);
    if (result.revision === makers.length) makers.push(at);
    if (result.answer.kind === "compact")
      compactions.push({ revision: model.compactRevision, entry, storeRevision: result.revision });
    if (entry.requestId === 0n || entry.body === undefined) continue;
    byRequest.getOrInsert(entry.requestId, []).push(at);
  }
  return { ...replay, log, disorder: undefined };
}

/** The offsets in `log` of the entries with these request ids. */
export function proposedAs({ byRequest }: Replay, proposals: readonly bigint[]): readonly number[] {
  return [...new Set(proposals)].flatMap((id) => byRequest.get(id) ?? []);
}

/** The entry that created a revision; undefined for revision 1 and for one that does not exist. */
export function entryOfRevision({ log, makers }: Replay, revision: number): LogEntry | undefined {
  return log[makers[revision] ?? -1];
}

/** A change of one key. `kv` is undefined for a deletion, and `before` for a creation. */
type KeyChange = {
  readonly key: string;
  readonly kv: KeyValue | undefined;
  readonly before: KeyValue | undefined;
  readonly revision: number;
  readonly entry: LogEntry;
};

/** All changes of the keys with a prefix, in order. */
export function* changesUnder(replay: Replay, prefix: string): Generator<KeyChange> {
  const { model } = replay;
  for (let revision = 2; revision <= model.revision; revision++) {
    for (const { key, kv } of model.changesOf(revision)) {
      if (!key.startsWith(prefix)) continue;
      yield { key, kv, before: model.valueAt(key, revision - 1), revision, entry: entryOfRevision(replay, revision)! };
    }
  }
}

/** The read positions at which a revision is current; undefined if it does not exist. */
export function positionsAtRevision(replay: Replay, revision: number): Positions | undefined {
  const first = revision === 1 ? 0 : entryOfRevision(replay, revision)?.index;
  const next = entryOfRevision(replay, revision + 1)?.index ?? Number.POSITIVE_INFINITY;
  return first === undefined ? undefined : { low: 2 * first + 1, high: 2 * next - 1 };
}

/** The entry of the first compaction that made a revision unreadable. */
export function compactorOf({ compactions }: Replay, revision: number): LogEntry | undefined {
  return compactions[firstIndex(compactions.length, (i) => compactions[i]!.revision > revision)]?.entry;
}

/** Whether `a` comes strictly before `b`. */
export function isBefore(a: Moment, b: Moment): boolean {
  return a.order < b.order;
}
