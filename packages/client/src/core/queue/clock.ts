/**
 * Delayed jobs need a clock that all clients share. The clients' own clocks differ, and etcd has no call for the time.
 * So we grant a lease of 90 days, never renew it, and read its age in whole seconds.
 *
 * An election or a restore resets that age, so clients save the time regularly. The first client that sees a new term
 * or history ID restarts the clock from the saved time, with a new lease. This sets the clock back. A client that had
 * already read a much later time compensates by making the delayed jobs due earlier (`lag.ts`).
 *
 * Invariant: this clock may run slow but never fast, so no job starts early.
 */
import { type Compare, type KeyValue, KVService, LeaseService, type RequestOp } from "@quorate/proto";
import { type Batch, Batches } from "../batches.ts";
import { underlying } from "../errors.ts";
import { createdAt, deleteOp, firstKey, modifiedAt, putOp, rangeOp, together } from "../requests.ts";
import { IDEMPOTENT, persist, type Rpc, readForWrite, refreshHistory } from "../rpc.ts";
import { grantLease, randomId, revokeLease } from "../session.ts";
import { attempt, ignore, operationOf, perform, type Task } from "../task.ts";
import { advanceTimers, type Lag } from "./lag.ts";
import { type Delay, decodeRecord, encodeRecord, type Layout, noteIn, wholeOrZero } from "./layout.ts";

/** The value of the queue's key `clock`. The IDs are hexadecimal, and "0" means unknown. */
type Saved = {
  readonly lease: string;
  readonly history: string;
  readonly term: number;
  /** The clock's time, in seconds, when the lease was granted. The current time is this plus the lease's age. */
  readonly start: number;
  /** The clock's time when a client last saved it. After an election, the clock restarts from this time. */
  readonly time: number;
  /** The ID of the clock's previous lease. `revision` is a revision at which that lease was still in use. */
  readonly previous: string;
  readonly revision: number;
};

/** The result of reading the key `clock`, with the cluster's term and revision at that moment. */
type Stored = {
  readonly row: KeyValue | undefined;
  readonly saved: Saved;
  readonly term: number;
  readonly revision: number;
  readonly doubts: number;
};

/** The queue's time is between `now` and `now + 1` seconds. `now` is undefined if the clock is stopped or missing. */
export type Reading = Stored & { readonly now: number | undefined };

/**
 * A reading of the queue's clock, in seconds. A write that stores a due time must include the comparison `exists`,
 * which fails if the clock was deleted meanwhile. A new clock would count from a different start.
 */
export type Time = { readonly now: number; readonly exists: Compare };

/** The TTL of the clock's lease. The clock keeps running for this long even if no client reads it. */
export const CLOCK_LEASE_SECONDS: number = 90 * 86_400;
const SAVE_SECONDS = 10;
const MAX_KNOWN_LEASES = 64;
/**
 * If a restart sets the clock back by at least this much, the due times of delayed jobs are corrected. A smaller loss,
 * as after an election, is not worth a write for each job.
 */
const MIN_LAG_SECONDS = 25;

const sharedReadings = new WeakMap<Rpc, Batches<undefined, Time>>();

export class QueueClock {
  readonly #rpc: Rpc;
  readonly #layout: Layout;
  /**
   * The latest time that this client has read, and the IDs of the leases that the clock had used until then. If a
   * restore sets the clock back to one of these leases, this client knows that the time is at least `time`.
   */
  #known: { readonly time: number; readonly leases: readonly string[] } = { time: 0, leases: [] };
  #lag: Lag | undefined;

  constructor(rpc: Rpc, layout: Layout) {
    this.#rpc = rpc;
    this.#layout = layout;
  }

