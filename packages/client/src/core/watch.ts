/**
 * One watch, resumed on another member whenever its stream ends, without a gap or a duplicate. Each watch has its own
 * stream: a slow consumer then stalls only itself, and a new token or member needs no bookkeeping of watch ids. The
 * stream requires a leader, so a member that is cut off from the cluster ends it.
 *
 * It never continues in another history: it compares the IDs, and where those are absent, were copied with the data
 * or were drawn by an upgrade, it notices a revision or a term that went back.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import {
  type Event,
  KVService,
  newRangeRequest,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { type CallDeps, call } from "./call.ts";
import { ClientError, clusterChanged, isRecoverable } from "./errors.ts";
import { classify, type Failure, statusOfReason } from "./failures.ts";
import type { History } from "./history-tracker.ts";
import { describeIdentity, differ, identityOf } from "./identity.ts";
import type { Status } from "./ports.ts";
import { Retries, type Route } from "./retries.ts";
import { StreamSlot } from "./stream.ts";
import { StreamSilence } from "./stream-silence.ts";
import { attempt, ignore, type Operation, operationOf, pauseAfter, perform, race, type Task } from "./task.ts";

export type WatchListener = {
  /** The read that the watch continues. If the cluster has another history by now, the watch fails. */
  readonly after?: { readonly history: History; readonly revision: number } | undefined;
  /**
   * The watch is established, for the first time or again. `revision` is the last one before its next event, and
   * `memberRevision` the one that it has to catch up with.
   */
  readonly onConnected?: ((revision: number, memberRevision: number) => void) | undefined;
  /** The stream was lost, and the watch will be resumed. */
  readonly onInterrupted?: ((error: ClientError) => void) | undefined;
  /** All further events up to `revision`. There may be none, if only other keys have changed. */
  readonly onEvents: (events: readonly Event[], revision: number) => void;
  /** The watch cannot continue. */
  readonly onError: (error: ClientError) => void;
  /**
   * For a proxy: the members' responses, before the watch acts on them. Those with events come only when their last
   * fragment has arrived, and without duplicates.
   */
  readonly onResponse?: ((response: WatchResponse) => void) | undefined;
  /** How often an idle watch asks how far the store has advanced. */
  readonly progressIntervalMs?: number | undefined;
};

export type StreamControl = { pause(): void; resume(): void; close(): void };

export type WatchControl = StreamControl & {
  /** Asks the member for a progress response. It may send none. */
  requestProgress(): void;
};

/** An idle watch keeps its revision recent, so that a compaction does not prevent its resumption. */
const PROGRESS_INTERVAL_MS = 10_000;
const PROGRESS_REQUEST: WatchRequest = { requestUnion: { kind: "progressRequest", value: {} } };
const ENDED: Status = { code: StatusCode.Unavailable, message: "the member ended the watch" };
/**
 * A member that has just started and has no leader answers probes, but holds a new stream for a long time. The limit
 * doubles each time that it is reached, in case the members are only slow.
 */
const FIRST_CREATE_LIMIT_MS = 5_000;
const NOT_CREATED: Status = { code: StatusCode.Unavailable, message: "the member did not create the watch in time" };
const BEHIND: Status = { code: StatusCode.Unavailable, message: "the member is behind the watch" };
const MOVED: Status = { code: StatusCode.Unavailable, message: "moved" };
/** A replica is usually a little behind the voters, so a watch avoids it only after this many attempts. */
const REPLICA_ATTEMPTS = 3;
/**
 * On a thin link, large responses delay all others on their connection, so that the member seems slow. A move would
 * only discard the data in flight. So a watch stays for some time after a response of this size.
 */
const HEAVY = { bytes: 32 * 1024, ms: 10_000 };
const LOWEST_KEY = new Uint8Array(1);
const NEEDS = { isLocal: false, isRead: true, isAnonymous: false, timeoutMs: Number.POSITIVE_INFINITY } as const;

export class ResumingWatch implements WatchControl {
  readonly #deps: CallDeps;
  readonly #request: WatchCreateRequest;
  readonly #listener: WatchListener;
  readonly #retries: Retries;
  readonly #slot = new StreamSlot<WatchRequest>();
  readonly #silence: StreamSilence;
  #heavyUntilMs = Number.NEGATIVE_INFINITY;
  /** Where the next stream starts; 0 for "now". */
  #nextRevision: number;
  /** The revision of the latest progress response, if no event has followed it. */
  #progress = 0;
  #fragments: WatchResponse[] = [];
  #history: History | undefined;
  /** The highest revision that this history is known to have had. A start revision may be in the future. */
  #seenRevision: number;
  /** A term that a quorum of this history has reached. */
  #seenTerm = 0;
  #createLimitMs = FIRST_CREATE_LIMIT_MS;
  #cancelCreateLimit: Cancel = ignore;
  /** etcd may send a progress response before the current stream has created the watch. That one is ignored. */
  #isCreated = false;
  #isIdle = false;
  #fatal: ClientError | undefined;
  #releaseWrites: Cancel = ignore;
  #cancelProgress: Cancel = ignore;
  #cancel: Cancel = ignore;

