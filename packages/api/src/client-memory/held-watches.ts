/**
 * Counts the watches of one stream in the budget of its client, and also the events that queue up while the client does
 * not read. If much is unread, that queue takes no more. Its watches then catch up from the store later.
 */
import { RingQueue } from "@quorate/base";
import type { EventBatch, WatchStream } from "@quorate/mvcc";
import type { ClientMemory } from "./client-memory.ts";
import type { Holding } from "./holding.ts";

export class HeldWatches {
  /** The call may get its `holding` only after the stream has opened. */
  readonly #call: { readonly holding?: Holding | undefined };
  readonly #stream: WatchStream;
  readonly #memory: ClientMemory | undefined;
  /**
   * The events that are counted: those that blocked the call, followed by those in the stream's queue, which bounds
   * them. It exists from when the call blocks until the queue is empty.
   */
  #pinned: RingQueue<EventBatch> | undefined;

  constructor(call: { readonly holding?: Holding | undefined }, stream: WatchStream, memory: ClientMemory | undefined) {
    this.#call = call;
    this.#stream = stream;
    this.#memory = memory;
  }

  get admitsWatch(): boolean {
    return this.#call.holding?.admitsWatch ?? true;
  }

  /**
   * Call it after a request was handled, responses were sent, or the stream was closed.
   * @param isBlocked the call takes no more now.
   * @param lastSent the events that were just given to the call, if any.
   */
  update(isBlocked: boolean, lastSent?: EventBatch): void {
    const { holding } = this.#call;
    const stream = this.#stream;
    if (holding === undefined) return;
    holding.setWatches(stream.size, stream.keyBytes);
    if (isBlocked) this.#pinned ??= this.#pinAll(holding, lastSent);
    const pinned = this.#pinned;
    if (pinned === undefined) return;
    while (pinned.length > stream.queuedEvents + (isBlocked ? 1 : 0)) holding.pin(pinned.shift()!, -1);
    stream.isFrozen = isBlocked ? () => this.#memory?.hasMuchUnread === true : undefined;
    if (isBlocked || pinned.length > 0) return;
    this.#pinned = undefined;
    stream.onQueued = undefined;
  }

  #pinAll(holding: Holding, lastSent: EventBatch | undefined): RingQueue<EventBatch> {
    const pinned = new RingQueue<EventBatch>(Number.MAX_SAFE_INTEGER);
    const pin = (batch: EventBatch): void => {
      pinned.push(batch);
      holding.pin(batch, 1);
    };
    if (lastSent !== undefined) pin(lastSent);
    for (const batch of this.#stream.batches()) pin(batch);
    this.#stream.onQueued = pin;
    return pinned;
  }
}
