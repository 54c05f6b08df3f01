/**
 * etcd forgets a watch's options as soon as it is cancelled, so events in flight arrive without their previous values.
 * etcd's own client drops responses for a watch that it has cancelled; so do ours on a stream to etcd.
 */
import type { WatchRequest, WatchResponse } from "@quorate/proto";

/** The id of a progress response for all watches of its stream. */
const ALL = -1;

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
