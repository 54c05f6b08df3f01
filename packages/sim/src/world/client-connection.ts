/**
 * A client's connection to one member: dialled when first used and again after it was lost. It owns the session of the moment and the
 * calls that wait for one; deadlines are kept here, where the client is.
 */
import { assert } from "@quorate/base";
import { type MethodDescriptor, StatusCode } from "@quorate/grpc";
import type { CallEnd, Connection, SimStream, StreamHandlers, UnaryCall } from "../client/client-world.ts";
import { type CallHost, type ClientCall, type Route, Session } from "./client-session.ts";
import type { Timeline } from "./event-queue.ts";

/** Calls, and messages of a stream, that wait for one connection: more is a client without a bound. */
const MAX_WAITING = 10_000;

type Waiting = { readonly call: ClientCall; readonly messages: Uint8Array[] };

export class ClientConnection implements Connection {
  readonly member: bigint;
  readonly #timeline: Timeline;
  readonly #route: Route;
  readonly #process: () => CallHost | undefined;
  #session: Session | undefined;
  #isDialling = false;
  #waiting: Waiting[] = [];

  constructor(member: bigint, timeline: Timeline, route: Route, process: () => CallHost | undefined) {
    this.member = member;
    this.#timeline = timeline;
    this.#route = route;
    this.#process = process;
  }

  unary<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    request: Req,
    timeoutMs: number,
    done: (end: CallEnd<Res>) => void,
    token?: string,
  ): UnaryCall {
    let response: Uint8Array | undefined;
    const finish = (code: StatusCode, message: string): void => {
      stopTimer();
      if (code === StatusCode.OK && response !== undefined)
        done({ kind: "ok", response: method.decodeResponse(response) });
      else done({ kind: "failed", code, message });
    };
    const onMessage = (bytes: Uint8Array): void => {
      response = bytes;
    };
    const call: ClientCall = { path: method.path, token, proposals: [], isOver: false, onMessage, onEnd: finish };
    const stopTimer = this.#timeline.after(timeoutMs, () => {
      this.#giveUp(call);
      finish(StatusCode.DeadlineExceeded, "the deadline of the call has passed");
    });
    this.#start({ call, messages: [method.encodeRequest(request)] });
    return { proposals: call.proposals };
  }

  stream<Req, Res>(method: MethodDescriptor<Req, Res>, handlers: StreamHandlers<Res>, token?: string): SimStream<Req> {
    const onMessage = (bytes: Uint8Array): void => handlers.onMessage(method.decodeResponse(bytes));
    const { onEnd } = handlers;
    const call: ClientCall = { path: method.path, token, proposals: [], isOver: false, onMessage, onEnd };
    const waiting: Waiting = { call, messages: [] };
    this.#start(waiting);
    return {
      send: (request) => {
        const bytes = method.encodeRequest(request);
        if (!this.#waiting.includes(waiting)) this.#session?.send(call, bytes);
        else assert(waiting.messages.push(bytes) <= MAX_WAITING, "a stream waits with only so much");
      },
      cancel: () => this.#giveUp(call),
    };
  }

  /** Loses the connection; without effect where there is none. */
  reset(): void {
    this.#session?.lose("the connection was reset");
  }

  processEnded(): void {
    this.#session?.processEnded();
  }

  #start(waiting: Waiting): void {
    if (this.#session?.isUsable === true) return this.#session.open(waiting.call, waiting.messages);
    assert(this.#waiting.length < MAX_WAITING, "only so many calls wait for a connection");
    this.#waiting.push(waiting);
    this.#dial();
  }

  #giveUp(call: ClientCall): void {
    if (call.isOver) return;
    call.isOver = true;
    this.#waiting = this.#waiting.filter((waiting) => waiting.call !== call);
    this.#session?.cancel(call);
  }

  /** There and back, once for the connection and half of that again for what is said first. */
  #dial(): void {
    if (this.#isDialling) return;
    this.#isDialling = true;
    const { up, down } = this.#route;
    this.#timeline.after(up.drawDelay() + down.drawDelay() + up.drawDelay(), () => {
      this.#isDialling = false;
      const [waiting, process] = [this.#waiting, this.#process()];
      this.#waiting = [];
      if (process !== undefined) this.#session = new Session(this.#timeline, this.#route, process);
      for (const { call, messages } of waiting) {
        if (process !== undefined) this.#session?.open(call, messages);
        else {
          call.isOver = true;
          call.onEnd(StatusCode.Unavailable, "no connection: nobody listens at the member");
        }
      }
    });
  }
}
