/**
 * Keeps the attempts of one request that have exceeded their limit. The client cannot tell a lost request from a
 * distant member, so it sends another one, and takes whichever succeeds first.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import type { Channel, Host, UnaryEnd } from "./ports.ts";
import { ignore, type Operation, Waiters } from "./task.ts";

/** Above this the oldest one is cancelled. */
const MAX_ATTEMPTS = 8;
const OVERDUE: UnaryEnd<never> = {
  kind: "failed",
  status: { code: StatusCode.DeadlineExceeded, message: "context deadline exceeded" },
  isUnsent: false,
};

export class LateAttempts<Res> {
  readonly #host: Host;
  readonly #onAnswered: (sentMs: number) => void;
  readonly #open = new Map<Cancel, Channel>();
  readonly #answers = new Waiters<Res>();

  /** @param onAnswered gets the time at which the attempt was sent whose late response is taken. */
  constructor(host: Host, onAnswered: (sentMs: number) => void = ignore) {
    this.#onAnswered = onAnswered;
    this.#host = host;
  }

  /** Ends with the first late success. Cancelling it cancels all late attempts. */
  readonly answered: Operation<Res> = (done) => {
    this.#answers.next(done);
    return () => {
      for (const cancel of this.#open.keys()) cancel();
    };
  };

  isWaitingOn(channel: Channel): boolean {
    return [...this.#open.values()].includes(channel);
  }

  /** Runs an attempt. After `limitMs` it reports a timeout, but lets the attempt continue. */
  limit(attempt: Operation<UnaryEnd<Res>>, channel: Channel, limitMs: number): Operation<UnaryEnd<Res>> {
    return (done) => {
      const sentMs = this.#host.now();
      let cancel = ignore;
      const cancelTimer = this.#host.after(limitMs, () => {
        const [oldest = ignore] = this.#open.set(cancel, channel).keys();
        if (this.#open.size > MAX_ATTEMPTS && this.#open.delete(oldest)) oldest();
        done({ value: OVERDUE });
      });
      cancel = attempt((result) => {
        cancelTimer();
        if (!this.#open.delete(cancel)) done(result);
        else if (result.error === undefined && result.value.kind === "ok") {
          this.#onAnswered(sentMs);
          this.#answers.wake({ value: result.value.response });
        }
      });
      return () => {
        cancelTimer();
        cancel();
      };
    };
  }
}
