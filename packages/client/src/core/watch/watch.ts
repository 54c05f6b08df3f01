/**
 * A watch that resumes on another member whenever its stream ends, without losing or repeating an event.
 *
 * Each watch has its own stream. So a slow consumer stalls only its own watch, and no watch IDs need to be tracked when
 * the token or the member changes. The stream requires a leader, so a member that is cut off ends the stream.
 * A stream that is merely silent or slow is kept in `standby.ts` until another one works.
 *
 * `watch-cursor.ts` tracks what has been delivered, and `restore-check.ts` ends the watch after a restore.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import { type Event, type WatchCreateRequest, type WatchResponse, WatchService } from "@quorate/proto";
import type { CallDeps } from "../calls/call.ts";
import { classify, type Failure, NO_ROOM, statusOfReason } from "../calls/failures.ts";
import { Retries, type Route } from "../calls/retries.ts";
import { ClientError, isRecoverable } from "../errors.ts";
import type { Status } from "../ports.ts";
import {
  ignore,
  MAX_REFUSAL_BACKOFF_MS,
  type Operation,
  operationOf,
  pauseAfter,
  perform,
  race,
  type Task,
} from "../task.ts";
import { type EarlierRead, RestoreCheck } from "./restore-check.ts";
import { Standby } from "./standby.ts";
import { StreamSilence } from "./stream-silence.ts";
import { type Advance, WatchCursor } from "./watch-cursor.ts";
import { WatchStream } from "./watch-stream.ts";

export type WatchListener = {
  /** The watch fails if the cluster was restored since this read. */
  readonly after?: EarlierRead | undefined;
  /**
   * Called each time the watch is established or resumed.
   * @param revision the watch will report the events after this revision.
   * @param memberRevision the member's current revision, which the watch has to catch up with.
   */
  readonly onConnected?: ((revision: number, memberRevision: number) => void) | undefined;
  /** The stream was lost, and the watch will be resumed. */
  readonly onInterrupted?: ((error: ClientError) => void) | undefined;
  /** Receives the next events, up to and including `revision`. The list is empty if only other keys have changed. */
  readonly onEvents: (events: readonly Event[], revision: number) => void;
  /** The watch cannot continue. */
  readonly onError: (error: ClientError) => void;
  /**
   * Receives the members' raw responses before the watch processes them, for the proxy. Responses with events are held
   * back until their last fragment has arrived, and duplicate events are removed.
   */
  readonly onResponse?: ((response: WatchResponse) => void) | undefined;
  /** The listener reads again after `Compacted`, which is quicker than waiting for a silent stream to recover. */
  readonly recoversFromCompaction?: boolean | undefined;
  /** How often an idle watch asks how far the store has advanced. */
  readonly progressIntervalMs?: number | undefined;
};

export type StreamControl = { pause(): void; resume(): void; close(): void };

export type WatchControl = StreamControl & {
  /** The bytes that have arrived during a pause, and wait for `resume`. */
  readonly heldBytes: number;
  /** Asks the member for a progress response. The member may ignore the request. */
  requestProgress(): void;
};

/**
 * An idle watch requests progress this often. Otherwise its revision would grow old and be compacted, and the watch
 * could not resume.
 */
const PROGRESS_INTERVAL_MS = 10_000;
const ENDED: Status = { code: StatusCode.Unavailable, message: "the member ended the watch" };
/**
 * The time allowed for creating a watch. A member that has just started and has no leader answers probes, but leaves
 * new streams waiting for a long time. The limit doubles each time that it expires, in case the members are only slow.
 */
const FIRST_CREATE_LIMIT_MS = 5_000;
const NOT_CREATED: Status = { code: StatusCode.Unavailable, message: "the member did not create the watch in time" };
const BEHIND: Status = { code: StatusCode.Unavailable, message: "the member is behind the watch" };
const MOVED: Status = { code: StatusCode.Unavailable, message: "moved" };
/**
 * It is normal for a read replica to lag a little behind the watch. So the watch avoids a replica only after this many
 * attempts in a row have found a lag.
 */
const REPLICA_ATTEMPTS = 3;
/**
 * A watch normally moves away from a slow member. It stays for `HEAVY.ms` after receiving a response of at least
 * `HEAVY.bytes`, because large responses on a slow link make any member seem slow. Moving would only discard the data
 * in flight.
 */
