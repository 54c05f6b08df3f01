/**
 * One watcher, which watches a key range from some revision on. As in etcd, it is in one of three states:
 * - A synced watcher gets events as they happen. It becomes a victim if they do not fit in its stream's queue.
 * - A victim holds those events until the queue has space. It then becomes unsynced, or synced if it missed nothing.
 * - An unsynced watcher reads past events from the backend, and becomes synced when it reaches the current revision.
 *   It is cancelled if the revisions that it needs are compacted.
 */

import type { KeyRange } from "../key-range.ts";
import type { EventBatch } from "./event.ts";

/** The interface through which the store queues responses for a watcher's client. */
export interface WatcherQueue {
  /** True if a watcher is waiting for space in this queue. */
  starved: boolean;
  readonly hasRoomForHistory: boolean;
  /** Queues newly committed events. Returns false, and queues nothing, if they do not fit. */
  pushEvents(watcher: Watcher, batch: EventBatch, revision: number): boolean;
  /** Queues past events. Returns false, and queues nothing, if they do not fit. */
  pushHistory(watcher: Watcher, batch: EventBatch, revision: number): boolean;
  /** Cancels a watch whose next revision was compacted. */
  pushCompacted(watcher: Watcher, compactRevision: number): void;
}

export type WatcherState = "synced" | "unsynced" | "victim";

export type Watcher = {
  readonly id: number;
  readonly stream: WatcherQueue;
  readonly range: KeyRange;
  /** The start revision that the client requested. 0 means the first revision after the watch was created. */
  readonly startRev: number;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly prevKv: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
  /** The next revision to send. Invariant: all earlier events are sent, in the stream's queue, or in `waiting`. */
  minRev: number;
  /** The revision of the last event that was sent, or else the revision before the first one to report. */
  sentRev: number;
  state: WatcherState;
  /** The events that did not fit in the stream's queue. It is set only in the state "victim". */
  waiting: { readonly batches: readonly EventBatch[]; readonly revision: number } | undefined;
  /** True if the watcher has had no event since the timer for progress notifications last fired. */
  quiet: boolean;
};

/** Returns true if the watcher's filters accept a change. `tombstone` is true for a deletion and false for a put. */
export function wants(watcher: Watcher, tombstone: boolean): boolean {
  return tombstone ? !watcher.noDelete : !watcher.noPut;
}
