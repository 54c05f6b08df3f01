/**
 * Counts the watches of one stream in the budget of its client, and also the events that queue up while the client does
 * not read. If too much is unread, that queue takes no more. Its watches then catch up from the store later.
 */
import type { EventBatch, WatchStream } from "@quorate/mvcc";
import type { Holding } from "./client-memory.ts";

export class HeldWatches {
  /** The call may get its `holding` only after the stream has opened. */
  readonly #call: { readonly holding?: Holding | undefined };
  readonly #stream: WatchStream;
  // These fields have what is counted in the budget.
  #watches = 0;
  #keyBytes = 0;
  #events = 0;
  #eventBytes = 0;

  constructor(call: { readonly holding?: Holding | undefined }, stream: WatchStream) {
    this.#call = call;
    this.#stream = stream;
  }

  get admitsWatch(): boolean {
    return this.#call.holding?.admits("watches") ?? true;
  }

  /** Call it after a request was handled or responses were sent. `isBlocked` means that the call takes no more now. */
  update(isBlocked: boolean): void {
    const { holding } = this.#call;
    const stream = this.#stream;
    if (holding === undefined) return;
    if (stream.size !== this.#watches || stream.keyBytes !== this.#keyBytes) {
      holding.add("watches", stream.size - this.#watches, stream.keyBytes - this.#keyBytes, 0);
      this.#watches = stream.size;
      this.#keyBytes = stream.keyBytes;
    }
    if (!isBlocked && stream.onQueued === undefined) return;
    stream.onQueued = isBlocked ? (stream.onQueued ?? ((batch) => this.#queued(holding, batch))) : undefined;
    stream.isFrozen = isBlocked ? (stream.isFrozen ?? (() => !holding.admitsQueuedEvents())) : undefined;
    const [events, bytes] = isBlocked ? [stream.queued, Math.min(this.#eventBytes, stream.queuedBytes)] : [0, 0];
    this.#addEvents(holding, events - this.#events, bytes - this.#eventBytes);
  }

  /** Many streams may share the same events. Only the first one pays for their bytes. */
  #queued(holding: Holding, batch: EventBatch): void {
    this.#addEvents(holding, 1, batch.isCounted ? 0 : batch.encoded().length);
    batch.isCounted = true;
  }

  #addEvents(holding: Holding, count: number, bytes: number): void {
    this.#events += count;
    this.#eventBytes += bytes;
    // The events are in memory twice: as rows, and encoded for the response.
    holding.add("events", count, 0, 2 * bytes);
  }
}
