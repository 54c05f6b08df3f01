/** A request that has been started, and its options. */
import type { RequestKind } from "@quorate/proto";
import type { CallWindow } from "./call-window.ts";
import type { RpcMethod } from "./ports.ts";
import type { Retries, RetryDeps } from "./retries.ts";
import type { WatchBarrier } from "./watch-barrier.ts";

export type RequestOptions = {
  /** For all attempts together. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /**
   * Sends another attempt after this long, while the earlier ones continue. The time doubles with each, except for the
   * renewal of a lease. Only for requests that may be repeated.
   */
  readonly attemptMs?: number | undefined;
  /** Applying this write twice is the same as applying it once, so it may be repeated like a read. */
  readonly isIdempotent?: boolean | undefined;
  /** The request depends on earlier reads, when `history.doubts` was this. Otherwise it fails with `ClusterChanged`. */
  readonly doubts?: number | undefined;
  /** Called if an attempt of this write may have been applied, even if a later one succeeds. */
  readonly onUnknown?: (() => void) | undefined;
  /** For a renewal with `attemptMs`: it is called with the time at which the successful attempt was sent. */
  readonly onAnswered?: ((sentMs: number) => void) | undefined;
  /** A write depends on this read, so it goes to a voter even if the client prefers replicas. */
  readonly isPartOfWrite?: boolean | undefined;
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
