/**
 * Avoids faults of etcd with the events that are in flight when a watch is created or cancelled. On a stream to etcd,
 * our clients do what etcd's own client does:
 * - They drop the responses for a watch that they have cancelled, because those events lack their previous values.
 * - They never choose a watch's id, because etcd delivers those events to the next watch that has the same id.
 *
 * etcd also starts a watch before it notes `prev_kv` and reads the revision for its response. So a watch without a
 * start revision can get events up to that revision, which may lack their previous values. Our clients drop them.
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

export class EtcdWatches {
  readonly #asked = new Set<number>();
  /** These watches have missed events: until they end, no progress response is valid for the whole stream. */
  readonly #cut = new Set<number>();
  /** The start revisions of the watches that etcd has not created yet. It answers them in order. */
  readonly #starts: number[] = [];
  /** For each watch without a start revision, the revision at which it was created. */
  readonly #createdAt = new Map<number, number>();

  sent({ requestUnion }: WatchRequest): void {
    if (requestUnion?.kind === "cancelRequest") this.#asked.add(requestUnion.value.watchId);
    if (requestUnion?.kind === "createRequest") this.#starts.push(requestUnion.value.startRevision);
  }

  /** Returns a response without the events from before its watch's creation, or undefined if nothing is left. */
  withoutEarlyEvents(response: WatchResponse): WatchResponse | undefined {
    const { watchId, created, header } = response;
    if (created && this.#starts.shift() === 0) this.#createdAt.set(watchId, header?.revision ?? 0);
    const events = response.events.filter(({ kv }) => (kv?.modRevision ?? 0) > (this.#createdAt.get(watchId) ?? -1));
    return events.length === 0 && response.events.length > 0 ? undefined : { ...response, events };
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
