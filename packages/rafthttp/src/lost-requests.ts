/**
 * Decides when a long request to a peer, such as a snapshot, has been lost with its connection.
 *
 * The sender cannot tell from a lack of progress that the request is lost. The kernel's buffers hide the progress of a
 * slow link, and the receiver may be busy saving or computing. Only the receiver knows whether it is waiting for bytes.
 * It drops a request if no bytes arrive for too long.
 *
 * So a sender that sees no progress opens a new connection, and asks whether the receiver still has the request. We
 * call that question an inquiry. It would be simpler for the receiver to send interim (1xx) responses on the original
 * connection, but some reverse proxies cannot handle those.
 */
import type { Cancel } from "@quorate/base";

/**
 * A receiver drops a request after this many read timeouts without a byte. A single timeout is not enough, because TCP
 * can pause for that long under heavy packet loss.
 */
export const STALLED_READ_TIMEOUTS = 3;
/**
 * The sender gives up after the receiver has reported this many times that it does not have the request. One report is
 * not enough, because the request or its response may still have been in transit.
 */
const GONE_INQUIRIES = 2;
/**
 * Some receivers, such as etcd, cannot be asked whether they still have a request. The sender then gives up once its
 * socket has accepted no bytes for this many check intervals.
 */
const BLOCKED_INQUIRIES = 12;
const MAX_BACKOFF_FACTOR = 16;

/** The outcome of asking a receiver whether it still has a request. It is "unsupported" if the receiver is etcd. */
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
   * Multiplies the number of inquiries that the sender makes before it gives up. A proxy that buffers a request hides
   * it from the receiver, so a healthy request can look lost. The factor therefore doubles each time the sender gives
   * up, which gives the next attempt more time.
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
        // Neither result shows that the request is lost, so keep waiting. An inquiry can time out on a congested link
        // while the request still advances. A receiver that does not support inquiries may just be busy with a body
        // that was sent in full.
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
