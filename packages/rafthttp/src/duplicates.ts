/**
 * Notices that two live processes use one peer's ID, as when a copy of its data directory was started. A member has one
 * stream to each peer, and a new dial replaces it. So two processes take the stream from each other, several times a
 * second. A restart or a move also brings a new caller, but the old one never returns. This file only observes.
 *
 * Source addresses never tell processes apart, because one process behind a NAT or a proxy can have several.
 */
import { Header, one, READER_ID, type RequestHeaders, remoteOf } from "./headers.ts";

/** Who has dialled a stream. */
export type Caller = {
  /** Equal for all dials of one process. Two processes of etcd or of a release before 0.7.0 may share it. */
  readonly process: string;
  /** Describes the process for the operator. */
  readonly place: string;
};

/** A caller must take the stream this often to count as live. */
const MIN_TAKEOVERS = 3;
const MAX_CALLERS = 4;
const MAX_TEXT = 100;

export function callerOf(headers: RequestHeaders, remoteAddress = ""): Caller {
  const address = remoteAddress.replace(/^::ffff:(?=\d+\.)/, "") || "a Unix socket";
  const url = remoteOf(headers)?.urls[0]?.slice(0, MAX_TEXT);
  const readerId = one(headers, READER_ID)?.slice(0, MAX_TEXT);
  return {
    process: `${readerId ?? ""} ${one(headers, Header.PeerUrls)?.slice(0, MAX_TEXT)}`,
    place: url === undefined ? address : `${address} (peer URL ${url})`,
  };
}

export class DuplicateDetector {
  /** The callers of the current series of takeovers. */
  readonly #callers = new Map<string, Caller & { readonly takeovers: number }>();
  readonly #maxPauseMs: () => number;
  #holder = "";
  #lastMs = Number.NEGATIVE_INFINITY;

  /** @param maxPauseMs how long a process that has lost its stream may need to take it back. */
  constructor(maxPauseMs: () => number) {
    this.#maxPauseMs = maxPauseMs;
  }

  /** Call it when a dial replaces a stream that is still open. */
  tookOver(caller: Caller, nowMs: number): void {
    const key = caller.process;
    if (nowMs - this.#lastMs > this.#maxPauseMs()) this.#callers.clear();
    else if (key === this.#holder) return;
    this.#holder = key;
    this.#lastMs = nowMs;
    const known = this.#callers.get(key);
    if (known !== undefined || this.#callers.size < MAX_CALLERS)
      this.#callers.set(key, { ...(known ?? caller), takeovers: (known?.takeovers ?? 0) + 1 });
  }

  /** Returns the places of the processes that compete for the stream now, or none. */
  places(nowMs: number): string[] {
    const live = [...this.#callers.values()].filter(({ takeovers }) => takeovers >= MIN_TAKEOVERS);
    if (live.length < 2 || nowMs - this.#lastMs > this.#maxPauseMs()) return [];
    const places = live.map(({ place }) => place).sort();
    return places.map((place, i) => (place === places[i - 1] ? `another process at ${place}` : place));
  }
}
