/** Collects the reasons why peers do not respond, and reports each once instead of at every heartbeat. */
import type { ClientRequest } from "node:http";
import { LogDeduplicator, tlsReason } from "@quorate/tls";

/** Called with a peer's URL and the reason why the peer does not respond. */
export type OnUnreachable = (url: string, why: string) => void;

export type DialObserver = {
  /** Called instead of `OnUnreachable` if the reason has been reported already. */
  readonly onRepeat?: OnUnreachable;
  /** Called at the first response of a peer that was reported as unreachable. */
  readonly onReached?: (() => void) | undefined;
};

/**
 * These error codes do not say why the peer closed the connection. Either the peer sent no reason, or the connection
 * closed before we could read the reason.
 */
const UNCLEAR: ReadonlySet<string> = new Set(["ECONNRESET", "EPIPE"]);
/** A connection reset is reported only after this many in a row, because each restart of a peer causes a few. */
const MAX_UNCLEAR = 10;
/** The error codes that a request can get when this member aborts it. */
const OURS: ReadonlySet<string> = new Set(["ECONNRESET", "ABORT_ERR"]);

export class DialCauses {
  readonly #onUnreachable: OnUnreachable;
  readonly #observer: DialObserver;
  readonly #memory = new LogDeduplicator();
  /** The number of consecutive connection resets and broken pipes, by peer URL. */
  readonly #unclear = new Map<string, number>();

  constructor(onUnreachable: OnUnreachable, observer: DialObserver) {
    this.#observer = observer;
    this.#onUnreachable = onUnreachable;
  }

  /**
   * @param peer the URL that the request goes to.
   */
  watch(request: ClientRequest, peer: string): void {
    let isAnswered = false;
    request.once("response", () => {
      isAnswered = true;
      if (this.#memory.forget(peer)) this.#observer.onReached?.();
      this.#unclear.delete(peer);
    });
    request.once("error", (error: NodeJS.ErrnoException) => {
      // Change the error in place, so that later listeners get the readable message too.
      error.message = tlsReason(error);
      const isOurs = request.destroyed && OURS.has(error.code ?? "");
      if (!isAnswered && !isOurs) this.#failed(peer, error);
    });
  }

  #failed(peer: string, { code = "", message }: NodeJS.ErrnoException): void {
    const nowMs = performance.now();
    if (UNCLEAR.has(code)) {
      const count = (this.#unclear.get(peer) ?? 0) + 1;
      this.#unclear.set(peer, count);
      if (count < MAX_UNCLEAR) return;
      if (this.#memory.knows(peer, nowMs)) return this.#observer.onRepeat?.(peer, message);
    }
    if (this.#memory.isNews(peer, message, nowMs)) this.#onUnreachable(peer, message);
    else this.#observer.onRepeat?.(peer, message);
  }
}
