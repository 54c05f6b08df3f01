/**
 * Decides when a long request to a peer, such as a snapshot, has been lost with its connection.
 *
 * Silence alone does not show that. The kernel's buffers hide the progress of a thin link, and the receiver may be
 * saving or computing. Only the receiver knows whether it is waiting for bytes, and it drops a request whose bytes have
 * stopped. So a sender that sees no progress asks the receiver, on a new connection, whether it still has the request.
 * Interim responses on the same connection would be simpler, but some reverse proxies fail on them.
 */
import type { Cancel } from "@quorate/base";

/** A receiver drops a request after this many read timeouts without a byte. Under heavy loss, TCP pauses for one. */
export const STALLED_READ_TIMEOUTS = 3;
/** The inquiries that must find the request gone. During the first, it or its response may have been under way. */
const GONE_INQUIRIES = 2;
/** If the receiver cannot tell, the sender gives up after its socket has accepted nothing for this many inquiries. */
const BLOCKED_INQUIRIES = 12;
const MAX_PATIENCE = 16;

/** etcd and releases before 0.4.0 do not support the inquiry. */
export type InquiryResult = "open" | "gone" | "unsupported" | "unreachable";

export type LongRequest = {
  /** Changes whenever bytes are sent. */
  readonly progress: () => number;
  /** A part of the body has yet to be sent. */
  readonly isSending: () => boolean;
  readonly inquire: (done: (result: InquiryResult) => void) => void;
  readonly giveUp: () => void;
};

export class RequestWatchdog {
  readonly #after: (ms: number, wake: () => void) => Cancel;
  readonly #intervalMs: number;
  /** It doubles with each loss in a row, because a proxy that buffers a request hides it from the receiver. */
  #patience = 1;

  constructor(intervalMs: number, after: (ms: number, wake: () => void) => Cancel) {
    this.#intervalMs = intervalMs;
    this.#after = after;
  }

  /** Call the result when the request has ended. */
  watch(request: LongRequest): Cancel {
    let isOver = false;
    let cancelTimer: Cancel;
    const wait = (misses: number): void => {
      const progress = request.progress();
      const decide = (result: InquiryResult): void => {
        if (isOver) return;
        if (result === "open" || progress !== request.progress()) return wait(0);
        // On a congested link an inquiry can time out while the request advances.
        if (result === "unreachable" || (result === "unsupported" && !request.isSending())) return wait(misses);
        const limit = this.#patience * (result === "gone" ? GONE_INQUIRIES : BLOCKED_INQUIRIES);
        if (misses + 1 < limit) return wait(misses + 1);
        this.#patience = Math.min(2 * this.#patience, MAX_PATIENCE);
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

  /** A long request has had its response. */
  responded(): void {
    this.#patience = 1;
  }
}
