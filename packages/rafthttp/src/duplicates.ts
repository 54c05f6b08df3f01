/**
 * Notices that two live processes use one peer's ID, as when a copy of its data directory was started. A member has one
 * stream to each peer, and a new dial replaces it. So two processes take the stream from each other, several times a
 * second. A restart or a move also brings a new caller, but the old one never returns. This file only observes.
 */
import { Header, one, READER_ID, type RequestHeaders, remoteOf } from "./headers.ts";

/** Who has dialled a stream. */
export type Caller = {
  /** Equal for all dials of one process. Two processes of etcd or of a release before 0.7.0 may share it. */
  readonly process: string;
  /** Describes the process for the operator. One process can have several places, as behind a NAT. */
  readonly place: string;
  /** True if no other process can have the same `process`. */
  readonly hasId: boolean;
};

/** A caller must take the stream this often to count as live. */
const MIN_TAKEOVERS = 3;
/** A process that has lost its stream dials again at once. One that only suffers from timeouts takes longer. */
const MAX_PAUSE_MS = 1_500;
/** If only their addresses tell the callers apart, they may be the old dials of one process, queued during a pause. */
const MIN_UNCERTAIN_MS = 3_000;
const MAX_CALLERS = 4;
const MAX_TEXT = 100;

export function callerOf(headers: RequestHeaders, remoteAddress = ""): Caller {
  const address = remoteAddress.replace(/^::ffff:(?=\d+\.)/, "") || "a Unix socket";
  const url = remoteOf(headers)?.urls[0]?.slice(0, MAX_TEXT);
  const readerId = one(headers, READER_ID)?.slice(0, MAX_TEXT);
  return {
    process: `${readerId ?? ""} ${one(headers, Header.PeerUrls)?.slice(0, MAX_TEXT)}`,
    place: url === undefined ? address : `${address} (peer URL ${url})`,
    hasId: readerId !== undefined,
  };
}

export class DuplicateDetector {
  /** The callers of the current series of takeovers. */
  readonly #callers = new Map<string, Caller & { readonly takeovers: number }>();
  #holder = "";
  #firstMs = 0;
  #lastMs = Number.NEGATIVE_INFINITY;

  /** Call it when a dial replaces a stream that is still open. */
  tookOver(caller: Caller, nowMs: number): void {
    const key = caller.hasId ? caller.process : `${caller.process} ${caller.place}`;
    if (nowMs - this.#lastMs > MAX_PAUSE_MS) {
      this.#callers.clear();
      this.#firstMs = nowMs;
    } else if (key === this.#holder) return;
    this.#holder = key;
    this.#lastMs = nowMs;
    const takeovers = (this.#callers.get(key)?.takeovers ?? 0) + 1;
    if (takeovers > 1 || this.#callers.size < MAX_CALLERS) this.#callers.set(key, { ...caller, takeovers });
  }

  /** Returns the places of the processes that compete for the stream now, or none. */
  places(nowMs: number): string[] {
    const live = [...this.#callers.values()].filter(({ takeovers }) => takeovers >= MIN_TAKEOVERS);
    if (live.length < 2 || nowMs - this.#lastMs > MAX_PAUSE_MS) return [];
    const isCertain = live.some(({ process }) => process !== live[0]!.process);
    return isCertain || this.#lastMs - this.#firstMs >= MIN_UNCERTAIN_MS ? live.map(({ place }) => place).sort() : [];
  }
}
