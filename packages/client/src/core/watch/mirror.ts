/**
 * Keeps a local copy of a range of keys. It lists the range, and then watches it from the revision of that list. If the
 * watch falls behind a compaction, or the cluster is restored, the range is listed again and the differences are
 * reported as events.
 */
import { type Cancel, equalBytes, KeyMap, latin1FromBytes } from "@quorate/base";
import {
  type Event,
  EventType,
  type KeyValue,
  KVService,
  newKeyValue,
  newRangeRequest,
  newWatchCreateRequest,
} from "@quorate/proto";
import type { History } from "../endpoints/history-tracker.ts";
import { ClientError, isRecoverable } from "../errors.ts";
import { copyOf, growingTimeoutMs, listAll, needsNewList } from "../pages.ts";
import type { Interval } from "../requests.ts";
import type { OnStatus, Rpc } from "../rpc.ts";
import {
  attempt,
  backoffMs,
  DONE,
  delay,
  ignore,
  type Operation,
  operationOf,
  pauseAfter,
  perform,
  type Task,
  Waiters,
} from "../task.ts";

/** Receives changes after they were applied to the copy. */
export type OnChanges = (events: readonly Event[], revision: number) => void;

/**
 * The mirror retries after these errors, as it does after an outage, because they can be temporary. For example, the
 * endpoints can belong to two clusters in the middle of a restore, and an operator can correct a password.
 */
const RETRIED: readonly string[] = ["ClusterMismatch", "AuthFailed", "Internal"];
/**
 * After the range has been listed, the watch must be established within this time. Otherwise `isCurrent` becomes false.
 */
const CONNECT_MS = 1_000;
/**
 * While waiting for a revision, the mirror first sends this many rounds of progress requests on its watch. After that
 * it also reads the range, which is more expensive.
 */
const PROGRESS_ROUNDS = 3;

export class Mirror {
  readonly #rpc: Rpc;
  readonly #range: Interval;
  /** The copy of the range, indexed by each key as a latin1 string. */
  #rows = new KeyMap<KeyValue>();
  #revision = 0;
  #history: History | undefined;
  #isCurrent = true;
  /** Set while the watch is established. Each reconnection creates a new object, so `===` detects an interruption. */
  #connection: { readonly requestProgress: () => void } | undefined;
  #onChanges: OnChanges = ignore;
  #onStatus: OnStatus = ignore;
  readonly #advanced = new Waiters();
  /** The number of callers that are waiting in `reach`. */
  #reachCallers = 0;
  #cancelPolling: Cancel = ignore;

  constructor(rpc: Rpc, range: Interval) {
    this.#rpc = rpc;
    this.#range = range;
  }

  /** The copy equals the range at this revision. */
  get revision(): number {
    return this.#revision;
  }

  /** This is false from the moment the watch is interrupted until it has caught up again. */
  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  get size(): number {
    return this.#rows.size;
  }

  get(key: Uint8Array): KeyValue | undefined {
    return this.#rows.get(latin1FromBytes(key));
  }

