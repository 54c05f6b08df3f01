/**
 * etcd's Watch service, which connects a call to its WatchStream. Requests become watches. Responses are sent while the
 * client reads, and otherwise wait in the stream's bounded queue. A slow client does not affect the others. Events
 * also wait there if the client may no longer read them, until access-sweep.ts ends the stream.
 */
import type { Cancel } from "@quorate/base";
import {
  DEFAULT_WATCH_STREAM_OPTIONS,
  type EventBatch,
  type KeyRange,
  type WatchCreate,
  type WatchReply,
  type WatchStream,
} from "@quorate/mvcc";
import {
  FilterType,
  type HistoryQuery,
  type WatchCreateRequest,
  WatchService as WatchMethods,
  type WatchRequest,
  type WatchResponse,
} from "@quorate/proto";
import type { Client } from "../call/call.ts";
import { failedCallOf, type OnCallFailed } from "../call/failed-call.ts";
import { mustAwaitHistory } from "../call/history.ts";
import { failCall, renderStatus, statusOf } from "../call/statuses.ts";
import { HeldWatches } from "../client-memory/held-watches.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { StreamCall } from "../gates/gated-stream.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { METHODS } from "../methods.ts";
import type { KeyReader } from "./access-sweep.ts";
import { encodeHeartbeat, HEARTBEAT_MS, WatchEncoder } from "./encoding.ts";
import type { Backlog, PumpedStream, WatchPump } from "./pump.ts";
import { ReadAccess } from "./read-access.ts";

/** How far a response may exceed the request limit before it is fragmented (etcd's gRPC overhead). */
const OVERHEAD_BYTES = 512 * 1024;
/** Each stream lengthens its progress interval by up to this fraction, so that streams do not all notify at once. */
const JITTER = 0.1;

type WatchCall = StreamCall<WatchRequest, WatchResponse>;

export type WatchDeps = {
  /** Returns a random number in [0, 1), for the jitter of timers. */
  readonly random: () => number;
  readonly onCallFailed?: OnCallFailed | undefined;
};

export class WatchService {
  readonly #server: EtcdServer;
  readonly #pump: WatchPump;
  readonly #encoder: WatchEncoder;
  readonly #deps: WatchDeps;

  constructor(server: EtcdServer, pump: WatchPump, deps: WatchDeps) {
    this.#server = server;
    this.#pump = pump;
    this.#encoder = new WatchEncoder(server);
    this.#deps = deps;
  }

