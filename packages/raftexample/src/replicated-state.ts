/**
 * The whole replicated state: the membership and the key-value pairs. Encodes it as snapshot data, and restores it.
 *
 *   | length u32 | members, JSON | dump of the store |
 */

import { type Members, replaceMembers, snapshotHead, splitSnapshot } from "@quorate/replicate";
import { decodeDump } from "./kv-codec.ts";
import type { KvStore } from "./kv-store.ts";

/** How many key-value pairs a snapshot encodes before it yields to the event loop. That takes a millisecond or two. */
const PAIRS_PER_SLICE = 1_000;

export class ReplicatedState {
  readonly members: Members;
  readonly #store: KvStore;
  /** Yields to the event loop. */
  readonly #pause: () => Promise<void>;

  constructor(members: Members, store: KvStore, pause: () => Promise<void>) {
    this.members = members;
    this.#store = store;
    this.#pause = pause;
  }

  /** Encodes the state at the time of the call. It yields between batches of keys, so commits continue meanwhile. */
  async snapshot(): Promise<Uint8Array> {
    const head = snapshotHead(this.members);
    const dump = this.#store.startDump(head.length);
    try {
      while (!dump.advance(PAIRS_PER_SLICE)) await this.#pause();
    } finally {
      this.#store.endDump(dump);
    }
    const data = dump.take();
    data.set(head);
    return data;
  }

  /** Replaces the state with a snapshot's. Throws for malformed data, in which case the member must stop. */
  recover(data: Uint8Array): void {
    const { members, state } = splitSnapshot(data);
    const dump = decodeDump(state);
    replaceMembers(this.members, members);
    this.#store.replace(dump);
  }
}
