/**
 * Infers when the entries of a real cluster were committed: as late as the clients' observations allow. A response or
 * event that shows a revision, a compaction or the end of a lease came after the entry that caused it, and so after all
 * earlier entries.
 *
 * `order` is that latest moment. Leases are checked in milliseconds, leniently: `proposed.ms` is that moment too, and
 * `committed.ms` is the earliest possible one.
 */
import { latin1FromBytes } from "@quorate/base";
import { askedRevisions, headerRevision, isRefused } from "../check/reads.ts";
import { compactorOf, proposedAs, type Replay } from "../check/replay.ts";
import type { History, LogEntry, Moment, Operation, WatchRecord } from "../history/history.ts";

/** Half a step of `order`, so between two client events. */
const JUST_BEFORE = 0.5;

/** Returns the log with the inferred moments. `end` is after all client events. */
export function withMoments(history: History, replay: Replay, end: Moment): LogEntry[] {
  const observed = new Observations(history, replay);
  for (const operation of history.operations) observed.addResponse(operation);
  for (const watch of history.watches) observed.addWatch(watch);
  const called = callTimes(history, replay);
  const entries: LogEntry[] = [];
  let latest = end;
  for (let position = replay.log.length - 1; position >= 0; position--) {
    const known = observed.moments[position];
    if (known !== undefined && known.order < latest.order) latest = known;
    const order = latest.order - JUST_BEFORE;
    const proposed = { ms: latest.ms, order };
    entries.push({
      ...replay.log[position]!,
      proposed,
      committed: { ms: Math.min(called[position]!, latest.ms), order },
    });
  }
  return entries.reverse();
}

/** For each log position, the latest call time of the operations up to it, in milliseconds. */
function callTimes({ operations }: History, replay: Replay): number[] {
  const times = replay.log.map(() => 0);
  for (const { proposals, called } of operations)
    for (const position of proposedAs(replay, proposals)) times[position] = called.ms;
  let last = 0;
  return times.map((ms) => {
    last = Math.max(last, ms);
    return last;
  });
}

class Observations {
  /** For each log position, the first moment at which a client observed the entry. */
  readonly moments: (Moment | undefined)[] = [];
  readonly #replay: Replay;
  readonly #positions: ReadonlyMap<LogEntry, number>;
  /** The log position of the first revocation of each lease. */
  readonly #revoked = new Map<bigint, number>();
  /** The call times of the revocations that clients requested, by request id. */
  readonly #revokeCalls: ReadonlyMap<bigint, Moment>;

  constructor({ operations }: History, replay: Replay) {
    this.#replay = replay;
    const revokes = operations.filter(({ call }) => call.kind === "leaseRevoke");
    this.#revokeCalls = new Map(
      revokes.flatMap(({ proposals, called }) => proposals.map((id) => [id, called] as const)),
    );
    this.#positions = new Map(replay.log.map((entry, position) => [entry, position]));
    replay.log.forEach(({ body }, position) => {
      if (body?.kind !== "leaseRevoke" || replay.results[position]!.answer.kind === "refused") return;
      if (!this.#revoked.has(body.value.ID)) this.#revoked.set(body.value.ID, position);
    });
  }

  addResponse(operation: Operation): void {
    const { answer, returned, proposals } = operation;
    if (returned === undefined || answer === undefined || answer.kind === "unknown") return;
    for (const position of proposedAs(this.#replay, proposals)) this.#observe(position, returned);
    this.#revision(headerRevision(answer), returned);
    if (isRefused(operation, "compacted")) {
      // One of the transaction's revisions was compacted, so its oldest was.
      const asked = askedRevisions(operation);
      if (asked.length > 0) this.#compacted(Math.min(...asked), returned);
    }
    this.#observe(this.#endOfLease(operation), returned);
  }

  /** The position of the revocation that a "lease not found" response implies. */
  #endOfLease({ call, answer, returned }: Operation): number | undefined {
    if (call.kind === "leaseTimeToLive" && answer?.kind === "leaseTimeToLive" && answer.response.TTL < 0)
      return this.#revoked.get(call.request.ID);
    if (call.kind !== "leaseKeepAlive" || answer?.kind !== "leaseKeepAlive" || answer.response.TTL > 0)
      return undefined;
    // An expired lease is not renewed, though it may not have been revoked yet.
    const position = this.#revoked.get(call.request.ID);
    const asked = position === undefined ? undefined : this.#revokeCalls.get(this.#replay.log[position]!.requestId);
    return asked !== undefined && asked.order < (returned?.order ?? 0) ? position : undefined;
  }

  addWatch({ deliveries, request }: WatchRecord): void {
    for (const delivery of deliveries) {
      const { at } = delivery;
      if (delivery.kind === "lost") continue;
      // `compactRevision` is the oldest revision that remains.
      if (delivery.kind === "canceled") this.#compacted(delivery.compactRevision - 1, at);
      else this.#revision(delivery.revision, at);
      if (delivery.kind !== "events" || !request.prevKv) continue;
      for (const { kv, prevKv } of delivery.events) {
        if (kv === undefined || prevKv !== undefined || kv.createRevision === kv.modRevision) continue;
        // Except for a creation, `prevKv` is missing only if it was compacted.
        const before = kv.modRevision - 1;
        if (this.#replay.model.valueAt(latin1FromBytes(kv.key), before) !== undefined) this.#compacted(before, at);
      }
    }
  }

  #revision(revision: number | undefined, at: Moment): void {
    this.#observe(this.#replay.makers[revision ?? 0], at);
  }

  #compacted(revision: number, at: Moment): void {
    const entry = revision < 0 ? undefined : compactorOf(this.#replay, revision);
    if (entry !== undefined) this.#observe(this.#positions.get(entry), at);
  }

  #observe(position: number | undefined, at: Moment): void {
    if (position === undefined || position < 0) return;
    const before = this.moments[position];
    if (before === undefined || at.order < before.order) this.moments[position] = at;
  }
}