const HEAVY = { bytes: 32 * 1024, ms: 10_000 };
/** A watch that had to return to its old stream does not move to a better member for this long. */
const STAY_MS = 30_000;
/** These errors end a watch even if its old stream still works. */
const FINAL: readonly string[] = ["Closed", "ClusterChanged", "ClusterMismatch"];
const NEEDS = { isLocal: false, isRead: true, isAnonymous: false, timeoutMs: Number.POSITIVE_INFINITY } as const;

export class ResumingWatch implements WatchControl {
  readonly #deps: CallDeps;
  readonly #request: WatchCreateRequest;
  readonly #listener: WatchListener;
  readonly #retries: Retries;
  readonly #standby: Standby;
  readonly #silence: StreamSilence;
  readonly #cursor: WatchCursor;
  readonly #restores: RestoreCheck;
  /** The stream that the watch follows. It is undefined between two attempts. */
  #current: WatchStream | undefined;
  #isPaused = false;
  /** The attempts in a row that have failed, and those that have found a member behind the watch. */
  #failures = 0;
  #timesBehind = 0;
  #stayUntilMs = Number.NEGATIVE_INFINITY;
  #heavyUntilMs = Number.NEGATIVE_INFINITY;
  #createLimitMs = FIRST_CREATE_LIMIT_MS;
  #cancelCreateLimit: Cancel = ignore;
  #isIdle = false;
  #hasConnected = false;
  /** The error with which a response has just ended the current stream. */
  #refusal: ClientError | undefined;
  #releaseWrites: Cancel = ignore;
  #cancelProgress: Cancel = ignore;
  #cancel: Cancel = ignore;

  constructor(deps: CallDeps, request: WatchCreateRequest, listener: WatchListener) {
    this.#deps = deps;
    this.#request = request;
    this.#listener = listener;
    this.#retries = new Retries(deps, NEEDS);
    this.#silence = new StreamSilence(deps.host);
    this.#standby = new Standby(deps.host);
    this.#cursor = new WatchCursor(request.startRevision);
    this.#restores = new RestoreCheck(deps, listener.after);
  }

  get heldBytes(): number {
    return (this.#current?.slot.heldBytes ?? 0) + (this.#standby.stream?.slot.heldBytes ?? 0);
  }

  start(): void {
    if (this.#cursor.nextRevision === 0) this.#releaseWrites = this.#deps.barrier.add();
    this.#askForProgress();
    this.#cancel = operationOf(this.#run())(({ error }) => {
      this.close();
      if (error !== undefined) this.#listener.onError(error);
    });
  }

