/**
 * What the client's core needs from its host: connections, time and randomness. Node, a browser and the simulator
 * provide them.
 */
import type { Cancel, MethodDescriptor, Random } from "@quorate/base";

/** The gRPC status that ends a call. */
export type Status = { readonly code: number; readonly message: string };

export type RpcMethod<Req, Res> = MethodDescriptor<Req, Res>;

/** The metadata of a call. Equal headers are the same object, so a transport may cache their encoding. */
export type CallHeaders = {
  readonly token: string | undefined;
  /** etcd's `hasleader`: a member without a leader refuses the call, or ends the stream. */
  readonly requiresLeader: boolean;
};

export type UnaryOptions = {
  readonly headers: CallHeaders;
  readonly timeoutMs: number;
  /** The call must not wait behind the data of other calls, so a transport gives it another connection. */
  readonly overtakes?: boolean;
};

export type UnaryEnd<Res> =
  | { readonly kind: "ok"; readonly response: Res }
  /** `isUnsent`: the member has not seen the request and never will. */
  | { readonly kind: "failed"; readonly status: Status; readonly isUnsent: boolean };

export type StreamListener<Res> = {
  readonly onMessage: (response: Res) => void;
  readonly onEnd: (status: Status) => void;
};

export interface Stream<Req> {
  /** Changes whenever a part of a response arrives. A channel with `hasSocketPerCall` must provide it. */
  readonly progress?: number;
  /** Sends a further request. A transport that cannot, such as `fetch`, drops it. */
  write(request: Req): void;
  /** Delivers no messages until `resume`. The member stops sending when the buffers are full. */
  pause(): void;
  resume(): void;
  cancel(): void;
}

/**
 * A connection to one endpoint. Calls wait until it is established. Listeners may still be called after a cancellation.
 */
export interface Channel {
  /** The member accepts no more calls on this connection. */
  readonly isClosing: boolean;
  /** The other end has completed the transport's handshake. Absent if the transport cannot tell. */
  readonly isEstablished?: boolean;
  /** Changes whenever a part of a response arrives, or the member takes a part of a large request. */
  readonly progress?: number;
  /** Each call and stream may have its own socket, as with `fetch`, so a probe does not show that they are alive. */
  readonly hasSocketPerCall?: boolean;
  /** A browser has few sockets and cannot be made to close a live one, so the client does not check the leader. */
  readonly isInBrowser?: boolean;
  /** Asks the other end for a sign of life, which changes `progress`. It also works when no call can be made. */
  ping?(): void;
  /** Gets rid of the idle sockets that a new channel to the same endpoint would otherwise use again. */
  discardIdleSockets?(): void;
  /**
   * Sends one request and expects one response, also for the streaming method LeaseKeepAlive. Ends with
   * DeadlineExceeded after `timeoutMs`, which may be infinite.
   */
  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    options: UnaryOptions,
    done: (end: UnaryEnd<Res>) => void,
  ): Cancel;
  stream<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    headers: CallHeaders,
    listener: StreamListener<Res>,
  ): Stream<Req>;
  /** Closes the connection after its last call has ended. */
  drain(): void;
  /** Closes the connection now. Open calls end with Unavailable. */
  close(): void;
}

/** Opens a connection. `onClosed` is called once, and not synchronously, when it has failed or ended. */
export type Dial<C extends Channel = Channel> = (url: string, onClosed: (why: string) => void) => C;

export type Host = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Calls `wake` once, after `ms`. */
  readonly after: (ms: number, wake: () => void) => Cancel;
  /** Chooses lease ids, so two clients must not draw the same numbers. */
  readonly random: Random;
};
