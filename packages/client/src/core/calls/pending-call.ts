/** A request that has been started, and its options. */
import type { RequestKind } from "@quorate/proto";
import type { CallTrace } from "../observer.ts";
import type { RpcMethod } from "../ports.ts";
import type { WatchBarrier } from "../watch/watch-barrier.ts";
import type { CallWindow } from "./call-window.ts";
import type { Retries, RetryDeps } from "./retries.ts";

export type RequestOptions = {
  /** The timeout for all attempts together. Default: the client's timeout. */
  readonly timeoutMs?: number | undefined;
  /**
   * If no response arrives within this time, another attempt is sent while the earlier attempts continue. The time
   * doubles with each attempt, except for lease renewals. Set it only for requests that are safe to repeat.
   */
  readonly attemptMs?: number | undefined;
  /** Applying this write twice is the same as applying it once, so it may be repeated like a read. */
  readonly isIdempotent?: boolean | undefined;
  /** See `UnaryOptions`. */
  readonly flushes?: boolean | undefined;
  /**
   * Guards a request that depends on an earlier read. Pass the value that `history.doubts` had at that read. If the
   * value has changed since, the cluster may have been restored. The request is then not sent, and fails with
   * `ClusterChanged`.
   */
  readonly doubts?: number | undefined;
  /** Called if a failed attempt of this write may have been applied, even if a later attempt succeeds. */
  readonly onUnknown?: (() => void) | undefined;
  /** Receives the time at which the successful attempt was sent. Only lease renewals with `attemptMs` call it. */
  readonly onAnswered?: ((sentMs: number) => void) | undefined;
  /** A write depends on this read, so it goes to a voter even if the client prefers replicas. */
  readonly isPartOfWrite?: boolean | undefined;
  /** The client repeats this call for as long as it runs, so the call is part of no user's request. */
  readonly isBackground?: boolean | undefined;
  readonly trace?: CallTrace | undefined;
};

export type CallDeps = RetryDeps & {
  readonly barrier: WatchBarrier;
  readonly window: CallWindow;
  readonly timeoutMs: number;
};

/** A request, with everything that its attempts share. */
export type Call<Req, Res> = {
  readonly deps: CallDeps;
  readonly method: RpcMethod<Req, Res>;
  readonly request: Req;
  readonly options: RequestOptions;
  readonly kind: RequestKind;
  readonly retries: Retries;
};
