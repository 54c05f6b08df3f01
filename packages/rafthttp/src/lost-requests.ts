/**
 * Decides when a long request to a peer, such as a snapshot, has been lost with its connection.
 *
 * A lack of progress does not prove that the request is lost. The kernel's buffers hide the progress of a slow link,
 * and the receiver may be saving or computing. Only the receiver knows whether it is waiting for bytes, and it drops a
 * request whose bytes have stopped. So a sender that sees no progress asks the receiver, on a new connection, whether
 * it still has the request. We call that question an inquiry. Interim responses on the same connection would be
 * simpler, but some reverse proxies fail on them.
 */
import type { Cancel } from "@quorate/base";

/**
 * A receiver drops a request after this many read timeouts without a byte. A single timeout is not enough, because TCP
 * can pause for that long under heavy packet loss.
 */
export const STALLED_READ_TIMEOUTS = 3;
/**
 * The sender of a stalled request asks the receiver whether it still has the request, and gives up after this many
 * responses that it does not. One report is not enough, because the request or its response may still have been in
 * transit.
 */
const GONE_INQUIRIES = 2;
/**
 * Some receivers, such as etcd, cannot be asked whether they still have a request. The sender then gives up once its
 * socket has accepted no bytes for this many check intervals.
 */
const BLOCKED_INQUIRIES = 12;
const MAX_BACKOFF_FACTOR = 16;

/**
 * The outcome of asking a receiver whether it still has a request. It is "unsupported" if the receiver is etcd, or
 * Quorate before 0.4.0.
 */
export type InquiryResult = "open" | "gone" | "unsupported" | "unreachable";

export type LongRequest = {
  /** Returns a counter that changes whenever bytes are sent. */
  readonly progress: () => number;
  /** Returns true while part of the body has yet to be sent. */
  readonly isSending: () => boolean;
  readonly inquire: (done: (result: InquiryResult) => void) => void;
  readonly giveUp: () => void;
};

export class RequestWatchdog {
  readonly #after: (ms: number, wake: () => void) => Cancel;
  readonly #intervalMs: number;
  /**
   * Multiplies the number of times that the sender asks about a stalled request before it gives up. It doubles with
   * each consecutive lost request, because the request may not really be lost: the receiver cannot see a request that a
   * proxy is still buffering.
   */
  #backoffFactor = 1;

  constructor(intervalMs: number, after: (ms: number, wake: () => void) => Cancel) {
    this.#intervalMs = intervalMs;
    this.#after = after;
  }

  /** Starts watching a request. Call the returned function when the request has ended. */
  watch(request: LongRequest): Cancel {
    let isOver = false;
    let cancelTimer: Cancel;
    const wait = (misses: number): void => {
      const progress = request.progress();
      const decide = (result: InquiryResult): void => {
        if (isOver) return;
        if (result === "open" || progress !== request.progress()) return wait(0);
        // These results do not show that the request is lost, so keep waiting. On a congested link, asking the receiver
        // can time out while the request still advances. And once the whole body is sent, the receiver may just be
        // busy.
        if (result === "unreachable" || (result === "unsupported" && !request.isSending())) return wait(misses);
        const limit = this.#backoffFactor * (result === "gone" ? GONE_INQUIRIES : BLOCKED_INQUIRIES);
        if (misses + 1 < limit) return wait(misses + 1);
        this.#backoffFactor = Math.min(2 * this.#backoffFactor, MAX_BACKOFF_FACTOR);
        request.giveUp();
      };
      cancelTimer = this.#after(this.#intervalMs, () =>
        progress === request.progress() ? request.inquire(decide) : wait(0),
      );
    };
    wait(0);
    return () => {
      isOver = true;
      cancelTimer();
    };
  }

  /** Call this when a watched request gets its response. It resets the backoff. */
  responded(): void {
    this.#backoffFactor = 1;
  }
}
