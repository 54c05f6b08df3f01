/**
 * Serves a watch under /kv/. With `?initial`, it first reads and sends the current values, and then watches from the
 * next revision. The watch tells the client when the member loses its quorum.
 */
import type { Cancel } from "@quorate/base";
import { StatusCode } from "@quorate/grpc";
import type { RequestHead } from "@quorate/http";
import {
  decodeRangeStreamResponse,
  decodeWatchResponse,
  encodeRangeRequest,
  encodeWatchRequest,
  KVService,
  newRangeResponse,
  newWatchProgressRequest,
  newWatchRequest,
  type RangeRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { compactedEvent, encodeEvents, encodeValues, RESET_EVENT, resumeId, syncedEvent } from "./rest-events.ts";
import type { Watch } from "./rest-operation.ts";
import { CallTask, type RestTask, type TaskContext } from "./rest-task.ts";
import { SseStream } from "./sse-stream.ts";
import { type SseListener, SseWriter } from "./sse-writer.ts";

/** The interval of progress requests. Proxies often close connections that are idle for a minute. */
const PROGRESS_MS = 25_000;
const PROGRESS: Uint8Array = encodeWatchRequest(
  newWatchRequest({ requestUnion: { kind: "progressRequest", value: newWatchProgressRequest() } }),
);

/** A rejected watch carries its status only as text, in Go's format. */
const REFUSAL = /^rpc error: code = (\w+) desc = (.*)$/;

export type WatchContext = TaskContext & { readonly head: RequestHead };

export class RestWatch implements RestTask {
  readonly #context: WatchContext;
  readonly #watch: Watch;
  readonly #events: SseStream;
  /** The call in progress: first the read of the current values, and then the watch. */
  #task: CallTask | undefined;
  #stopProgress: Cancel = () => {};
  #stopQuorum: Cancel | undefined;
  #isOver = false;

  constructor(context: WatchContext, watch: Watch) {
    this.#context = context;
    this.#watch = watch;
    this.#events = new SseStream(context.head, context.stream, context.timers);
  }

  start(): void {
    const { request, initial } = this.#watch;
    if (initial === undefined || this.#isHeadOnly) this.#follow(request.startRevision);
    else this.#list(initial);
  }

  drained(): void {
    this.#events.drained();
  }

  refuse(code: StatusCode, message: string): void {
    this.#isOver = true;
    this.#task?.refuse(code, message);
    this.#events.end(code, message);
  }

  over(): void {
    this.#isOver = true;
    this.#stopProgress();
    this.#stopQuorum?.();
    this.#task?.over();
    this.#events.drop();
  }

  /** The response to a HEAD request ends after the headers. */
  get #isHeadOnly(): boolean {
    return this.#context.head.method === "HEAD";
  }

  #createRequest(startRevision: number): Uint8Array {
    const value = { ...this.#watch.request, startRevision };
    return encodeWatchRequest(newWatchRequest({ requestUnion: { kind: "createRequest", value } }));
  }

  /** Sends the current values. Their events have no IDs, so a client that reconnects midway gets all of them again. */
  #list(request: RangeRequest): void {
    let revision = 0;
    let isFirst = true;
    this.#call(KVService.rangeStream.path, encodeRangeRequest(request), {
      onMessage: (bytes) => {
        const { header, kvs } = decodeRangeStreamResponse(bytes).rangeResponse ?? newRangeResponse();
        if (isFirst) this.#events.write(RESET_EVENT);
        isFirst = false;
        // Only the last message of a range stream has a header with the revision.
        revision = header?.revision ?? 0;
        this.#events.enqueue(encodeValues(kvs), bytes.length);
      },
      onEnd: (code, message) => {
        if (code !== StatusCode.OK) return this.#events.end(code, message);
        this.#events.write(syncedEvent(revision));
        this.#events.afterPending(() => {
          if (!this.#isOver) this.#follow(revision + 1);
        });
      },
    });
    // Without a quorum, the read is about to fail, so report a lost quorum right away.
    this.#reportQuorum();
  }

  /** Starts the watch at `startRevision`, or after the current revision if that is 0. */
  #follow(startRevision: number): void {
    this.#stopProgress = this.#context.timers.every(PROGRESS_MS, () => {
      if (this.#task?.call.isPaused === false) this.#task.call.take(PROGRESS);
    });
    this.#call(WatchService.watch.path, this.#createRequest(startRevision), {
      onMessage: (bytes) => {
        const response = decodeWatchResponse(bytes);
        const revision = response.header?.revision ?? 0;
        if (response.canceled) this.#cancelled(response);
        else if (response.created) this.#created(startRevision > 0 ? startRevision - 1 : revision);
        else if (response.events.length > 0) this.#events.enqueue(encodeEvents(response), bytes.length);
        else this.#events.write(resumeId(revision));
      },
      onEnd: (code, message) => this.#events.end(code, message),
    });
  }

  #call(path: string, request: Uint8Array, listener: SseListener): void {
    this.#task?.over();
    this.#task = new CallTask(this.#context, {
      path,
      request,
      newWriter: (observer) => new SseWriter(this.#events, observer, listener),
    });
    this.#task.start();
  }

  /**
   * Sends the watch's starting point as an event ID, so the client can resume even if it disconnects before any event.
   */
  #created(revision: number): void {
    this.#events.open();
    if (this.#isHeadOnly) return this.#endSoon(StatusCode.OK, "");
    this.#events.write(resumeId(revision));
    this.#reportQuorum();
  }

  #reportQuorum(): void {
    if (this.#isOver) return;
    this.#stopQuorum ??= this.#context.methods.leaderGate.observeQuorum((isLost) => this.#events.setQuorumLost(isLost));
  }

  #cancelled({ compactRevision, cancelReason }: WatchResponse): void {
    if (compactRevision > 0) this.#events.write(compactedEvent(compactRevision, this.#watch.canRestart));
    const [, name = "", reason = cancelReason] = REFUSAL.exec(cancelReason) ?? [];
    const code = Object.entries(StatusCode).find(([known]) => known === name)?.[1] ?? StatusCode.Unknown;
    this.#endSoon(code, reason);
  }

  /** Ends the call after the queued events. This is deferred because the Watch service is still writing to the call. */
  #endSoon(code: StatusCode, message: string): void {
    this.#events.afterPending(() => this.refuse(code, message));
  }
}
