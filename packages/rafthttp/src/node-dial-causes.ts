/** Hears why peers do not answer, and passes each cause on once, not at every heartbeat. */
import type { ClientRequest } from "node:http";
import { LogDeduplicator, tlsReason } from "@quorate/tls";

/** @param url a peer URL. */
export type OnUnreachable = (url: string, why: string) => void;

/** What is left of any cause where the other end closes without a word, or before its word is read. */
const UNCLEAR: ReadonlySet<string> = new Set(["ECONNRESET", "EPIPE"]);
/** So many of these in a row are told: fewer come with every restart of a peer. */
const MAX_UNCLEAR = 10;
/** How a request ends that we gave up ourselves. */
const OURS: ReadonlySet<string> = new Set(["ECONNRESET", "ABORT_ERR"]);

export class DialCauses {
  readonly #onUnreachable: OnUnreachable;
  readonly #memory = new LogDeduplicator();
  /** Failures in a row that said nothing, by peer. */
  readonly #unclear = new Map<string, number>();

  constructor(onUnreachable: OnUnreachable) {
    this.#onUnreachable = onUnreachable;
  }

  /** @param peer the URL that the request goes to. */
  watch(request: ClientRequest, peer: string): void {
    let isAnswered = false;
    request.once("response", () => {
      isAnswered = true;
      this.#memory.forget(peer);
      this.#unclear.delete(peer);
    });
    request.once("error", (error: NodeJS.ErrnoException) => {
      // Whoever hears of it after us reads it in plain words as well.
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
      if (count < MAX_UNCLEAR || this.#memory.knows(peer, nowMs)) return;
    }
    if (this.#memory.isNews(peer, message, nowMs)) this.#onUnreachable(peer, message);
  }
}
