/**
 * When entries were committed, where members cannot be asked: as late as everything allows that clients were told. An answer that speaks of a
 * revision, an event, the news of a compaction or of a lease's end each came behind the entry that made it, and so behind all before that one.
 *
 * `order` is that moment. Leases are judged by milliseconds, and not too hard: `proposed.ms` is that moment too, `committed.ms` the earliest
 * possible one.
 */
import { latin1FromBytes } from "@quorate/base";
import { askedRevisions, headerRevision, isRefused } from "../check/reads.ts";
import { compactorOf, proposedAs, type Replay } from "../check/replay.ts";
import type { History, LogEntry, Moment, Operation, WatchRecord } from "../history/history.ts";

/** Between two moments of clients. */
const JUST_BEFORE = 0.5;

/** The log with these moments. @param end behind everything that clients saw. */
export function withMoments(history: History, replay: Replay, end: Moment): LogEntry[] {
  const told = new Told(history, replay);
  for (const operation of history.operations) told.byAnswer(operation);
  for (const watch of history.watches) told.byWatch(watch);
  const called = callTimes(history, replay);
  const entries: LogEntry[] = [];
  let latest = end;
  for (let place = replay.log.length - 1; place >= 0; place--) {
    const known = told.moments[place];
    if (known !== undefined && known.order < latest.order) latest = known;
    const order = latest.order - JUST_BEFORE;
    const proposed = { ms: latest.ms, order };
    entries.push({ ...replay.log[place]!, proposed, committed: { ms: Math.min(called[place]!, latest.ms), order } });
  }
  return entries.reverse();
}

/** By place: the last call of an operation that is in the log up to there, in milliseconds. */
function callTimes({ operations }: History, replay: Replay): number[] {
  const times = replay.log.map(() => 0);
  for (const { proposals, called } of operations)
    for (const place of proposedAs(replay, proposals)) times[place] = called.ms;
  let last = 0;
  return times.map((ms) => {
    last = Math.max(last, ms);
    return last;
  });
}

class Told {
  /** By place in the log: the first moment at which somebody was told of the entry. */
  readonly moments: (Moment | undefined)[] = [];
  readonly #replay: Replay;
  readonly #places: ReadonlyMap<LogEntry, number>;
  /** Places of the first revocation of each lease. */
  readonly #revoked = new Map<bigint, number>();
  /** Request ids of revocations that clients asked for, and when they did. */
  readonly #asked: ReadonlyMap<bigint, Moment>;

  constructor({ operations }: History, replay: Replay) {
    this.#replay = replay;
    const revokes = operations.filter(({ call }) => call.kind === "leaseRevoke");
    this.#asked = new Map(revokes.flatMap(({ proposals, called }) => proposals.map((id) => [id, called] as const)));
    this.#places = new Map(replay.log.map((entry, place) => [entry, place]));
    replay.log.forEach(({ body }, place) => {
      if (body?.kind !== "leaseRevoke" || replay.results[place]!.answer.kind === "refused") return;
      if (!this.#revoked.has(body.value.ID)) this.#revoked.set(body.value.ID, place);
    });
  }

  byAnswer(operation: Operation): void {
    const { answer, returned, proposals } = operation;
    if (returned === undefined || answer === undefined || answer.kind === "unknown") return;
    for (const place of proposedAs(this.#replay, proposals)) this.#tell(place, returned);
    this.#revision(headerRevision(answer), returned);
    if (isRefused(operation, "compacted")) {
      // Of the revisions in a transaction one is gone, and so the oldest is.
      const asked = askedRevisions(operation);
      if (asked.length > 0) this.#compacted(Math.min(...asked), returned);
    }
    this.#tell(this.#endOfLease(operation), returned);
  }

  /** The place of the revocation that an answer tells of, because it does not find the lease. */
  #endOfLease({ call, answer, returned }: Operation): number | undefined {
    if (call.kind === "leaseTimeToLive" && answer?.kind === "leaseTimeToLive" && answer.response.TTL < 0)
      return this.#revoked.get(call.request.ID);
    if (call.kind !== "leaseKeepAlive" || answer?.kind !== "leaseKeepAlive" || answer.response.TTL > 0)
      return undefined;
    // One that has run out is not renewed, though it may not have been revoked yet.
    const place = this.#revoked.get(call.request.ID);
    const asked = place === undefined ? undefined : this.#asked.get(this.#replay.log[place]!.requestId);
    return asked !== undefined && asked.order < (returned?.order ?? 0) ? place : undefined;
  }

  byWatch({ deliveries, request }: WatchRecord): void {
    for (const delivery of deliveries) {
      const { at } = delivery;
      if (delivery.kind === "lost") continue;
      // It is cancelled with the revision that is the first to be left.
      if (delivery.kind === "canceled") this.#compacted(delivery.compactRevision - 1, at);
      else this.#revision(delivery.revision, at);
      if (delivery.kind !== "events" || !request.prevKv) continue;
      for (const { kv, prevKv } of delivery.events) {
        if (kv === undefined || prevKv !== undefined || kv.createRevision === kv.modRevision) continue;
        // What was there before is missing only from a creation, and where it was compacted.
        const before = kv.modRevision - 1;
        if (this.#replay.model.valueAt(latin1FromBytes(kv.key), before) !== undefined) this.#compacted(before, at);
      }
    }
  }

  #revision(revision: number | undefined, at: Moment): void {
    this.#tell(this.#replay.makers[revision ?? 0], at);
  }

  #compacted(revision: number, at: Moment): void {
    const entry = revision < 0 ? undefined : compactorOf(this.#replay, revision);
    if (entry !== undefined) this.#tell(this.#places.get(entry), at);
  }

  #tell(place: number | undefined, at: Moment): void {
    if (place === undefined || place < 0) return;
    const before = this.moments[place];
    if (before === undefined || at.order < before.order) this.moments[place] = at;
  }
}
