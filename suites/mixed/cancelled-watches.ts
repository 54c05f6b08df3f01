/**
 * Avoids two faults of etcd with the events that are in flight when a watch is cancelled. On a stream to etcd, our
 * clients do what etcd's own client does:
 * - They drop the responses for a watch that they have cancelled, because those events lack their previous values.
 * - They never choose a watch's id, because etcd delivers those events to the next watch that has the same id.
 */
import type { WatchRequest, WatchResponse } from "@quorate/proto";

/** The id of a progress response for all watches of its stream. */
const ALL = -1;

/** Leaves the choice of a new watch's id to the server, which then never uses an id twice. */
export function withoutOwnId(request: WatchRequest): WatchRequest {
  const { requestUnion } = request;
  if (requestUnion?.kind !== "createRequest") return request;
  return { requestUnion: { kind: "createRequest", value: { ...requestUnion.value, watchId: 0 } } };
}

export class CancelledWatches {
  readonly #asked = new Set<number>();
  /** These watches have missed events: until they end, no progress response is valid for the whole stream. */
  readonly #cut = new Set<number>();

  sent({ requestUnion }: WatchRequest): void {
    if (requestUnion?.kind === "cancelRequest") this.#asked.add(requestUnion.value.watchId);
  }

  /** Whether a response is passed to the client. */
  passes({ watchId, created, canceled }: WatchResponse): boolean {
    if (created || canceled) {
      this.#asked.delete(watchId);
      this.#cut.delete(watchId);
      return true;
    }
    if (watchId === ALL) return this.#cut.size === 0;
    if (this.#asked.has(watchId)) this.#cut.add(watchId);
    return !this.#cut.has(watchId);
  }
}
