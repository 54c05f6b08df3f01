/** The linearizable reads of one member. Each waits for its read index, and then until that index is applied. */
import { equalBytes } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import type { Ready } from "@quorate/raft";
import { MAX_WAITING_REQUESTS } from "./settings.ts";
import type { Read } from "./state.ts";

/** `index` is infinite until the leader has confirmed the read. */
type Pending = { readonly read: Read; readonly context: Uint8Array; index: number };

export class PendingReads {
  #pending: readonly Pending[] = [];
  #count = 0;

  /** Returns the context that identifies the read to raft. If too many reads wait, the oldest is dropped. */
  add(read: Read): Uint8Array {
    const context = encodeUtf8(`${++this.#count}`);
    this.#pending = [...this.#pending, { read, context, index: Infinity }].slice(-MAX_WAITING_REQUESTS);
    return context;
  }

  /** Records the read indexes of a Ready. Removes and returns the reads that the store can now serve. */
  release(readStates: Ready["readStates"], applied: number): Read[] {
    for (const { requestCtx, index } of readStates) {
      const confirmed = this.#pending.find(({ context }) => equalBytes(context, requestCtx));
      if (confirmed !== undefined) confirmed.index = index;
    }
    const released = this.#pending.filter(({ index }) => index <= applied);
    this.#pending = this.#pending.filter(({ index }) => index > applied);
    return released.map(({ read }) => read);
  }
}
