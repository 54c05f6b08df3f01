/**
 * A simulated client's connection to a real member: dialled on first use, and again after it is lost. It reports a
 * request as unsent only if that is certain. It refuses requests that would harm etcd.
 */
import {
  type CallHeaders,
  GrpcChannel,
  type RpcMethod,
  type Status,
  type Stream,
  type UnaryEnd,
} from "@quorate/client";
import { StatusCode } from "@quorate/grpc";
import { type WatchRequest, type WatchResponse, WatchService } from "@quorate/proto";
import type { Connection, SimStream, StreamHandlers, UnaryCall } from "@quorate/sim";
import { EtcdWatches, withoutOwnId } from "./etcd-watches.ts";
import { harmIn } from "./harmful.ts";
import type { Side } from "./lines.ts";

/** A member that clients may connect to. */
export type Endpoint = { readonly id: bigint; readonly clientPort: number; readonly side: Side };

export type RealConnectionDeps = {
  /** Undefined if the member is gone. */
  readonly find: () => Endpoint | undefined;
  readonly isHeld: () => boolean;
  readonly onLost: ((why: string) => void) | undefined;
  readonly onClosed: () => void;
};

const NO_HEADERS: CallHeaders = { token: undefined, requiresLeader: false };
const NO_CONNECTION: Status = { code: StatusCode.Unavailable, message: "there is no connection available" };

export class RealConnection implements Connection {
  readonly member: bigint;
  readonly #deps: RealConnectionDeps;
  #channel: GrpcChannel | undefined;

  constructor(member: bigint, deps: RealConnectionDeps) {
    this.member = member;
    this.#deps = deps;
  }

  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    timeoutMs: number,
    done: (end: UnaryEnd<Res>) => void,
    headers: CallHeaders = NO_HEADERS,
  ): UnaryCall {
    let isCancelled = false;
    /** In a later turn, so that no callback runs inside the call. */
    const later = (end: UnaryEnd<Res>): void => void setImmediate(() => isCancelled || done(end));
    const harm = harmIn(method.path, request);
    const refusal = harm && { code: StatusCode.InvalidArgument, message: `not sent to etcd: ${harm}` };
    const cancelCall = refusal ? undefined : this.#dial()?.unary(method, request, { headers, timeoutMs }, later);
    if (cancelCall === undefined) later({ kind: "failed", status: refusal || NO_CONNECTION, isUnsent: true });
    const cancel = (): void => {
      isCancelled = true;
      cancelCall?.();
    };
    // Which ids it was proposed under follows from the log.
    return { proposals: [], cancel };
  }

  stream<Req, Res>(
    method: RpcMethod<Req, Res>,
    handlers: StreamHandlers<Res>,
    headers: CallHeaders = NO_HEADERS,
  ): SimStream<Req> {
    const channel = this.#dial();
    let isOver = false;
    const onEnd = ({ code, message }: Status): void =>
      void setImmediate(() => {
        if (isOver) return;
        isOver = true;
        handlers.onEnd(code, message);
      });
    if (channel === undefined) onEnd(NO_CONNECTION);
    const isWatchOfEtcd = method.path === WatchService.watch.path && this.#deps.find()?.side === "etcd";
    const watches = isWatchOfEtcd ? new EtcdWatches() : undefined;
    const onMessage = (message: Res): void => {
      if (isOver) return;
      if (watches === undefined) return handlers.onMessage(message);
      const response = watches.withoutEarlyEvents(message as WatchResponse);
      if (response !== undefined && watches.passes(response)) handlers.onMessage(response as Res);
    };
    /** Opened with its first request. */
    let stream: Stream<Req> | undefined;
    return {
      send: (given) => {
        const request = isWatchOfEtcd ? (withoutOwnId(given as WatchRequest) as Req) : given;
        watches?.sent(request as WatchRequest);
        if (stream !== undefined) stream.write(request);
        else stream = channel?.stream(method, request, headers, { onMessage, onEnd });
      },
      cancel: () => {
        isOver = true;
        stream?.cancel();
      },
    };
  }

  close(): void {
    this.#channel?.close();
    this.#channel = undefined;
    this.#deps.onClosed();
  }

  #dial(): GrpcChannel | undefined {
    const { find, isHeld, onLost } = this.#deps;
    const port = find()?.clientPort;
    if (port === undefined || isHeld()) return undefined;
    if (this.#channel === undefined || this.#channel.isClosing)
      this.#channel = new GrpcChannel({ host: "127.0.0.1", port }, (why) => onLost?.(why));
    return this.#channel;
  }
}
