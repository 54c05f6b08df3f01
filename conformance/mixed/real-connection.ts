/**
 * A simulated client's connection to a real member: dialled on first use, and again after it is lost. It reports a
 * request as unsent only if that is certain. It refuses requests that would harm etcd.
 */
import { type ClientCall, GrpcClient, type MethodDescriptor, type Status, StatusCode } from "@quorate/grpc";
import { type WatchRequest, type WatchResponse, WatchService } from "@quorate/proto";
import { type CallEnd, type Connection, NEVER_SENT, type SimStream, type StreamHandlers } from "@quorate/sim";
import { CancelledWatches } from "./cancelled-watches.ts";
import { harmIn } from "./harmful.ts";
import type { Side } from "./lines.ts";

/** A member that clients may connect to. */
export type Endpoint = { readonly id: bigint; readonly clientPort: number; readonly side: Side };

export class RealConnection implements Connection {
  readonly member: bigint;
  readonly #find: () => Endpoint | undefined;
  #client: GrpcClient | undefined;

  /** @param find undefined where the member is gone. */
  constructor(member: bigint, find: () => Endpoint | undefined) {
    this.member = member;
    this.#find = find;
  }

  unary<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    request: Req,
    timeoutMs: number,
    done: (end: CallEnd<Res>) => void,
  ): { readonly proposals: readonly bigint[] } {
    /** In a later turn, so that no callback runs inside the call. */
    const later = (end: CallEnd<Res>): void => void setImmediate(() => done(end));
    const fail = (code: StatusCode, message: string): void => later({ kind: "failed", code, message });
    const harm = harmIn(method.path, request);
    const client = harm === undefined ? this.#dial() : undefined;
    if (harm !== undefined) fail(StatusCode.InvalidArgument, `not sent to etcd: ${harm}`);
    else if (client === undefined) fail(StatusCode.Unavailable, NEVER_SENT);
    else {
      let call: ClientCall<Req, Res> | undefined;
      call = client.unary(method, request, { timeoutMs }, ({ code, message }, response) => {
        if (response !== undefined) return later({ kind: "ok", response });
        const isUnsent = code === StatusCode.Unavailable && call?.isUnseen !== false;
        fail(code, isUnsent ? NEVER_SENT : message);
      });
    }
    // Which ids it was proposed under follows from the log.
    return { proposals: [] };
  }

  stream<Req, Res>(method: MethodDescriptor<Req, Res>, { onMessage, onEnd }: StreamHandlers<Res>): SimStream<Req> {
    const client = this.#dial();
    let isOver = false;
    const end = ({ code, message }: Status): void =>
      void setImmediate(() => {
        if (isOver) return;
        isOver = true;
        onEnd(code, message);
      });
    if (client === undefined) {
      end({ code: StatusCode.Unavailable, message: NEVER_SENT });
      return { send() {}, cancel() {} };
    }
    const isWatchOfEtcd = method.path === WatchService.watch.path && this.#find()?.side === "etcd";
    const cancelled = isWatchOfEtcd ? new CancelledWatches() : undefined;
    const take = (message: Res): void => {
      if (!isOver && (cancelled?.passes(message as WatchResponse) ?? true)) onMessage(message);
    };
    const call = client.stream(method, {}, { onMessage: take, onStatus: end });
    return {
      send: (request) => {
        cancelled?.sent(request as WatchRequest);
        call.write(request);
      },
      cancel: () => {
        isOver = true;
        call.cancel();
      },
    };
  }

  close(): void {
    this.#client?.close();
    this.#client = undefined;
  }

  #dial(): GrpcClient | undefined {
    const port = this.#find()?.clientPort;
    if (port === undefined) {
      this.close();
      return undefined;
    }
    if (this.#client === undefined || this.#client.isClosing)
      this.#client = new GrpcClient({ host: "127.0.0.1", port });
    return this.#client;
  }
}