  /** Returns all rows, sorted by key. */
  rows(): KeyValue[] {
    return [...this.#rows.keys()].sort().map((key) => this.#rows.get(key)!);
  }

  /** Replaces the copy with the current state. Returns the changes. */
  *load(timeoutMs?: number): Task<Event[]> {
    const { rows, revision, history } = yield* listAll(this.#rpc, this.#range, timeoutMs);
    this.#history = history;
    const byKey = new KeyMap<KeyValue>();
    for (const row of rows) byKey.set(latin1FromBytes(row.key), row);
    return this.#replace(byKey, revision);
  }

  /**
   * Keeps the copy up to date. Call `load` first. Errors are retried if reloading or a new login may fix them, and are
   * thrown otherwise.
   */
  *follow(onChanges: OnChanges, onStatus: OnStatus = ignore): Task<never> {
    this.#onChanges = onChanges;
    this.#onStatus = onStatus;
    for (let needsList = false, failures = 0; ;) {
      try {
        if (needsList) yield* this.#reload(failures);
        needsList = false;
        yield* perform(this.#watch(() => (failures = 0)));
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        this.#report(error);
        needsList ||= needsNewList(error) || error.code === "ClusterMismatch";
        if (needsNewList(error)) continue;
        if (!isRecoverable(error) && !RETRIED.includes(error.code)) throw error;
        yield* perform(pauseAfter(this.#rpc.host, error, failures++));
      }
    }
  }

  /** Waits until the copy has all changes up to `revision`. `follow` must be running. */
  *reach(revision: number): Task<void> {
    if (this.#revision >= revision) return;
    if (this.#reachCallers++ === 0) this.#cancelPolling = operationOf(this.#pollProgress())(ignore);
    try {
      while (this.#revision < revision) yield* perform(this.#advanced.next);
    } finally {
      if (--this.#reachCallers === 0) this.#cancelPolling();
    }
  }

  *#reload(failures: number): Task<void> {
    const changes = yield* this.load(growingTimeoutMs(this.#rpc, failures));
    this.#advance(changes, this.#revision);
    this.#report(undefined);
  }

  #watch(onConnected: () => void): Operation<never> {
    const { key, rangeEnd = new Uint8Array(0) } = this.#range;
    return (done) => {
      const late = (): void => this.#report(new ClientError("Timeout", "the watch is not established"));
      /** Cancels the timer that limits the wait for the watch to start or to catch up. */
      let cancelWait = this.#rpc.host.after(CONNECT_MS, () => this.isCurrent && late());
      const disconnect = (): void => {
        cancelWait();
        this.#connection = undefined;
      };
      const watch = this.#rpc.watch(newWatchCreateRequest({ key, rangeEnd, startRevision: this.#revision + 1 }), {
        after: this.#history && { history: this.#history, revision: this.#revision },
        recoversFromCompaction: true,
        onConnected: (_, memberRevision) => {
          cancelWait();
          onConnected();
          this.#connection = { requestProgress: () => watch.requestProgress() };
          if (!this.isCurrent) cancelWait = operationOf(this.reach(memberRevision))(() => this.#report(undefined));
        },
        onInterrupted: (error) => {
          disconnect();
          this.#report(error);
        },
        onEvents: (events, revision) => this.#receive(events, revision),
        onError: (error) => {
          disconnect();
          done({ error });
        },
      });
      return () => {
        disconnect();
        watch.close();
      };
    };
  }

  /**
   * Applies the watch's events that are newer than the local copy. Older events can arrive if `#confirmByRead` has
   * advanced the copy's revision. They can be skipped, because that read showed that the copy was already correct.
   */
  #receive(events: readonly Event[], revision: number): void {
    const reached = this.#revision;
    if (revision <= reached) return;
    const news = events.filter(({ kv }) => (kv?.modRevision ?? 0) > reached);
    this.#advance(
      news.map((event) => this.#apply(event)),
      revision,
    );
  }

  #advance(changes: readonly Event[], revision: number): void {
    this.#revision = revision;
    this.#onChanges(changes, revision);
    this.#advanced.wake(DONE);
  }

  #report(interruption: ClientError | undefined): void {
    if (interruption === undefined && this.#isCurrent) return;
    this.#isCurrent = interruption === undefined;
    this.#onStatus(interruption);
  }

  /** Polls for the current revision, because the watch gets no event if only keys outside the range have changed. */
  *#pollProgress(): Task<never> {
    const { host } = this.#rpc;
    for (let rounds = 0; ; rounds++) {
      const before = this.#revision;
      yield* perform(delay(host, backoffMs(host, rounds)));
      if (this.#revision !== before) continue;
      // Ask twice, because the watch trusts a progress response only after a second response has followed it.
      this.#connection?.requestProgress();
      this.#connection?.requestProgress();
      if (rounds >= PROGRESS_ROUNDS) yield* attempt(operationOf(this.#confirmByRead()));
    }
  }

  /**
   * Advances the revision by reading the range, because some transports cannot send progress requests. The copy is
   * still correct if no key has a newer modification revision and the number of keys is unchanged.
   */
  *#confirmByRead(): Task<void> {
    const rpc = this.#rpc;
    const [connection, revision, doubts] = [this.#connection, this.#revision, rpc.history.doubts];
    if (connection === undefined) return;
    const latest = yield* perform(
      rpc.call(KVService.range, newRangeRequest({ key: this.#range.key, countOnly: true })),
    );
    if ((latest.header?.revision ?? 0) <= revision) return;
    const request = newRangeRequest({ ...this.#range, minModRevision: revision + 1, keysOnly: true, limit: 1 });
    const { kvs, count, header } = yield* perform(rpc.call(KVService.range, request));
    const isSame = connection === this.#connection && revision === this.#revision && doubts === rpc.history.doubts;
    if (isSame && kvs.length === 0 && count === this.size) this.#receive([], header?.revision ?? 0);
  }

  #apply({ type, kv = newKeyValue() }: Event): Event {
    const key = latin1FromBytes(kv.key);
    const event = { type, kv: copyOf(kv), prevKv: this.#rows.get(key) };
    if (type === EventType.DELETE) this.#rows.delete(key);
    else this.#rows.set(key, event.kv);
    return event;
  }

  #replace(rows: KeyMap<KeyValue>, revision: number): Event[] {
    const events: Event[] = [];
    for (const [key, kv] of rows) {
      const prevKv = this.#rows.get(key);
      // Compare the values too, because after a restore the same revision can have a different value.
      if (prevKv?.modRevision !== kv.modRevision || !equalBytes(prevKv.value, kv.value))
        events.push({ type: EventType.PUT, kv, prevKv });
    }
    for (const [key, prevKv] of this.#rows) {
      if (!rows.has(key))
        events.push({ type: EventType.DELETE, kv: newKeyValue({ key: prevKv.key, modRevision: revision }), prevKv });
    }
    this.#rows = rows;
    this.#revision = revision;
    return events;
  }
}
