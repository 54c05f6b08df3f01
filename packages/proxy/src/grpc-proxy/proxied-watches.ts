/**
 * Serves a client's Watch stream. Each watch on the stream is backed by a watch of the client library, which resumes on
 * another member without losing or repeating an event. This file handles the stream as a whole, as a member would:
 * watch IDs, the order of `created` responses, cancellation, progress requests and backpressure.
 */

import { type Holding, renderStatus, statusOf } from "@quorate/api";
import { type Cancel, unreachable } from "@quorate/base";
import type { Caller, ClientCore, ClientError, Host, WatchControl } from "@quorate/client";
import { type ServerCall, type Status, StatusCode } from "@quorate/grpc";
import {
  newResponseHeader,
  newWatchResponse,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from "@quorate/proto";
import { NOT_SENT } from "./caller.ts";
import { withRoundTrips } from "./distance.ts";
import { Stall } from "./stall.ts";

type WatchCall = ServerCall<WatchRequest, WatchResponse>;

export type ProxiedWatchesDeps = Pick<ClientCore, "host" | "pool"> & {
  /** No member has memory for a watch that has lost its own. Its client may notice nothing but silence. */
  readonly onNoRoom: () => void;
};

type Watch = {
  readonly request: WatchCreateRequest;
  /** Controls the upstream watch. It is undefined only while that watch is being started. */
  control: WatchControl | undefined;
  /** The watch ID that the client sees. It is assigned when the `created` response is sent. */
  id: number | undefined;
  /** The client has been sent all events up to this revision. It is 0 until such a revision is known. */
  revision: number;
  /** True if only the proxy knows `revision`, because it comes from a progress response that was not forwarded. */
  hasUnsentProgress: boolean;
  /** Collects the fragments of a response, to be joined for a client that does not accept fragments. */
  fragments: WatchResponse[];
  /**
   * Set while the watch is not connected to a member, but only for a client that requires a leader (`hasleader`
   * metadata). If the outage lasts too long, a timer ends the stream with `status`. `cancel` stops that timer.
   */
  outage: { status: Status; readonly cancel: Cancel } | undefined;
  /** How often members have refused the watch since it was last connected, because its holder has too much there. */
  refusals: number;
};

/** The watch ID in a response that refuses a watch, or that reports the progress of the whole stream. */
const NO_WATCH_ID = -1;
const DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
const TOO_MUCH = statusOf("ClientHoldsTooMuch");
const NO_LEADER: Status = { code: StatusCode.Unavailable, message: "etcdserver: no leader" };
/**
 * How long a watch may search for a member that has a leader. After that, the stream fails if the client requires a
 * leader.
 */
const LEADER_WAIT_MS = 5_000;
/**
 * How long to wait for the members' progress responses. A member ignores a progress request if the watch is catching
 * up, or if nothing was written since the watch was resumed.
 */
const PROGRESS_WAIT_MS = 1_000;

export class ProxiedWatches {
  readonly #call: WatchCall;
  readonly #caller: Caller;
  readonly #holding: Holding;
  readonly #counted = { watches: 0, keyBytes: 0 };
  readonly #stall: Stall;
  readonly #host: Host;
  readonly #pool: ClientCore["pool"];
  readonly #onNoRoom: () => void;
  readonly #watches = new Map<number, Watch>();
  /** The watches that are paused until the client has read the buffered responses. */
  readonly #paused = new Set<Watch>();
  /** The watch being created. Further requests wait, because clients match `created` responses to requests by order. */
  #creating: Watch | undefined;
  #progress: { readonly awaited: Set<Watch>; readonly cancel: Cancel; isAskedAgain: boolean } | undefined;
  /** The latest header from a member, for the proxy's own responses. */
  #header: ResponseHeader = newResponseHeader();
  /** Set once the stream must fail. It first waits for the progress of the watches that still work. */
  #interruption: Status | undefined;
  #nextId = 0;
  #isBlocked = false;

  constructor(
    call: WatchCall,
    { caller, holding }: { readonly caller: Caller; readonly holding: Holding },
    { host, pool, onNoRoom }: ProxiedWatchesDeps,
  ) {
    this.#call = call;
    this.#caller = caller;
    this.#holding = holding;
    this.#stall = new Stall(call, host, () => this.#heldBytes());
    this.#host = host;
    this.#pool = pool;
    this.#onNoRoom = onNoRoom;
  }

  begin(): void {
    this.#call.onMessage = (request) => this.#onRequest(request);
    this.#call.onDrain = () => this.#onDrain();
    this.#call.onCancel = () => this.#close();
  }

  #onRequest({ requestUnion: request }: WatchRequest): void {
    switch (request?.kind) {
      case "createRequest":
        return this.#create(request.value);
      case "cancelRequest":
        return this.#cancel(request.value.watchId);
      case "progressRequest":
        return this.#requestProgress();
      case undefined:
        return;
      default:
        unreachable(request);
    }
  }

  #create(received: WatchCreateRequest): void {
    if (received.watchId !== 0 && this.#watches.has(received.watchId)) return this.#refuse(DUPLICATE_ID);
    if (!this.#holding.admitsWatch) return this.#refuseTooMuch();
    // The keys are views of a chunk of the connection's input, which they must not keep in memory.
    const request = { ...received, key: received.key.slice(), rangeEnd: received.rangeEnd.slice() };
    const watch: Watch = {
      request,
      control: undefined,
      id: undefined,
      revision: 0,
      hasUnsentProgress: false,
      fragments: [],
      outage: undefined,
      refusals: 0,
    };
    this.#count(watch, 1);
    this.#creating = watch;
    this.#call.pause();
    this.#onOutage(watch, undefined);
    watch.control = this.#caller.watch(
      { ...request, watchId: 0 },
      {
        onResponse: (response) => this.#onResponse(watch, response),
        onConnected: () => this.#onConnected(watch),
        onInterrupted: (error) => this.#onInterrupted(watch, error),
        onEvents: () => {},
        onError: (error) => this.#onError(watch, error),
      },
    );
  }

  #refuse(cancelReason: string): void {
    this.#sendOwn({ watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
  }

  /** As at a member, a stream without watches fails, so that its client resumes them elsewhere or later. */
  #refuseTooMuch(): void {
    if (this.#watches.size === 0) this.#fail(TOO_MUCH);
    else this.#refuse(renderStatus(TOO_MUCH));
  }

  /**
   * A new watch that all members refuse for lack of memory is refused here too. If it waited, so would the requests
   * behind it, with which the client may want to cancel its other watches. An established watch waits for room.
   */
  #onInterrupted(watch: Watch, error: ClientError): void {
    const isRefusedByAll = isTooMuch(error) && ++watch.refusals >= this.#pool.statuses.length;
    if (!isRefusedByAll) return this.#onOutage(watch, error);
    if (watch !== this.#creating) {
      this.#onNoRoom();
      return this.#onOutage(watch, error);
    }
    this.#creating = undefined;
    this.#remove(watch);
    this.#refuseTooMuch();
    this.#call.resume();
  }

  #onError(watch: Watch, { code, message }: ClientError): void {
    if (code !== "ClusterChanged" || watch.id === undefined) return this.#interrupt(watch, message);
    // The cluster was restored or replaced, so the watch's revision is meaningless. Cancel the watch instead of failing
    // the stream, because etcd's clients would resume a failed stream's watches on the new cluster.
    this.#sendOwn({ watchId: watch.id, canceled: true, cancelReason: message });
    this.#header = newResponseHeader();
    this.#remove(watch);
  }

  /**
   * Fails the whole stream, typically because its token has expired or its access was withdrawn. The client then logs
   * in again and resumes its watches. An idle watch needs its progress for that, as its last event may be compacted.
   * @param failed the watch that cannot continue.
   */
  #interrupt(failed: Watch, reason: string): void {
    if (this.#interruption === undefined) {
      this.#interruption = { code: StatusCode.Unavailable, message: `cannot resume a watch: ${reason}` };
      this.#call.pause();
      this.#requestProgress();
    }
    if (this.#progress === undefined) this.#failAfterProgress(this.#interruption);
    else this.#stopAwaiting(failed);
  }

  #failAfterProgress(status: Status): void {
    for (const [watchId, { revision, hasUnsentProgress }] of this.#watches)
      if (hasUnsentProgress) this.#sendOwn({ watchId, header: { ...this.#header, revision } });
    this.#fail(status);
  }

  #cancel(watchId: number): void {
    const watch = this.#watches.get(watchId);
    if (watch === undefined) return;
    this.#sendOwn({ watchId, canceled: true });
    this.#remove(watch);
  }

  #onResponse(watch: Watch, response: WatchResponse): void {
    const { header, created, canceled, cancelReason, compactRevision, events } = response;
    if (header !== undefined && header.revision >= this.#header.revision) this.#header = header;
    if (created) this.#onCreated(watch, response);
    else if (events.length > 0) this.#onEvents(watch, response);
    else if (!canceled) this.#onProgress(watch, response);
    // A cancellation without a reason is not forwarded, because the client library resumes the watch.
    else if (compactRevision > 0 || cancelReason !== "") {
      this.#forward(watch, response);
      this.#remove(watch);
    }
  }

  #onCreated(watch: Watch, response: WatchResponse): void {
    if (watch !== this.#creating) return;
    this.#creating = undefined;
    if (response.canceled) this.#remove(watch);
    else {
      watch.id = watch.request.watchId || this.#freeId();
      this.#watches.set(watch.id, watch);
      if (watch.request.startRevision === 0) watch.revision = response.header?.revision ?? 0;
    }
    const historyId = watch.request.history === undefined ? 0n : response.historyId;
    this.#send({ ...response, watchId: watch.id ?? NO_WATCH_ID, historyId });
    this.#call.resume();
  }

  #onEvents(watch: Watch, response: WatchResponse): void {
    watch.revision = response.events.at(-1)?.kv?.modRevision ?? watch.revision;
    if (watch.request.fragment) return this.#forward(watch, response);
    watch.fragments.push(response);
    if (!response.fragment)
      this.#forward(watch, { ...response, events: watch.fragments.splice(0).flatMap(({ events }) => events) });
  }

  /**
   * Records the revision of a progress response. The response is forwarded only if it is a periodic notification and
   * the client has set `progressNotify`.
   */
  #onProgress(watch: Watch, response: WatchResponse): void {
    const revision = response.header?.revision ?? 0;
    if (revision < watch.revision) return;
    watch.hasUnsentProgress ||= revision > watch.revision;
    watch.revision = revision;
    if (response.watchId === NO_WATCH_ID) this.#stopAwaiting(watch);
    else if (watch.request.progressNotify) this.#forward(watch, response);
  }

  #requestProgress(): void {
    if (this.#progress !== undefined) this.#progress.isAskedAgain = true;
    if (this.#progress !== undefined || this.#watches.size === 0) return;
    const cancel = this.#host.after(withRoundTrips(PROGRESS_WAIT_MS, this.#pool), () => this.#answerProgress());
    this.#progress = { awaited: new Set(this.#watches.values()), cancel, isAskedAgain: false };
    for (const { control } of this.#watches.values()) control?.requestProgress();
  }

  #stopAwaiting(watch: Watch): void {
    const awaited = this.#progress?.awaited;
    if (awaited?.delete(watch) === true && awaited.size === 0) this.#answerProgress();
  }

  /**
   * Answers the client's progress request. A client applies a stream-wide response to all its watches, and would resume
   * them all from that revision. So if the watches are at different revisions, each watch gets its own response.
   */
  #answerProgress(): void {
    const progress = this.#progress;
    this.#progress = undefined;
    progress?.cancel();
    if (this.#interruption !== undefined) return this.#failAfterProgress(this.#interruption);
    const known = [...this.#watches].map(([watchId, { revision }]) => ({ watchId, revision }));
    const [first] = known;
    const isCommon = first !== undefined && known.every(({ revision }) => revision === first.revision);
    for (const { watchId, revision } of isCommon ? [{ ...first, watchId: NO_WATCH_ID }] : known)
      if (revision > 0 && !this.#isBlocked) this.#sendOwn({ watchId, header: { ...this.#header, revision } });
    if (progress?.isAskedAgain === true) this.#requestProgress();
  }

  /**
   * Called when a watch is not connected to a member. If the client requires a leader, this starts a timer that fails
   * the stream. Otherwise the watch waits for a member indefinitely.
   */
  #onOutage(watch: Watch, error: ClientError | undefined): void {
    if (this.#call.metadata.get("hasleader") !== "true") return;
    const expire = (): void => this.#fail(watch.outage?.status ?? NOT_SENT);
    watch.outage ??= { status: NOT_SENT, cancel: this.#host.after(withRoundTrips(LEADER_WAIT_MS, this.#pool), expire) };
    if (error?.message === NO_LEADER.message) watch.outage.status = NO_LEADER;
    else if (error !== undefined && isTooMuch(error)) watch.outage.status = TOO_MUCH;
  }

  #onConnected(watch: Watch): void {
    watch.refusals = 0;
    this.#endOutage(watch);
  }

  #endOutage(watch: Watch): void {
    watch.outage?.cancel();
    watch.outage = undefined;
  }

  #forward(watch: Watch, response: WatchResponse): void {
    watch.hasUnsentProgress = false;
    this.#send({ ...response, watchId: watch.id ?? NO_WATCH_ID });
    if (!this.#isBlocked) return;
    this.#paused.add(watch);
    watch.control?.pause();
    this.#stall.begin();
  }

  #heldBytes(): number {
    let bytes = 0;
    for (const { control } of this.#paused) bytes += control?.heldBytes ?? 0;
    return bytes;
  }

  #sendOwn(response: Partial<WatchResponse>): void {
    this.#send(newWatchResponse({ header: this.#header, ...response }));
  }

  #send(response: WatchResponse): void {
    if (!this.#call.write(response)) this.#isBlocked = true;
  }

  /** Resumes the paused watches in order. A watch that fills the stream's buffer again goes to the end of the queue. */
  #onDrain(): void {
    this.#isBlocked = false;
    for (const watch of this.#paused) {
      if (this.#isBlocked) return;
      this.#paused.delete(watch);
      watch.control?.resume();
    }
    if (this.#paused.size === 0) this.#stall.end();
  }

  #freeId(): number {
    while (this.#watches.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #count({ request }: Watch, change: 1 | -1): void {
    this.#counted.watches += change;
    this.#counted.keyBytes += change * (request.key.length + request.rangeEnd.length);
    this.#holding.setWatches(this.#counted.watches, this.#counted.keyBytes);
  }

  #remove(watch: Watch): void {
    watch.control?.close();
    this.#count(watch, -1);
    this.#endOutage(watch);
    this.#paused.delete(watch);
    if (watch.id !== undefined) this.#watches.delete(watch.id);
    this.#stopAwaiting(watch);
  }

  #fail({ code, message }: Status): void {
    this.#call.fail(code, message);
    this.#close();
  }

  #close(): void {
    this.#stall.end();
    this.#progress?.cancel();
    this.#progress = undefined;
    if (this.#creating !== undefined) this.#remove(this.#creating);
    for (const watch of this.#watches.values()) this.#remove(watch);
  }
}

function isTooMuch({ message }: ClientError): boolean {
  return message.startsWith(TOO_MUCH.message);
}