  pause(): void {
    this.#isPaused = true;
    this.#standby.stream?.slot.pause();
    this.#current?.slot.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#standby.stream?.slot.resume();
    // The old stream may have delivered so much that the consumer has paused again.
    if (!this.#isPaused) this.#current?.slot.resume();
  }

  requestProgress(): void {
    this.#current?.requestProgress();
  }

  close(): void {
    this.#cancel();
    this.#current?.close();
    this.#standby.close();
    this.#cancelProgress();
    this.#releaseWrites();
  }

  *#run(): Task<never> {
    for (let isRefused = false; ;) {
      // A single failure may only call for a new token, or for another member.
      const old = isRefused || this.#failures > 1 ? this.#standby.takeIfAlive() : undefined;
      isRefused = false;
      try {
        yield* old === undefined ? this.#tryNewStream() : this.#returnTo(old);
      } catch (error) {
        if (!(error instanceof ClientError && this.#mayOutlast(error))) throw error;
        if (!this.#standby.stream?.isAlive)
          this.#listener.onInterrupted?.(new ClientError("Unavailable", `cannot resume the watch: ${error.message}`));
        // If the old stream is given up, a last attempt follows, and its error ends the watch.
        yield* this.#standby.settle();
        isRefused = true;
      }
    }
  }

  /** Whether the old stream may still save the watch from this error of a new one. */
  #mayOutlast({ code }: Pick<ClientError, "code">): boolean {
    if (this.#standby.stream === undefined || FINAL.includes(code)) return false;
    return code !== "Compacted" || this.#listener.recoversFromCompaction !== true;
  }

  *#tryNewStream(): Task<void> {
    const route = yield* this.#route();
    if (route === undefined) return;
    const stream = new WatchStream(route, this.#requestFor(route), this.#restores.seenRevision);
    if (this.#isPaused) stream.slot.pause();
    this.#standby.yieldTo(stream);
    const interrupted = stream.open((response) => this.#receive(stream, response));
    yield* this.#follow(stream, race(this.#createLimit(), interrupted));
  }

  #returnTo(stream: WatchStream): Task<void> {
    return this.#follow(stream, (done) => {
      const stopWaiting = stream.interrupted(done);
      this.#stayUntilMs = this.#deps.host.now() + STAY_MS;
      stream.reinstate();
      this.#connected(stream, this.#restores.seenRevision);
      return stopWaiting;
    });
  }

  /** Uses a stream until it is interrupted, and prepares the next attempt. Throws if that would be futile. */
  *#follow(stream: WatchStream, interrupted: Operation<Status>): Task<void> {
    this.#current = stream;
    this.#refusal = undefined;
    const status = yield* perform(race(this.#silence.exceeded, interrupted));
    this.#current = undefined;
    if (status !== MOVED) stream.doubt();
    this.#standby.keep(stream);
    if (this.#refusal !== undefined) throw this.#refusal;
    this.#timesBehind = status === BEHIND ? this.#timesBehind + 1 : 0;
    if (status !== MOVED) yield* this.#recover(stream.route, status);
  }

  *#recover(route: Route, status: Status): Task<void> {
    if (status === BEHIND) yield* this.#restores.checkByRead(this.#request.key);
    if (status === BEHIND && route.endpoint.isReplica && this.#timesBehind < REPLICA_ATTEMPTS) return;
    if (status === NOT_CREATED) this.#deps.login.doubt();
    const failure = failureOf(status);
    const error = this.#retries.errorOf(failure, status.message || ENDED.message);
    if (!this.#retries.learn(route, failure) && !isRecoverable(error)) throw error;
    if (error.code !== "Unauthenticated" && status !== BEHIND) this.#listener.onInterrupted?.(error);
    this.#failures++;
    // Thousands of watches that kept asking for memory would slow down those that have found room.
    yield* this.#retries.backOff(error, failure === NO_ROOM ? MAX_REFUSAL_BACKOFF_MS : undefined);
  }

  /** Returns undefined after a failure that may pass. */
  *#route(): Task<Route | undefined> {
    try {
      return yield* this.#retries.route();
    } catch (error) {
      if (!(error instanceof ClientError && isRecoverable(error))) throw error;
      this.#listener.onInterrupted?.(error);
      return yield* perform(pauseAfter(this.#deps.host, error, this.#failures++));
    }
  }

  #requestFor(route: Route): WatchCreateRequest {
    const knownId = this.#restores.history.historyId || this.#request.history?.knownId;
    const wantsHeartbeats = route.connection.channel.hasSocketPerCall === true;
    const own = { progressNotify: true, fragment: true, wantsHeartbeats, history: { knownId: knownId ?? 0n } };
    return { ...this.#request, startRevision: this.#cursor.nextRevision, ...own };
  }

  /**
   * Whether the watch should move to a better member. A watch moves only right after receiving events. The revision of
   * an idle watch may have been compacted, so it might be unable to resume.
   */
  #shouldMove({ endpoint }: Route, { events, fragment }: WatchResponse): boolean {
    const { host, pool } = this.#deps;
    const nowMs = host.now();
    if (bytesIn(events) >= HEAVY.bytes) this.#heavyUntilMs = nowMs + HEAVY.ms;
    if (events.length === 0 || fragment || nowMs < this.#stayUntilMs) return false;
    return pool.hasBetterThan(endpoint, nowMs < this.#heavyUntilMs);
  }

  /**
   * Times out the attempt if the member does not confirm the watch in time. The timer restarts while the stream is
   * paused, because the confirmation may be waiting unread.
   */
  #createLimit(): Operation<Status> {
    return (done) => {
      const wait = (): void => {
        this.#cancelCreateLimit = this.#deps.host.after(this.#createLimitMs, () => {
          if (this.#isPaused) return wait();
          this.#createLimitMs *= 2;
          done({ value: NOT_CREATED });
        });
      };
      wait();
      return () => this.#cancelCreateLimit();
    };
  }

  /** Handles a response on the current or the old stream. Returns a status to end that stream with. */
  #receive(stream: WatchStream, response: WatchResponse): Status | undefined {
    const { header, created, events } = response;
    if (response.heartbeatMs > 0 && !created) return void this.#silence.onHeartbeat();
    const objection = created ? this.#checkCreated(stream, response) : undefined;
    if (objection !== undefined) return objection;
    if (response.canceled || response.compactRevision > 0)
      return stream === this.#current ? this.#canceled(stream, response) : ENDED;
    if (events.length === 0) this.#listener.onResponse?.(response);
    if (created) this.#created(stream, response);
    else if (events.length > 0) this.#receiveEvents(stream, response);
    // etcd may send progress responses before it confirms the watch.
    else if (stream.isCreated) this.#deliver(this.#cursor.receiveProgress(stream, header?.revision ?? 0));
    if (stream !== this.#current) return undefined;
    if (stream.hasCaughtUp) this.#standby.close();
    if (this.#shouldMove(stream.route, response)) stream.interrupt(MOVED);
    return undefined;
  }

  #canceled(stream: WatchStream, response: WatchResponse): Status {
    const { compactRevision, cancelReason } = response;
    // The old stream has meanwhile delivered the revisions that this one cannot get.
    if (stream.reachedRevision + 1 < compactRevision && compactRevision <= this.#cursor.nextRevision) return MOVED;
    const status = cancelReason === "" ? ENDED : statusOfReason(cancelReason);
    const message = `revision ${this.#cursor.nextRevision} has been compacted; the oldest one is ${compactRevision}`;
    const compacted = compactRevision > 0 ? new ClientError("Compacted", message, { compactRevision }) : undefined;
    if (!this.#mayOutlast(compacted ?? failureOf(status))) this.#listener.onResponse?.(response);
    return compacted === undefined ? status : this.#fail(compacted);
  }

  /**
   * Checks a member's response to the creation of the watch. If this returns a status, the stream ends and the listener
   * never sees the response. That happens in three cases:
   * - The member is behind the watch.
   * - The cluster was restored.
   * - The member has refused the watch, but another member may accept it.
   */
  #checkCreated(stream: WatchStream, created: WatchResponse): Status | undefined {
    if (created.canceled) {
      const status = statusOfReason(created.cancelReason);
      return failureOf(status).remedy === "otherMember" ? status : undefined;
    }
    const verdict = this.#restores.checkCreated(created, stream.knownRevision);
    if (verdict === "ok") return undefined;
    return verdict === "behind" ? BEHIND : this.#fail(verdict);
  }

  #created(stream: WatchStream, { header, heartbeatMs, historyId }: WatchResponse): void {
    const revision = header?.revision ?? 0;
    stream.createdRevision = revision;
    stream.heartbeatMs = heartbeatMs;
    stream.isQuorate = historyId !== 0n;
    this.#cursor.created(revision);
    this.#cancelCreateLimit();
    this.#createLimitMs = FIRST_CREATE_LIMIT_MS;
    this.#connected(stream, revision);
  }

  #connected({ slot, heartbeatMs, route }: WatchStream, revision: number): void {
    if (this.#hasConnected) this.#deps.host.observer?.watchResumed(route.endpoint.url, this.#cursor.nextRevision - 1);
    this.#hasConnected = true;
    if (heartbeatMs > 0) this.#silence.expect(slot, heartbeatMs);
    this.#failures = 0;
    this.#retries.reset();
    this.#releaseWrites();
    this.#listener.onConnected?.(this.#cursor.nextRevision - 1, revision);
  }

  #receiveEvents(stream: WatchStream, response: WatchResponse): void {
    this.#isIdle = false;
    this.#deliver(this.#cursor.receiveEvents(stream, response));
  }

  #deliver(advance: Advance | undefined): void {
    if (advance === undefined) return;
    for (const response of advance.responses) this.#listener.onResponse?.(response);
    this.#restores.saw(advance.revision);
    this.#listener.onEvents(advance.events, advance.revision);
  }

  #askForProgress(): void {
    this.#cancelProgress = this.#deps.host.after(this.#listener.progressIntervalMs ?? PROGRESS_INTERVAL_MS, () => {
      if (this.#isIdle) this.requestProgress();
      this.#isIdle = true;
      this.#askForProgress();
    });
  }

  #fail(error: ClientError): Status {
    this.#refusal = error;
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
  // An unrecognized status, even OK, does not mean that the watch is invalid. So resume on another member.
  return failure.code === "Internal" ? classify(WatchService.watch.path, ENDED) : failure;
}
