/**
 * What watches should deliver, from the replayed log: the event of each change, when it was committed, and when each
 * compaction happened. Lookups are binary searches, and the events of a range are collected once for all its watches.
 */
import { bytesFromLatin1 } from "@quorate/base";
import {
  type Event,
  EventType,
  FilterType,
  type KeyValue,
  newEvent,
  newKeyValue,
  type WatchCreateRequest,
} from "@quorate/proto";
import type { Moment } from "../../history/history.ts";
import { firstIndex } from "../../model/first-index.ts";
import type { Interval } from "../../model/keyspace.ts";
import { intervalOf, isWithin } from "../../model/model-range.ts";
import { type Compaction, entryOfRevision, type Replay } from "../replay.ts";

/** The event that a change must be delivered as, with the previous value. */
export type ExpectedEvent = Event & {
  /** As a latin1 string. */
  readonly key: string;
  readonly kv: KeyValue;
  readonly revision: number;
  /** When its entry was committed. It must not be delivered earlier. */
  readonly committed: Moment;
};

/** The range of a request. An empty key means the smallest key. */
export function watchedRange({ key, rangeEnd }: WatchCreateRequest): Interval {
  return intervalOf(key.length === 0 ? Uint8Array.of(0) : key, rangeEnd);
}

export function isWanted({ filters }: WatchCreateRequest, { type }: Pick<Event, "type">): boolean {
  return !filters.includes(type === EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE);
}

export class WatchHistory {
  /** In revision order. */
  readonly events: readonly ExpectedEvent[];
  readonly #compactions: readonly Compaction[];
  /** By key: the indexes of its events in `events`. */
  readonly #indexesOf = new Map<string, number[]>();
  readonly #matching = new Map<string, readonly number[]>();

  constructor(replay: Replay) {
    this.events = replay.makers.flatMap((_, revision) => eventsOf(replay, revision));
    this.#compactions = replay.compactions;
    this.events.forEach(({ key }, index) => {
      this.#indexesOf.getOrInsert(key, []).push(index);
    });
  }

  /** The index of a key's first event in a revision, if any. */
  indexOf(key: string, revision: number): number | undefined {
    return this.#indexesOf.get(key)?.find((index) => this.events[index]!.revision === revision);
  }

  /** The sorted indexes of all events that match a request's range and filters, whatever its start revision. */
  matching(request: WatchCreateRequest): readonly number[] {
    const range = watchedRange(request);
    const name = JSON.stringify([range.from, range.to, [...request.filters].sort()]);
    let indexes = this.#matching.get(name);
    if (indexes === undefined) {
      const watched = [...this.#indexesOf].filter(([key]) => isWithin(range, key)).flatMap(([, own]) => own);
      indexes = watched.filter((index) => isWanted(request, this.events[index]!)).sort((a, b) => a - b);
      this.#matching.set(name, indexes);
    }
    return indexes;
  }

  /** How many of these sorted events are before `revision`. */
  countBelow(indexes: readonly number[], revision: number): number {
    return firstIndex(indexes.length, (i) => this.events[indexes[i]!]!.revision >= revision);
  }

  /** The newest revision that was committed before a moment. */
  committedRevision({ order }: Moment): number {
    const { events } = this;
    return events[firstIndex(events.length, (i) => events[i]!.committed.order >= order) - 1]?.revision ?? 1;
  }

  /** The revision of the last compaction committed before a moment, or 0. */
  compactedBefore({ order }: Moment): number {
    return this.#lastCompaction(({ entry }) => entry.committed.order < order);
  }

  /** The last compaction that a member at this store revision has certainly applied, or 0. */
  compactedAt(revision: number): number {
    return this.#lastCompaction(({ storeRevision }) => storeRevision < revision);
  }

  /** Whether there was a compaction to exactly this revision before a moment. */
  wasCompactedTo(revision: number, { order }: Moment): boolean {
    return this.#compactions.some((one) => one.revision === revision && one.entry.committed.order < order);
  }

  #lastCompaction(isPast: (compaction: Compaction) => boolean): number {
    const all = this.#compactions;
    return all[firstIndex(all.length, (i) => !isPast(all[i]!)) - 1]?.revision ?? 0;
  }
}

function eventsOf(replay: Replay, revision: number): ExpectedEvent[] {
  const committed = entryOfRevision(replay, revision)?.committed;
  if (committed === undefined) return [];
  return replay.model.changesOf(revision).map(({ key, kv }) => {
    // A creation has no previous value, even if its own transaction deleted the key first (etcd: IsCreateEvent).
    const prevKv = kv?.createRevision === revision ? undefined : replay.model.valueAt(key, revision - 1);
    const event = newEvent({ type: kv === undefined ? EventType.DELETE : EventType.PUT, prevKv });
    // A delete event has only the key and the revision.
    return {
      ...event,
      key,
      kv: kv ?? newKeyValue({ key: bytesFromLatin1(key), modRevision: revision }),
      revision,
      committed,
    };
  });
}
