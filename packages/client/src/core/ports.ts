/**
 * What the client's core needs from its host: connections, time and randomness. Node, a browser and the simulator
 * provide them.
 */
import type { Cancel, MethodDescriptor, Random } from "@quorate/base";
import type { Observer } from "./observer.ts";

/** The gRPC status that ends a call. */
export type Status = { readonly code: number; readonly message: string };

export type RpcMethod<Req, Res> = MethodDescriptor<Req, Res>;

/** The metadata of a call. Calls with the same metadata share one object, so a transport may cache its encoding. */
export type CallHeaders = {
  readonly token: string | undefined;
  /** etcd's `hasleader`: a member without a leader refuses the call, or ends the stream. */
  readonly requiresLeader: boolean;
  readonly traceparent?: string | undefined;
};

export type UnaryOptions = {
  readonly headers: CallHeaders;
  readonly timeoutMs: number;
  /** The call must not wait behind the data of other calls, so a transport gives it another connection. */
  readonly overtakes?: boolean;
  /** The request is written at once, and not with the others at the end of this turn of the event loop. */
  readonly flushes?: boolean | undefined;
};

export type UnaryEnd<Res> =
  | { readonly kind: "ok"; readonly response: Res }
  /** `isUnsent` is true if the member has not received the request and never will. */
  | { readonly kind: "failed"; readonly status: Status; readonly isUnsent: boolean };

export type StreamListener<Res> = {
  readonly onMessage: (response: Res) => void;
  readonly onEnd: (status: Status) => void;
};

export interface Stream<Req> {
  /**
   * A counter that changes whenever part of a response arrives. It is required if each call has its own socket, as with
   * `fetch`. Probes then use other sockets, so only this counter shows that the stream is still alive.
   */
  readonly progress?: number;
  /** The bytes that have arrived during a pause. Absent if the transport cannot tell. */
  readonly heldBytes?: number;
  /** Sends a further request on the stream. The `fetch` transport cannot do that, and drops the request. */
  write(request: Req): void;
  /** Delivers no messages until `resume`. The member stops sending when the buffers are full. */
  pause(): void;
  resume(): void;
  cancel(): void;
}

/**
 * A connection to one endpoint. Calls wait until the connection is established. The listener of a call may still be
 * invoked after that call was cancelled.
 */
export interface Channel {
  /** The member accepts no more calls on this connection. */
  readonly isClosing: boolean;
  /** The other end has completed the transport's handshake. Absent if the transport cannot tell. */
  readonly isEstablished?: boolean;
  /** A counter that changes whenever part of a response arrives, or the member accepts part of a large request. */
  readonly progress?: number;
  /** Set if each call may use its own socket, as with `fetch`. One call can then succeed while another is cut off. */
  readonly hasSocketPerCall?: boolean;
  /**
   * Set in a browser, where the client skips the check whether the member has a leader. The check would occupy one of
   * the browser's few sockets. Also, the client could not make the browser close a working socket to reach another
   * member.
   */
  readonly isInBrowser?: boolean;
  /** Streams are so scarce that a watch must close its old stream before it opens a new one. */
  readonly lacksSpareStream?: boolean;
  /** Sends a ping, whose reply changes `progress`. This works even when the connection accepts no more calls. */
  ping?(): void;
  /** Closes the idle sockets that a new channel to the same endpoint would otherwise reuse. */
  discardIdleSockets?(): void;
  /**
   * Sends one request and expects one response. Lease renewals use this too, although LeaseKeepAlive is a streaming
   * method. The call ends with DeadlineExceeded after `timeoutMs`, which may be infinite.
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

/** Opens a connection. `onClosed` is called once when the connection has failed or ended, and never synchronously. */
export type Dial<C extends Channel = Channel> = (url: string, onClosed: (why: string) => void) => C;

export type Host = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Calls `wake` once, after `ms`. */
  readonly after: (ms: number, wake: () => void) => Cancel;
  /** Lease IDs are generated from this source, so two clients must not get the same sequence of numbers. */
  readonly random: Random;
  readonly observer?: Observer | undefined;
};
