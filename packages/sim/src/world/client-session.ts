/**
 * One connection between a client and one process of a member, from when it was made until it is lost. Each direction keeps its order.
 * Messages cross as bytes, so that a client and a member never share an object. A lost connection ends all calls at both ends, and what was
 * on its way is lost with it.
 */

import type { CallSink } from "@quorate/api";
import type { CallHeaders } from "@quorate/client";
import { StatusCode } from "@quorate/grpc";
import type { Timeline } from "./event-queue.ts";
import { OrderedPath, type Path } from "./network-path.ts";

/** A call as its process sees it. */
export interface ServedCall {
  receive(request: Uint8Array): void;
  /** The client is gone, or waits no more. Not called once the call has ended. */
  cancel(): void;
  /** The client has everything that was sent. */
  drained(): void;
}

/** A process that takes calls. It may answer at once; what it says after the end of a call, or after its own, goes nowhere. */
export interface CallHost {
  /** @param proposals is filled with the request ids under which the member proposes it. */
  open(path: string, sink: CallSink, proposals: bigint[], headers: CallHeaders): ServedCall;
}

/** A call as its client sees it. */
export type ClientCall = {
  readonly path: string;
  readonly headers: CallHeaders;
  readonly proposals: bigint[];
  /** It has left the client. */
  isSent: boolean;
  /** It has ended, or the client gave it up. */
  isOver: boolean;
  readonly onMessage: (response: Uint8Array) => void;
  /** Called once at most, not after the client gave up. */
  readonly onEnd: (code: StatusCode, message: string) => void;
};

/** Both directions of a connection. */
export type Route = { readonly up: Path; readonly down: Path };

/** What a server may leave unread on one stream. */
const MAX_QUEUED_BYTES = 64 * 1024 * 1024;
/** How often the last answers of a process that ends do not reach the client. */
const MUTED = 0.5;

type Served = { call: ServedCall | undefined; queuedBytes: number; hasEnded: boolean };

export class Session {
  readonly #process: CallHost;
  readonly #timeline: Timeline;
  readonly #route: Route;
  readonly #up: OrderedPath;
  readonly #down: OrderedPath;
  readonly #calls = new Map<ClientCall, Served>();
  readonly #onLost: ((why: string) => void) | undefined;
  #isLost = false;
  #hasProcess = true;
  /** What the process sent last died with it. */
  #isMuted = false;

  constructor(timeline: Timeline, route: Route, process: CallHost, onLost: ((why: string) => void) | undefined) {
    this.#onLost = onLost;
    this.#timeline = timeline;
    this.#route = route;
    this.#process = process;
    this.#up = new OrderedPath(timeline, route.up);
    this.#down = new OrderedPath(timeline, route.down);
  }

  /** The client knows no better than that it stands. */
  get isUsable(): boolean {
    return !this.#isLost;
  }

  /** Opens a call; its first messages go with it. */
  open(call: ClientCall, first: readonly Uint8Array[]): void {
    const served: Served = { call: undefined, queuedBytes: 0, hasEnded: false };
    call.isSent = true;
    this.#calls.set(call, served);
    this.#toProcess(() => {
      served.call = this.#process.open(call.path, this.#sinkOf(call, served), call.proposals, call.headers);
      for (const bytes of first) served.call.receive(bytes);
    });
  }

  send(call: ClientCall, bytes: Uint8Array): void {
    const served = this.#calls.get(call);
    this.#toProcess(() => {
      if (served?.hasEnded === false) served.call?.receive(bytes);
    });
  }

  /** The client gave the call up; the process hears of it in time. */
  cancel(call: ClientCall): void {
    const served = this.#calls.get(call);
    this.#calls.delete(call);
    this.#toProcess(() => cancelled(served));
  }

  /** The connection is lost, and what is on its way with it. Each end finds out in its own time. */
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

  /** The process has ended. Its last answers may still arrive, or die with it. */
  processEnded(): void {
    if (!this.#hasProcess) return;
    this.#hasProcess = false;
    this.#isMuted = this.#route.down.random.chance(MUTED);
    this.#down.carry(() => this.lose("the connection was closed by the member"));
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
      this.#toClient(() => {
        served.queuedBytes -= response.length;
        if (!call.isOver) call.onMessage(response);
        if (served.queuedBytes === 0 && !served.hasEnded && this.#hasProcess) served.call?.drained();
      });
    };
    return { message, end, queuedBytes: () => served.queuedBytes };
  }

  #end(call: ClientCall, code: StatusCode, message: string): void {
    this.#calls.delete(call);
    if (call.isOver) return;
    call.isOver = true;
    call.onEnd(code, message);
  }

  #toProcess(arrive: () => void): void {
    this.#up.carry(() => {
      if (this.#hasProcess && !this.#isLost) arrive();
    });
  }

  /** It arrives in order, unless the connection is lost before. */
  #toClient(arrive: () => void): void {
    if (this.#isLost || !this.#hasProcess) return;
    this.#down.carry(() => {
      if (!this.#isLost && !this.#isMuted) arrive();
    });
  }
}

function cancelled(served: Served | undefined): void {
  if (served === undefined || served.hasEnded) return;
  served.hasEnded = true;
  served.call?.cancel();
}
