/**
 * One established connection between a client and a member's process. Each direction is ordered. Messages are passed as
 * bytes, so the two sides never share an object. Losing the connection ends all calls at both ends, and drops the
 * messages in flight.
 */

import type { CallSink } from "@quorate/api";
import type { CallHeaders } from "@quorate/client";
import { StatusCode } from "@quorate/grpc";
import type { Timeline } from "./event-queue.ts";
import { type Load, OrderedPath, type Path } from "./network-path.ts";

/** The server's side of a call. */
export interface ServedCall {
  receive(request: Uint8Array): void;
  /** The client has cancelled or disconnected. Not called after the call has ended. */
  cancel(): void;
  /** The client has received everything that was sent. */
  drained(): void;
}

/**
 * A process that serves calls. It may respond synchronously. Responses after the end of the call or of the process are
 * dropped.
 */
export interface CallHost {
  /** @param proposals is filled with the request ids under which the member proposes it. */
  open(path: string, sink: CallSink, proposals: bigint[], headers: CallHeaders): ServedCall;
}

/** The client's side of a call. */
export type ClientCall = {
  readonly path: string;
  readonly headers: CallHeaders;
  readonly proposals: bigint[];
  /** It has left the client. */
  isSent: boolean;
  /** It has ended, or the client has cancelled it. */
  isOver: boolean;
  readonly onMessage: (response: Uint8Array) => void;
  /** Called at most once, and not after a cancellation. */
  readonly onEnd: (code: StatusCode, message: string) => void;
};

/** Both directions of a connection. */
export type Route = { readonly up: Path; readonly down: Path };

/** The limit of unread response bytes on one stream. */
const MAX_QUEUED_BYTES = 64 * 1024 * 1024;
/** The chance that the last responses of an exiting process are lost. */
const LOSE_RESPONSES_CHANCE = 0.5;

type Served = { call: ServedCall | undefined; queuedBytes: number; hasEnded: boolean };

export class Session {
  /** Counts the parts of large messages that the client has received, or knows to have arrived. */
  progress = 0;
  readonly #process: CallHost;
  readonly #timeline: Timeline;
  readonly #route: Route;
  readonly #up: OrderedPath;
  readonly #down: OrderedPath;
  readonly #calls = new Map<ClientCall, Served>();
  readonly #onLost: ((why: string) => void) | undefined;
  #isLost = false;
  #isForgotten = false;
  #hasProcess = true;
  /** The process has exited, and its responses in flight are lost. */
  #isMuted = false;

  constructor(timeline: Timeline, route: Route, process: CallHost, onLost: ((why: string) => void) | undefined) {
    this.#onLost = onLost;
    this.#timeline = timeline;
    this.#route = route;
    this.#process = process;
    this.#up = new OrderedPath(timeline, route.up);
    this.#down = new OrderedPath(timeline, route.down);
  }

  get isUsable(): boolean {
    return !this.#isLost;
  }

  /** Opens a call and sends its first messages. */
  open(call: ClientCall, first: readonly Uint8Array[]): void {
    const served: Served = { call: undefined, queuedBytes: 0, hasEnded: false };
    call.isSent = true;
    this.#calls.set(call, served);
    const arrive = (): void => {
      served.call = this.#process.open(call.path, this.#sinkOf(call, served), call.proposals, call.headers);
      for (const bytes of first) served.call.receive(bytes);
    };
    // The member's window updates show the client that its request advances.
    const onPart = (): void => this.#toClient(this.#advance);
    this.#toProcess(arrive, { bytes: first[0]?.length ?? 0, isDropped: () => this.#isLost, onPart });
  }

  send(call: ClientCall, bytes: Uint8Array): void {
    const served = this.#calls.get(call);
    this.#toProcess(() => {
      if (served?.hasEnded === false) served.call?.receive(bytes);
    });
  }

  ping(): void {
    this.#toProcess(() => this.#toClient(this.#advance));
  }

  /** Cancels a call. The process is notified after the network delay. */
  cancel(call: ClientCall): void {
    const served = this.#calls.get(call);
    this.#calls.delete(call);
    this.#toProcess(() => cancelled(served));
  }

  /** Breaks the connection and drops the messages in flight. Each end notices after its own delay. */
  lose(message: string): void {
    if (this.#isLost) return;
    this.#isLost = true;
    const calls = [...this.#calls];
    const { up, down } = this.#route;
    this.#timeline.after(down.drawDelay(), () => {
      this.#onLost?.(message);
      for (const [call] of calls) this.#end(call, StatusCode.Unavailable, message);
    });
    this.#timeline.after(up.drawDelay(), () => {
      if (this.#hasProcess) for (const [, served] of calls) cancelled(served);
    });
  }

  /** From now on nothing arrives in either direction, and neither end is notified. */
  forget(): void {
    this.#isForgotten = true;
  }

  /** The process has exited. Its last responses may or may not arrive. */
  processEnded(): void {
    if (!this.#hasProcess) return;
    this.#hasProcess = false;
    this.#isMuted = this.#route.down.random.chance(LOSE_RESPONSES_CHANCE);
    this.#down.carry(() => {
      if (!this.#isForgotten) this.lose("the connection was closed by the member");
    });
  }

  #sinkOf(call: ClientCall, served: Served): CallSink {
    const end = (code: StatusCode, message: string): void => {
      if (served.hasEnded) return;
      served.hasEnded = true;
      this.#toClient(() => this.#end(call, code, message));
    };
    const message = (response: Uint8Array): void => {
      if (served.hasEnded) return;
      served.queuedBytes += response.length;
      if (served.queuedBytes > MAX_QUEUED_BYTES) return end(StatusCode.ResourceExhausted, "the client does not read");
      const arrive = (): void => {
        served.queuedBytes -= response.length;
        if (!call.isOver) call.onMessage(response);
        if (served.queuedBytes === 0 && !served.hasEnded && this.#hasProcess) served.call?.drained();
      };
      const isDropped = (): boolean => this.#isLost || call.isOver;
      this.#toClient(arrive, { bytes: response.length, isDropped, onPart: this.#advance });
    };
    return { message, end, queuedBytes: () => served.queuedBytes };
  }

  #end(call: ClientCall, code: StatusCode, message: string): void {
    this.#calls.delete(call);
    if (call.isOver) return;
    call.isOver = true;
    call.onEnd(code, message);
  }

  readonly #advance = (): void => {
    if (!this.#isForgotten) this.progress++;
  };

  #toProcess(arrive: () => void, load?: Load): void {
    this.#up.carry(() => {
      if (this.#hasProcess && !this.#isLost && !this.#isForgotten) arrive();
    }, load);
  }

  /** Delivers in order, unless the connection is lost first. */
  #toClient(arrive: () => void, load?: Load): void {
    if (this.#isLost || !this.#hasProcess) return;
    this.#down.carry(() => {
      if (!this.#isLost && !this.#isMuted && !this.#isForgotten) arrive();
    }, load);
  }
}

function cancelled(served: Served | undefined): void {
  if (served === undefined || served.hasEnded) return;
  served.hasEnded = true;
  served.call?.cancel();
}