  constructor(deps: CallDeps, request: WatchCreateRequest, listener: WatchListener) {
    this.#deps = deps;
    this.#request = request;
    this.#listener = listener;
    this.#retries = new Retries(deps, NEEDS);
    this.#silence = new StreamSilence(deps.host, this.#slot);
    this.#nextRevision = request.startRevision;
    this.#history = listener.after?.history;
    this.#seenRevision = listener.after?.revision ?? 0;
  }

  start(): void {
    if (this.#nextRevision === 0) this.#releaseWrites = this.#deps.barrier.add();
    this.#askForProgress();
    this.#cancel = operationOf(this.#run())(({ error }) => {
      this.close();
      if (error !== undefined) this.#listener.onError(error);
    });
  }

  pause(): void {
    this.#slot.pause();
  }

  resume(): void {
    this.#slot.resume();
  }

  requestProgress(): void {
    if (!this.#slot.isPaused) this.#slot.write(PROGRESS_REQUEST);
  }

  close(): void {
    this.#cancel();
    this.#cancelProgress();
    this.#releaseWrites();
  }

  *#run(): Task<never> {
    for (let timesBehind = 0; ; ) {
      const route = yield* this.#route();
      const status = yield* perform(race(this.#createLimit(), this.#silence.exceeded, this.#stream(route)));
      if (this.#fatal !== undefined) throw this.#fatal;
      timesBehind = status === BEHIND ? timesBehind + 1 : 0;
      if (status === MOVED) continue;
      if (status === BEHIND) yield* this.#checkRevision();
      if (status === BEHIND && route.endpoint.isReplica && timesBehind < REPLICA_ATTEMPTS) continue;
      if (status === NOT_CREATED) this.#deps.login.doubt();
      const failure = failureOf(status);
      const error = this.#retries.errorOf(failure, status.message || ENDED.message);
      if (!this.#retries.learn(route, failure) && !isRecoverable(error)) throw error;
      if (error.code !== "Unauthenticated" && status !== BEHIND) this.#listener.onInterrupted?.(error);
      yield* this.#retries.backOff(error);
    }
  }

  *#route(): Task<Route> {
    for (let failures = 0; ; failures++) {
      try {
        return yield* this.#retries.route();
      } catch (error) {
        if (!(error instanceof ClientError && isRecoverable(error))) throw error;
        this.#listener.onInterrupted?.(error);
        yield* perform(pauseAfter(this.#deps.host, error, failures));
      }
    }
  }

  #stream(route: Route): Operation<Status> {
    this.#fragments = [];
    this.#progress = 0;
    this.#isCreated = false;
    const knownId = (this.#history ?? this.#deps.pool.history.current).historyId || this.#request.history?.knownId;
    const wantsHeartbeats = route.connection.channel.hasSocketPerCall === true;
    const own = { progressNotify: true, fragment: true, wantsHeartbeats, history: { knownId: knownId ?? 0n } };
    const value = { ...this.#request, startRevision: this.#nextRevision, ...own };
    return this.#slot.open(route, {
      method: WatchService.watch,
      request: { requestUnion: { kind: "createRequest", value } },
      onMessage: (response) => this.#receive(response) ?? this.#leaveForBetter(route, response),
      isMovable: true,
    });
  }

  /** Only right after events: the revision of an idle watch may have been compacted, and then it could not resume. */
  #leaveForBetter({ endpoint }: Route, { events, fragment }: WatchResponse): Status | undefined {
    const { host, pool } = this.#deps;
    const nowMs = host.now();
    if (bytesIn(events) >= HEAVY.bytes) this.#heavyUntilMs = nowMs + HEAVY.ms;
    return events.length > 0 && !fragment && pool.hasBetterThan(endpoint, nowMs < this.#heavyUntilMs)
      ? MOVED
      : undefined;
  }

  /** Tells a member that lags from a cluster that went back. Whoever may watch a key may read it. */
  *#checkRevision(): Task<void> {
    const key = this.#request.key.length > 0 ? this.#request.key : LOWEST_KEY;
    const read = call(this.#deps, KVService.range, newRangeRequest({ key, countOnly: true }), {});
    const result = yield* attempt(operationOf(read));
    const header = result.error === undefined ? result.value.header : undefined;
    const regression = header && this.#regressionIn(header);
    if (regression !== undefined) throw clusterChanged(regression);
  }

  /** A restore begins again in term 1. A proxy may leave the term out. */
  #regressionIn({ revision, raftTerm }: Pick<ResponseHeader, "revision" | "raftTerm">): string | undefined {
    if (revision < this.#seenRevision) return `its revision went back from ${this.#seenRevision} to ${revision}`;
    return raftTerm > 0 && raftTerm < this.#seenTerm ? `its term went back to ${raftTerm}` : undefined;
  }

  /** Ends the attempt unless the watch is created first. A paused stream may not have delivered the response yet. */
  #createLimit(): Operation<Status> {
    return (done) => {
      const wait = (): void => {
        this.#cancelCreateLimit = this.#deps.host.after(this.#createLimitMs, () => {
          if (this.#slot.isPaused) return wait();
          this.#createLimitMs *= 2;
          done({ value: NOT_CREATED });
        });
      };
      wait();
      return () => this.#cancelCreateLimit();
    };
  }

  #receive(response: WatchResponse): Status | undefined {
    const { header, compactRevision, cancelReason, heartbeatMs } = response;
    if (heartbeatMs > 0) {
      if (!response.created) return void this.#silence.onHeartbeat();
      this.#silence.expect(heartbeatMs);
    }
    const objection = response.created ? this.#checkCreated(response) : undefined;
    if (objection !== undefined) return objection;
    if (response.events.length === 0) this.#listener.onResponse?.(response);
    if (compactRevision > 0) {
      const message = `revision ${this.#nextRevision} has been compacted; the oldest one is ${compactRevision}`;
      return this.#fail(new ClientError("Compacted", message, { compactRevision }));
    }
    if (response.canceled) return cancelReason === "" ? ENDED : statusOfReason(cancelReason);
    if (response.created) this.#created(header?.revision ?? 0);
    else if (response.events.length > 0) this.#receiveEvents(response);
    else if (this.#isCreated) this.#receiveProgress(header?.revision ?? 0);
    return undefined;
  }

  /** A refusal that says nothing about the watch, only about one member, is kept from the listener. */
  #checkCreated(created: WatchResponse): Status | undefined {
    if (!created.canceled) return this.#checkHistory(created);
    const status = statusOfReason(created.cancelReason);
    return failureOf(status).remedy === "otherMember" ? status : undefined;
  }

  #checkHistory(created: WatchResponse): Status | undefined {
    const identity = identityOf(created);
    // etcd's gRPC proxy makes up some responses: they have no ID, and the revision is the one that was asked for.
    if (identity.clusterId === 0n) return undefined;
    const history = this.#deps.pool.history.learn(identity);
    const before = this.#history ?? history;
    if (differ(before, history))
      return this.#fail(clusterChanged(`${describeIdentity(before)} is now ${describeIdentity(history)}`));
    this.#history = history;
    const { revision = 0, raftTerm = 0 } = created.header ?? {};
    if (this.#regressionIn({ revision, raftTerm }) !== undefined) return BEHIND;
    this.#seenRevision = revision;
    // The member had a leader when the stream began, but may just have started an election that it cannot win.
    this.#seenTerm = Math.max(this.#seenTerm, raftTerm - 1);
    return undefined;
  }

  #created(revision: number): void {
    this.#isCreated = true;
    if (this.#nextRevision === 0) this.#nextRevision = revision + 1;
    this.#cancelCreateLimit();
    this.#createLimitMs = FIRST_CREATE_LIMIT_MS;
    this.#retries.reset();
    this.#releaseWrites();
    this.#listener.onConnected?.(this.#nextRevision - 1, revision);
  }

  /** A revision may span fragments, and is delivered whole or not at all. */
  #receiveEvents(response: WatchResponse): void {
    this.#isIdle = false;
    this.#progress = 0;
    this.#fragments.push(response);
    if (response.fragment) return;
    const next = this.#nextRevision;
    const isNew = ({ kv }: Event): boolean => (kv?.modRevision ?? 0) >= next;
    const parts = this.#fragments.map((part) => ({ ...part, events: part.events.filter(isNew) }));
    this.#fragments = [];
    for (const part of parts) if (part.events.length > 0) this.#listener.onResponse?.(part);
    const all = parts.flatMap(({ events }) => events);
    const revision = all.at(-1)?.kv?.modRevision;
    if (revision !== undefined) this.#advance(all, revision);
  }

  /**
   * etcd before 3.5.13 may send a progress response ahead of events, so one counts only if the next follows directly.
   */
  #receiveProgress(revision: number): void {
    const confirmed = this.#progress;
    this.#progress = revision;
    if (confirmed >= this.#nextRevision) this.#advance([], confirmed);
  }

  #advance(events: readonly Event[], revision: number): void {
    this.#seenRevision = Math.max(this.#seenRevision, revision);
    this.#nextRevision = revision + 1;
    this.#listener.onEvents(events, revision);
  }

  #askForProgress(): void {
    this.#cancelProgress = this.#deps.host.after(this.#listener.progressIntervalMs ?? PROGRESS_INTERVAL_MS, () => {
      if (this.#isIdle) this.requestProgress();
      this.#isIdle = true;
      this.#askForProgress();
    });
  }

  #fail(error: ClientError): Status {
    this.#fatal = error;
    return ENDED;
  }
}

function bytesIn(events: readonly Event[]): number {
  let bytes = 0;
  for (const { kv, prevKv } of events)
    bytes += (kv?.key.length ?? 0) + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
  return bytes;
}

function failureOf(status: Status): Failure {
  const failure = classify(WatchService.watch.path, status);
  // Older versions of etcd report an expired token as a missing permission.
  if (failure.code === "PermissionDenied") return { ...failure, remedy: "firstToken" };
  // Whatever else ends a stream, even a clean end, says nothing about the watch.
  return failure.code === "Internal" ? classify(WatchService.watch.path, ENDED) : failure;
}
