/**
 * One watch: an interval of keys, from a revision on.
 *
 *                 +---------- overtaken: the queue was full ----------+
 *                 v                                                   |
 *     unsynced: reads history --reached the present--> synced: gets events as they happen
 *         |       ^                                                   |
 *         |       +---- victim: responses wait for space <---------+
 *         +--> gone: the history it needs is compacted
 */
import type { EventBatch } from "./event.ts";
import type { KeyRange } from "./key-range.ts";

/** The queue of a watcher's client, as the store fills it. */
export interface WatcherQueue {
  /** A watcher waits for capacity here. */
  starved: boolean;
  readonly hasRoomForHistory: boolean;
  /** Queues live events. Returns false, and queues nothing, if they do not fit. */
  pushEvents(watcher: Watcher, batch: EventBatch, revision: number): boolean;
  /** Queues past events. Returns false, and queues nothing, if they do not fit. */
  pushHistory(watcher: Watcher, batch: EventBatch, revision: number): boolean;
  /** Ends a watch whose history is gone. */
  pushCompacted(watcher: Watcher, compactRevision: number): void;
}

export type WatcherState = "synced" | "unsynced" | "victim";

export type Watcher = {
  readonly id: number;
  readonly stream: WatcherQueue;
  readonly range: KeyRange;
  /** What the client asked for; 0: from now on. */
  readonly startRev: number;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly prevKv: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
  /** The next revision to send. Invariant: everything below it is in its stream's queue, or has been sent. */
  minRev: number;
  state: WatcherState;
  /** A victim's pending events. */
  waiting: { readonly batches: readonly EventBatch[]; readonly revision: number } | undefined;
  /** No event since the last progress tick. */
  quiet: boolean;
};

/** True where the watcher wants changes of this kind. */
export function wants(watcher: Watcher, tombstone: boolean): boolean {
  return tombstone ? !watcher.noDelete : !watcher.noPut;
}
