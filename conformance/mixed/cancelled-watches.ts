/**
 * etcd forgets what a watch asked for as soon as it is cancelled, so events that were on their way come without their previous values. Its own
 * client drops what comes for a watch that it has cancelled; so do ours on a stream to etcd.
 */
import type { WatchRequest, WatchResponse } from "@quorate/proto";

/** The id of a progress response that speaks of all watches of its stream. */
const ALL = -1;

export class CancelledWatches {
  readonly #asked = new Set<number>();
  /** Those of them that have missed something: until they have ended, no progress holds for all. */
  readonly #cut = new Set<number>();

  sent({ requestUnion }: WatchRequest): void {
    if (requestUnion?.kind === "cancelRequest") this.#asked.add(requestUnion.value.watchId);
  }

  /** Whether the client is to hear of a response. */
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
