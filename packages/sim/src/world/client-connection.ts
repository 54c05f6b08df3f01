/**
 * A client's connection to one member, dialled on first use and again after a loss. It owns the current session and the
 * calls that wait for one, and enforces deadlines on the client's side.
 */
import { assert } from "@quorate/base";
import type { CallHeaders, RpcMethod, UnaryEnd } from "@quorate/client";
import { StatusCode } from "@quorate/grpc";
import type { Connection, SimStream, StreamHandlers, UnaryCall } from "../client/client-world.ts";
import { type CallHost, type ClientCall, type Route, Session } from "./client-session.ts";
import type { Timeline } from "./event-queue.ts";

/**
 * The limit of calls, and of messages per stream, that wait for a connection. Only a client without a bound reaches it.
 */
const MAX_WAITING = 10_000;

const NO_HEADERS: CallHeaders = { token: undefined, requiresLeader: false };
const NO_LISTENER = "no connection: nobody listens at the member";
const CLOSED = "the client closed the connection";

export type ConnectionDeps = {
  readonly timeline: Timeline;
  readonly route: Route;
  /** The process that accepts connections now, if any. */
  readonly process: () => CallHost | undefined;
  readonly onLost: ((why: string) => void) | undefined;
  readonly mayBeForgotten: boolean;
  readonly onClosed: () => void;
};

type Waiting = { readonly call: ClientCall; readonly messages: Uint8Array[] };

export class ClientConnection implements Connection {
  readonly member: bigint;
  readonly #deps: ConnectionDeps;
  #session: Session | undefined;
  #isDialling = false;
  #isClosed = false;
  #waiting: Waiting[] = [];

  constructor(member: bigint, deps: ConnectionDeps) {
    this.member = member;
    this.#deps = deps;
  }

  get progress(): number {
    return this.#session?.progress ?? 0;
  }

  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    timeoutMs: number,
    done: (end: UnaryEnd<Res>) => void,
    headers: CallHeaders = NO_HEADERS,
  ): UnaryCall {
    let response: Uint8Array | undefined;
    const finish = (code: StatusCode, message: string): void => {
      cancel();
      if (code === StatusCode.OK && response !== undefined)
        done({ kind: "ok", response: method.decodeResponse(response) });
      else done({ kind: "failed", status: { code, message }, isUnsent: !call.isSent });
    };
    const onMessage = (bytes: Uint8Array): void => {
      response = bytes;
      if (method.isServerStreaming) finish(StatusCode.OK, "");
    };
    const call = newCall(method.path, headers, { onMessage, onEnd: finish });
    const stopTimer = this.#deps.timeline.after(timeoutMs, () =>
      finish(StatusCode.DeadlineExceeded, "the deadline of the call has passed"),
    );
    const cancel = (): void => {
      stopTimer();
      this.#giveUp(call);
    };
    this.#start({ call, messages: [method.encodeRequest(request)] });
    return { proposals: call.proposals, cancel };
  }

  stream<Req, Res>(
    method: RpcMethod<Req, Res>,
    handlers: StreamHandlers<Res>,
    headers: CallHeaders = NO_HEADERS,
  ): SimStream<Req> {
    const onMessage = (bytes: Uint8Array): void => handlers.onMessage(method.decodeResponse(bytes));
    const call = newCall(method.path, headers, { onMessage, onEnd: handlers.onEnd });
    const waiting: Waiting = { call, messages: [] };
    this.#start(waiting);
    return {
      send: (request) => {
        const bytes = method.encodeRequest(request);
        if (!this.#waiting.includes(waiting)) this.#session?.send(call, bytes);
        else assert(waiting.messages.push(bytes) <= MAX_WAITING, "a waiting stream stays below MAX_WAITING messages");
      },
      cancel: () => this.#giveUp(call),
    };
  }

  ping(): void {
    this.#session?.ping();
  }

  close(): void {
    this.#isClosed = true;
    this.#session?.lose(CLOSED);
    this.#deps.onClosed();
  }

  /** Breaks the connection, if there is one. */
  reset(): void {
    this.#session?.lose("the connection was reset");
  }

  forget(chance: number): void {
    if (this.#deps.mayBeForgotten && this.#deps.route.up.random.chance(chance)) this.#session?.forget();
  }

  processEnded(): void {
    this.#session?.processEnded();
  }

  #start(waiting: Waiting): void {
    if (this.#session?.isUsable === true) return this.#session.open(waiting.call, waiting.messages);
    assert(this.#waiting.length < MAX_WAITING, "at most MAX_WAITING calls wait for a connection");
    this.#waiting.push(waiting);
    this.#dial();
  }

  #giveUp(call: ClientCall): void {
    if (call.isOver) return;
    call.isOver = true;
    this.#waiting = this.#waiting.filter((waiting) => waiting.call !== call);
    this.#session?.cancel(call);
  }

  /** Takes one and a half round trips for the SETTINGS and the first data, after the handshakes of a slow link. */
  #dial(): void {
    if (this.#isDialling) return;
    this.#isDialling = true;
    const { timeline, route, onLost } = this.#deps;
    const dialMs = route.up.drawDelay() + route.down.drawDelay() + route.up.drawDelay();
    timeline.after(dialMs + route.up.drawHandshake(), () => {
      this.#isDialling = false;
      const waiting = this.#waiting.splice(0);
      const process = this.#isClosed ? undefined : this.#deps.process();
      if (process !== undefined) {
        this.#session = new Session(timeline, route, process, onLost);
        for (const { call, messages } of waiting) this.#session.open(call, messages);
        return;
      }
      const why = this.#isClosed ? CLOSED : NO_LISTENER;
      onLost?.(why);
      for (const { call } of waiting) {
        if (call.isOver) continue;
        call.isOver = true;
        call.onEnd(StatusCode.Unavailable, why);
      }
    });
  }
}

function newCall(path: string, headers: CallHeaders, handlers: Pick<ClientCall, "onMessage" | "onEnd">): ClientCall {
  return { path, headers, proposals: [], isSent: false, isOver: false, ...handlers };
}
