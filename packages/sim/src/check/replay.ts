/**
 * The canonical log run through the reference model: what each entry must have come to, and when each revision and each compaction came
 * to be. Made once for all checkers of a run.
 *
 * Checkers reason about places in the log: a write at index i has place 2i, a reader that has seen it and not the next one 2i + 1.
 */
import type { KeyValue } from "@quorate/proto";
import type { History, LogEntry, Moment } from "../history/history.ts";
import type { AuthState } from "../model/auth-model.ts";
import { firstIndex } from "../model/first-index.ts";
import type { ModelResult } from "../model/model-result.ts";
import { ReferenceModel } from "../model/reference-model.ts";
import type { Findings } from "./findings.ts";

/** Where in the log an operation may have taken effect: from `low` to `high`. */
export type Place = { readonly low: number; readonly high: number };

export type Replay = {
  readonly model: ReferenceModel;
  /** As far as it is in order. */
  readonly log: readonly LogEntry[];
  /** By the entry's place in `log`. */
  readonly results: readonly ModelResult[];
  /** By the entry's place in `log`: users and roles after it. */
  readonly authStates: readonly AuthState[];
  /** The first entry that is not in order; undefined where all are. */
  readonly disorder: LogEntry | undefined;
  /** Places in `log` of the entries with a request id. */
  readonly byRequest: ReadonlyMap<bigint, readonly number[]>;
  /** By revision: the place in `log` of the entry that made it, -1 for revision 1. */
  readonly makers: readonly number[];
  /** Those that took effect: their revisions rise. */
  readonly compactions: readonly Compaction[];
};

/** Revisions below `revision` may not be read any more. */
export type Compaction = {
  readonly revision: number;
  readonly entry: LogEntry;
  /** The store's revision when it was applied. */
  readonly storeRevision: number;
};

/** What a checker of keys works with: what clients saw, what the log says, and where it puts what does not fit. */
export type Case = { readonly history: History; readonly replay: Replay; readonly findings: Findings };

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
    const others = byRequest.get(entry.requestId);
    if (others === undefined) byRequest.set(entry.requestId, [at]);
    else others.push(at);
  }
  return { ...replay, log, disorder: undefined };
}

/** Places in the log of everything that was proposed under these ids. */
export function proposedAs({ byRequest }: Replay, proposals: readonly bigint[]): readonly number[] {
  return [...new Set(proposals)].flatMap((id) => byRequest.get(id) ?? []);
}

/** The entry that made a revision; undefined for revision 1, and for one that never was. */
export function makerOf({ log, makers }: Replay, revision: number): LogEntry | undefined {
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
      yield { key, kv, before: model.valueAt(key, revision - 1), revision, entry: makerOf(replay, revision)! };
    }
  }
}

/** Where a reader stands for whom a revision is current; undefined where the log has not made it. */
export function reignPlace(replay: Replay, revision: number): Place | undefined {
  const first = revision === 1 ? 0 : makerOf(replay, revision)?.index;
  const next = makerOf(replay, revision + 1)?.index ?? Number.POSITIVE_INFINITY;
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