  register(registry: MethodRegistry): void {
    registry.stream(WatchMethods.watch, METHODS.watch.watch, (call) => this.#open(call));
  }

  #open(call: WatchCall): void {
    if (this.#pump.isStopped) return failCall(call, "Stopped");
    const { watchable, limits } = this.#server;
    const fragmentBytes = limits.maxRequestBytes + OVERHEAD_BYTES;
    const stream = watchable.openStream({ ...DEFAULT_WATCH_STREAM_OPTIONS, ...limits.watchStream, fragmentBytes });
    const progressMs = limits.watchProgressNotifyMs * (1 + JITTER * this.#deps.random());
    const deps = { pump: this.#pump, encoder: this.#encoder, server: this.#server, onFailed: this.#deps.onCallFailed };
    new ServedStream({ call, stream, progressMs }, deps);
  }
}

/** A call with its watches. */
class ServedStream implements PumpedStream, KeyReader {
  access: ReadAccess | undefined = undefined;
  readonly #call: WatchCall;
  readonly #stream: WatchStream;
  readonly #held: HeldWatches;
  readonly #progressMs: number;
  readonly #pump: WatchPump;
  readonly #encoder: WatchEncoder;
  readonly #server: EtcdServer;
  readonly #onFailed: OnCallFailed | undefined;
  /** The sender of the last refused request. The call knows its user only once a request has been admitted. */
  #refusedSender: Client | undefined = undefined;
  #stopTicking: Cancel | undefined = undefined;
  #stopHeartbeats: Cancel | undefined = undefined;
  #historyQuery: HistoryQuery | undefined = undefined;
  /** The call's buffers are full: nothing is sent until it drains. */
  #isBlocked = false;
  /** True while the client's requests are not read, because too many responses are queued. */
  #isPaused = false;
  /** True while sending from inside a store transaction. Watches must not be closed then, so closing is deferred. */
  #isInStoreTxn = false;
  /** True once the watches were interrupted. The call ends when their last responses are sent. */
  #isWithdrawn = false;
  #isGone = false;

  constructor(
    parts: { readonly call: WatchCall; readonly stream: WatchStream; readonly progressMs: number },
    deps: {
      readonly pump: WatchPump;
      readonly encoder: WatchEncoder;
      readonly server: EtcdServer;
      readonly onFailed: OnCallFailed | undefined;
    },
  ) {
    const { call, stream } = parts;
    this.#call = call;
    this.#stream = stream;
    this.#held = new HeldWatches(call, stream, deps.server.clientMemory);
    this.#progressMs = parts.progressMs;
    this.#pump = deps.pump;
    this.#encoder = deps.encoder;
    this.#server = deps.server;
    this.#onFailed = deps.onFailed;
    this.#pump.add(this);
    stream.onReady = () => this.#pump.ready(this);
    stream.onFull = () => this.#sendInStoreTxn();
    call.onMessage = (request) => this.#onRequest(request);
    // A refused watch is cancelled, and the stream continues.
    call.onRefused = (status, sender) => {
      this.#refusedSender = sender;
      stream.refuse(renderStatus(status));
      this.#afterRequest();
    };
    call.onCancel = () => this.#onGone();
    call.onDrain = () => {
      this.#isBlocked = false;
      this.drain();
    };
  }

  drain(): void {
    if (this.#isGone) return this.#close();
    this.#send();
    const stream = this.#stream;
    if (this.#isWithdrawn) return stream.queued === 0 ? this.#end("AccessWithdrawn") : undefined;
    if (stream.starved && stream.isLow) {
      stream.starved = false;
      this.#pump.wake();
    }
    if (!this.#isPaused || stream.congested) return;
    this.#isPaused = false;
    this.#call.resume();
  }

  stop(): void {
    this.#end("Stopped");
  }

  get watches(): number {
    return this.#stream.size;
  }

  ranges(): Iterable<KeyRange> {
    return this.#stream.ranges();
  }

  withdraw(): void {
    this.#isWithdrawn = true;
    this.access = undefined;
    this.#pump.accessSweep.delete(this);
    this.#call.pause();
    this.#stream.interrupt(this.#server.watchable.store.compactRev);
    this.drain();
  }

  backlog(): Backlog | undefined {
    if (this.#stream.queued === 0 && !this.#server.watchable.isBehind) return undefined;
    return { stream: this.#stream, account: this.#call.account, isBlocked: this.#isBlocked };
  }

  #send(): void {
    const call = this.#call;
    const stream = this.#stream;
    const pump = this.#pump;
    let lastSent: EventBatch | undefined;
    this.#server.observer?.watchSendStarted();
    while (stream.queued > 0 && !this.#isBlocked && !call.isFinished && pump.maySend(this) && this.#mayReadNext()) {
      const reply = stream.take()!;
      const { batch } = reply;
      lastSent = batch;
      if (batch === undefined) {
        if (reply.canceled) this.#reportCancel(reply);
        const bytes = this.#encoder.control(reply, this.#historyQuery, this.#stopHeartbeats !== undefined);
        pump.sent(bytes.length, 0);
        this.#isBlocked = !call.writeBytes(bytes);
      } else {
        const body = batch.encoded();
        pump.sent(body.length, batch.events.length);
        this.#isBlocked = !call.writeParts(this.#encoder.bytes, this.#encoder.head(reply), body, reply.watcher?.range);
      }
    }
    this.#server.observer?.watchSendEnded();
    this.#held.update(this.#isBlocked, lastSent);
  }

  #mayReadNext(): boolean {
    const range = this.#stream.nextRange;
    if (range === undefined || this.access?.permits(range) !== false) return true;
    this.#pump.accessSweep.request();
    return false;
  }

  #reportCancel({ compactRevision, neededRevision, cancelReason }: WatchReply): void {
    const error =
      compactRevision > 0 ? statusOf("Compacted").message : cancelReason.replace(/^rpc error: .*? desc = /, "");
    // A watch that its client has cancelled has no reason.
    if (error === "") return;
    const failed = failedCallOf(WatchMethods.watch.path, error, this.#refusedSender ?? this.#call.client);
    this.#onFailed?.({ ...failed, revision: neededRevision || undefined });
  }

  #sendInStoreTxn(): void {
    this.#isInStoreTxn = true;
    this.#send();
    this.#isInStoreTxn = false;
  }

  #onRequest({ requestUnion }: WatchRequest): void {
    if (this.#isWithdrawn) return;
    switch (requestUnion?.kind) {
      case "createRequest":
        this.#historyQuery = requestUnion.value.history ?? this.#historyQuery;
        if (requestUnion.value.wantsHeartbeats)
          this.#stopHeartbeats ??= this.#server.timers.every(HEARTBEAT_MS, () => this.#sendHeartbeat());
        if (mustAwaitHistory(this.#server, requestUnion.value.history))
          this.#stream.refuse(renderStatus(statusOf("HistoryPending")));
        else if (this.#held.admitsWatch) this.#create(watchOf(requestUnion.value));
        // A stream without watches has none to lose, and its client may be resuming them. Send it to another member.
        else if (this.#stream.size === 0) return this.#end("ClientHoldsTooMuch");
        else this.#stream.refuse(renderStatus(statusOf("ClientHoldsTooMuch")));
        break;
      case "cancelRequest":
        this.#stream.cancel(requestUnion.value.watchId);
        break;
      case "progressRequest":
        this.#stream.requestProgress();
        break;
      case undefined:
        return;
    }
    this.#afterRequest();
  }

  #afterRequest(): void {
    this.drain();
    if (this.#isPaused || !this.#stream.congested) return;
    this.#isPaused = true;
    this.#call.pause();
  }

  #create(watch: WatchCreate): void {
    this.access ??= new ReadAccess(this.#server, this.#call.client);
    this.#pump.accessSweep.add(this);
    this.#stream.create(watch);
    if (watch.startRevision > 0) this.#pump.wake();
    if (!watch.progressNotify) return;
    this.#stopTicking ??= this.#server.timers.every(this.#progressMs, () => this.#tick());
  }

  #tick(): void {
    const startedMs = this.#server.now();
    this.#stream.tickProgress();
    this.drain();
    this.#server.observer?.watchProgressed(this.#server.now() - startedMs);
  }

  /** Sends a heartbeat, unless the call's buffers are full, in which case the client has data to receive anyway. */
  #sendHeartbeat(): void {
    if (this.#isBlocked || this.#call.isFinished) return;
    this.#isBlocked = !this.#call.writeBytes(encodeHeartbeat());
    // Also send a progress notification. The client needs a recent revision, so that it can resume its watches after a
    // compaction. Clients that use heartbeats cannot send progress requests themselves.
    this.#stream.requestProgress();
    this.drain();
  }

  #end(code: "Stopped" | "ClientHoldsTooMuch" | "AccessWithdrawn"): void {
    failCall(this.#call, code);
    this.#close();
  }

  #onGone(): void {
    this.#isGone = true;
    this.#stopTicking?.();
    if (this.#isInStoreTxn) this.#pump.ready(this);
    else this.#close();
  }

  #close(): void {
    this.#isGone = true;
    this.#stopTicking?.();
    this.#stopHeartbeats?.();
    this.#pump.delete(this);
    this.#pump.accessSweep.delete(this);
    this.#stream.onReady = undefined;
    this.#stream.onFull = undefined;
    this.#stream.close();
    this.#held.update(false);
  }
}

function watchOf(request: WatchCreateRequest): WatchCreate {
  const { filters, rangeEnd } = request;
  return {
    key: request.key,
    // An empty range end means a single key.
    rangeEnd: rangeEnd.length === 0 ? undefined : rangeEnd,
    startRevision: request.startRevision,
    watchId: request.watchId,
    noPut: filters.includes(FilterType.NOPUT),
    noDelete: filters.includes(FilterType.NODELETE),
    prevKv: request.prevKv,
    fragment: request.fragment,
    progressNotify: request.progressNotify,
  };
}
