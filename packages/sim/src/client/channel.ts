/** The client core's `Channel` on a connection of the world. It records every attempt. */
import type { Cancel } from "@quorate/base";
import type { CallHeaders, Channel, RpcMethod, Stream, StreamListener, UnaryEnd, UnaryOptions } from "@quorate/client";
import { StatusCode } from "@quorate/grpc";
import { ClusterService, type WatchResponse } from "@quorate/proto";
import type { AttemptLog, Outcomes } from "./attempts.ts";
import type { ClientLink, ClientWorld, Connection } from "./client-world.ts";

export type ChannelDeps = {
  readonly world: ClientWorld;
  readonly attempts: AttemptLog;
  readonly link: ClientLink;
  /**
   * Sends KV requests without `hasleader`, as most other clients do, so that members without a leader serve them. Like
   * them it does not recognize read replicas, and so also writes and renews leases through those.
   */
  readonly omitsLeaderHeader: boolean;
  /** Each stream has a connection of its own, as with `fetch`. */
  readonly hasSocketPerStream?: boolean;
};

export const CLOSED_BY_CLIENT = "the connection was closed";
const KV_SERVICE = "/etcdserverpb.KV/";
const CANCELLED: UnaryEnd<never> = {
  kind: "failed",
  status: { code: StatusCode.Canceled, message: "the client cancelled the call" },
  isUnsent: false,
};

export class RecordingChannel implements Channel {
  readonly #deps: ChannelDeps;
  readonly #connection: Connection;
  /** The connection of the calls that must not wait behind others. */
  #overtaking: Connection | undefined;
  readonly #onClosed: (why: string) => void;
  #state: "open" | "draining" | "closed" = "open";
  /** The open calls and streams, each with its own connection if it has one. */
  readonly #open = new Map<object, Connection | undefined>();

  constructor(deps: ChannelDeps, member: bigint, onClosed: (why: string) => void) {
    this.#deps = deps;
    this.#onClosed = onClosed;
    this.#connection = deps.world.connect(member, { link: deps.link, onLost: (why) => this.#close(why) });
  }

  get isClosing(): boolean {
    return this.#state !== "open";
  }

  get hasSocketPerCall(): boolean {
    return this.#deps.hasSocketPerStream === true;
  }

  get progress(): number {
    return this.#connection.progress ?? 0;
  }

  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    { headers, timeoutMs, overtakes }: UnaryOptions,
    done: (end: UnaryEnd<Res>) => void,
  ): Cancel {
    const isOmitted = this.#deps.omitsLeaderHeader && method.path.startsWith(KV_SERVICE);
    const onEnd = (end: UnaryEnd<Res>): void => {
      record?.(end);
      this.#release(call);
      const hidesRole = this.#deps.omitsLeaderHeader && method.path === ClusterService.memberList.path;
      done(hidesRole && end.kind === "ok" ? { ...end, response: { ...end.response, isReplica: false } } : end);
    };
    const sent = isOmitted ? { ...headers, requiresLeader: false } : headers;
    const call = (overtakes === true ? this.#otherConnection() : this.#connection).unary(
      method,
      request,
      timeoutMs,
      onEnd,
      sent,
    );
    const record = this.#begin(method.path, request as object, headers, call.proposals);
    this.#open.set(call, undefined);
    return () => {
      if (!this.#open.has(call)) return;
      call.cancel();
      record?.(CANCELLED);
      this.#release(call);
    };
  }

  stream<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    headers: CallHeaders,
    listener: StreamListener<Res>,
  ): Stream<Req> {
    const record = this.#begin(method.path, request as object, headers, []);
    /** What has arrived during a pause, which is bounded by the length of the run. */
    const held: (() => void)[] = [];
    let isPaused = false;
    let messages = 0;
    const deliver = (): void => {
      while (!isPaused && held.length > 0) held.shift()?.();
    };
    const onMessage = (response: Res): void => {
      messages++;
      if (!isHeartbeat(response as object)) record?.({ kind: "ok", response });
      held.push(() => listener.onMessage(response));
      deliver();
    };
    const onEnd = (code: number, message: string): void => {
      const status = { code, message };
      record?.({ kind: "failed", status, isUnsent: false });
      this.#release(stream);
      // A stream that fails loses what its consumer has not read.
      held.length = 0;
      listener.onEnd(status);
    };
    const own = this.hasSocketPerCall ? this.#connect() : undefined;
    const stream = (own ?? this.#connection).stream(method, { onMessage, onEnd }, headers);
    this.#open.set(stream, own);
    stream.send(request);
    return {
      get progress() {
        return messages + (own?.progress ?? 0);
      },
      write: (next) => stream.send(next),
      pause: () => {
        isPaused = true;
      },
      resume: () => {
        isPaused = false;
        deliver();
      },
      cancel: () => {
        stream.cancel();
        this.#release(stream);
      },
    };
  }

  ping(): void {
    this.#connection.ping?.();
  }

  drain(): void {
    if (this.#state === "open") this.#state = "draining";
    if (this.#open.size === 0) this.close();
  }

  close(): void {
    this.#close(CLOSED_BY_CLIENT);
  }

  #otherConnection(): Connection {
    this.#overtaking ??= this.#connect();
    return this.#overtaking;
  }

  #connect(): Connection {
    return this.#deps.world.connect(this.#connection.member, { link: this.#deps.link });
  }

  #begin(path: string, request: object, { token }: CallHeaders, proposals: readonly bigint[]): Outcomes | undefined {
    return this.#deps.attempts.begin({ member: this.#connection.member, path, request, token, proposals });
  }

  #release(call: object): void {
    this.#open.get(call)?.close();
    if (this.#open.delete(call) && this.#state === "draining") this.drain();
  }

  #close(why: string): void {
    if (this.#state === "closed") return;
    this.#state = "closed";
    this.#connection.close();
    this.#overtaking?.close();
    for (const own of this.#open.values()) own?.close();
    this.#deps.world.after(0, () => this.#onClosed(why));
  }
}

function isHeartbeat({ heartbeatMs = 0, created }: Partial<WatchResponse>): boolean {
  return heartbeatMs > 0 && !created;
}