  /** Reads the time without writing. */
  *read(): Task<Reading> {
    for (let before = yield* this.#stored(); ;) {
      const { lease, start, time } = before.saved;
      if (lease === "0") return { ...before, now: undefined };
      const request = { ID: BigInt(`0x${lease}`), keys: false };
      const { TTL, grantedTTL } = yield* perform(this.#rpc.call(LeaseService.leaseTimeToLive, request));
      yield* refreshHistory(this.#rpc);
      // Read the key again, to check that no election or restore had reset the TTL that was just returned.
      const after = yield* this.#stored();
      if (after.saved.lease === lease && after.doubts === before.doubts) {
        // The time is the start plus the lease's age. Subtract 1, because the member rounds the remaining TTL down.
        const now = start + Math.max(0, grantedTTL - TTL - 1);
        const isRunning = TTL > 0 && now >= time && this.#hasSameLeader(after);
        if (isRunning) this.#remember(after.saved, now);
        return { ...after, now: isRunning ? now : undefined };
      }
      before = after;
    }
  }

  /**
   * Reads the time, and first starts the clock if necessary. Concurrent calls of one client are batched, so that they
   * do not all try to start the clock. Each call gets a reading that began after the call was made.
   */
  time(timeoutMs: number = Number.POSITIVE_INFINITY): Task<Time> {
    const readings = sharedReadings.get(this.#rpc) ?? new Batches(this.#rpc.host);
    sharedReadings.set(this.#rpc, readings);
    const call = { input: undefined, timeoutMs };
    return perform(readings.submit(this.#layout.prefix, call, () => (batch) => this.#readFor(batch)));
  }

  *#readFor(batch: Batch<undefined, Time>): Task<void> {
    while (batch.calls().length > 0) {
      const reading = yield* this.read();
      const { now, row } = reading;
      if (needsWrite(reading)) yield* this.maintain(reading);
      if (now === undefined) continue;
      const value = { now, exists: createdAt(this.#layout.clock, row!.createRevision) };
      for (const { end } of batch.calls()) end({ value });
    }
  }

  /**
   * Saves the time if the clock is running, and otherwise starts it. Does nothing if another client has written first.
   */
  *maintain(reading: Reading): Task<void> {
    if (reading.now === undefined) yield* this.#start(reading);
    else yield* this.#replace(reading, this.#put({ ...reading.saved, time: reading.now }));
  }

  /**
   * Returns true if this client has noticed that a restart set the clock far back, and has yet to correct the due
   * times.
   */
  lags({ saved }: Reading): boolean {
    return this.#lag?.lease === saved.lease;
  }

  /** Makes the next page of delayed jobs due earlier, to compensate for the time by which the clock was set back. */
  *correctLag(reading: Reading): Task<void> {
    const [lag, { now, doubts }] = [this.#lag, reading];
    if (now === undefined || lag?.lease !== reading.saved.lease) return;
    const rest = yield* advanceTimers(this.#rpc, this.#layout, lag, now, doubts);
    if (this.#lag === lag) this.#lag = rest;
  }

  /** Deletes the clock and its lease, unless a job is still delayed. Returns whether the clock is gone. */
  *remove(): Task<boolean> {
    const stored = yield* this.#stored();
    const { lease } = stored.saved;
    const timers = this.#layout.timersFrom();
    let isInUse = false;
    try {
      const isUnused = { ...createdAt(timers.key, 0), ...timers };
      isInUse = (yield* this.#replace(stored, deleteOp(this.#layout.clock), isUnused)) === lease;
      return !isInUse;
    } finally {
      if (!isInUse) this.#discard(lease);
    }
  }

  *#start(stored: Stored): Task<void> {
    const { row, saved, term, revision } = stored;
    const previous = saved.lease;
    const known = this.#timeKnownAfter(previous);
    const start = row === undefined ? yield* this.#timeOfFirstTimer() : Math.max(saved.time, known);
    const id = randomId(this.#rpc.host);
    const lease = id.toString(16);
    let isInUse = false;
    this.#discard(previous);
    try {
      yield* grantLease(this.#rpc, CLOCK_LEASE_SECONDS, undefined, id);
      const put = this.#put({ lease, history: this.#history, term, start, time: start, previous, revision });
      isInUse = (yield* this.#replace(stored, put)) === lease;
    } finally {
      if (!isInUse) this.#discard(lease);
    }
  }

  /**
   * Returns the start time for a new clock, which is normally 0. But delayed jobs may already exist if the key `clock`
   * was deleted, or was left out of a copy of the queue. In that case, this finds the job that is due first, and
   * returns the time at which its delay began.
   */
  *#timeOfFirstTimer(): Task<number> {
    const read = together([rangeOp({ ...this.#layout.timersFrom(), limit: 1 })]);
    return noteIn(firstKey(yield* perform(this.#rpc.call(KVService.txn, read, IDEMPOTENT)), 0)).since;
  }

  /** Applies `write` if the key `clock` is unchanged since it was read. Returns the clock's lease ID afterwards. */
  *#replace({ row, doubts }: Stored, write: RequestOp, ...conditions: readonly Compare[]): Task<string | undefined> {
    const key = this.#layout.clock;
    const read = rangeOp({ key });
    const compare = [modifiedAt(key, row?.modRevision ?? 0), ...conditions];
    const txn = { compare, success: [write, read], failure: [read] };
    const result = yield* attempt(this.#rpc.call(KVService.txn, txn, { ...IDEMPOTENT, doubts }));
    if (result.error === undefined) return savedIn(firstKey(result.value, result.value.succeeded ? 1 : 0)).lease;
    if (result.error.reason === "ClusterChanged") return undefined;
    throw underlying(result.error);
  }

  *#stored(): Task<Stored> {
    const rpc = this.#rpc;
    const { kvs, header } = yield* perform(readForWrite(rpc, { key: this.#layout.clock }));
    const { raftTerm: term = 0, revision = 0 } = header ?? {};
    return { row: kvs[0], saved: savedIn(kvs[0]), term, revision, doubts: rpc.history.doubts };
  }

  get #history(): string {
    return this.#rpc.history.current.historyId.toString(16);
  }

  /**
   * Returns true if there was no election or restore since the clock was started. A value of 0 matches anything,
   * because etcd has no history ID and a proxy may omit the term.
   */
  #hasSameLeader({ saved, term }: Stored): boolean {
    const agree = (a: string, b: string): boolean => a === b || a === "0" || b === "0";
    return agree(`${saved.term}`, `${term}`) && agree(saved.history, this.#history);
  }

  #timeKnownAfter(lease: string): number {
    return this.#known.leases.includes(lease) ? this.#known.time : 0;
  }

  #remember({ lease, previous, revision }: Saved, time: number): void {
    // Compute how far a restart has set the clock back. Subtract 1 s, because `time` is rounded down. Ignore the result
    // if this client has seen the lease before. In that case there was no new restart, and responses have only arrived
    // out of order.
    const seconds = this.#timeKnownAfter(previous) - time - 1;
    if (seconds >= MIN_LAG_SECONDS && !this.#known.leases.includes(lease))
      this.#lag = { lease, revision, seconds, next: "" };
    const earlier = time < this.#known.time ? [] : this.#known.leases.filter((other) => other !== lease);
    this.#known = { time, leases: [lease, ...earlier].slice(0, MAX_KNOWN_LEASES) };
  }

  #put(saved: Saved): RequestOp {
    return putOp({ key: this.#layout.clock, value: encodeRecord(saved) });
  }

  /**
   * Revokes a lease of the clock in the background. This is safe even if the lease is in use: the clock then stops
   * until a client restarts it.
   */
  #discard(lease: string): void {
    const rpc = this.#rpc;
    if (lease !== "0") operationOf(persist(rpc.host, () => revokeLease(rpc, BigInt(`0x${lease}`))))(ignore);
  }
}

export function needsWrite({ now, saved }: Reading): boolean {
  return now === undefined || now - saved.time >= SAVE_SECONDS;
}

/** Returns the start and end of a delay. One second is added, because the current second may be nearly over. */
export function delayFrom({ now }: Time, ms: number): Delay {
  return { since: now, due: now + 1 + Math.ceil(ms / 1_000) };
}

function savedIn(row: KeyValue | undefined): Saved {
  const { lease, history, term, start, time, previous, revision } = decodeRecord(row);
  const idOf = (id: unknown): string => (typeof id === "string" && /^[\da-f]{1,16}$/.test(id) ? id : "0");
  return {
    lease: idOf(lease),
    history: idOf(history),
    term: wholeOrZero(term),
    start: wholeOrZero(start),
    time: wholeOrZero(time),
    previous: idOf(previous),
    revision: wholeOrZero(revision),
  };
}
