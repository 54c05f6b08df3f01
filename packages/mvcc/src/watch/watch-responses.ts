/**
 * Groups events into watch responses. Small revisions share a response, because most of the cost is per response. A
 * large revision gets its own response, so that grouping does not push a response over a client's size limit. A
 * revision is never split here. Watchers with the same filters and `prevKv` share the responses and their encodings.
 */
import { EventBatch, type WatchEvent } from "./event.ts";
import { type Watcher, wants } from "./watcher.ts";

/** Revisions share a response up to this encoded size, including any `prev_kv`. Larger responses would save no time. */
export const MAX_JOINED_BYTES: number = 64 * 1024;

export class SharedResponses {
  readonly #events: readonly WatchEvent[];
  readonly #byKind: (readonly EventBatch[] | undefined)[] = [];

  /**
   * @param events The events of whole revisions, in revision order. The list must not be empty.
   */
  constructor(events: readonly WatchEvent[]) {
    this.#events = events;
  }

  /** The events that the watcher has not received, one batch per response. */
  of(watcher: Watcher): readonly EventBatch[] {
    const kind = (watcher.noPut ? 1 : 0) + (watcher.noDelete ? 2 : 0) + (watcher.prevKv ? 4 : 0);
    this.#byKind[kind] ??= joinRevisions(this.#wantedBy(watcher), watcher.prevKv);
    const batches = this.#byKind[kind];
    return watcher.minRev <= this.#events[0]!.change.main ? batches : since(batches, watcher.minRev);
  }

  #wantedBy(watcher: Watcher): readonly WatchEvent[] {
    if (!watcher.noPut && !watcher.noDelete) return this.#events;
    return this.#events.filter(({ change }) => wants(watcher, change.tombstone));
  }
}

function joinRevisions(events: readonly WatchEvent[], prevKv: boolean): readonly EventBatch[] {
  if (events.length === 0) return [];
  if (events.length === 1) return [new EventBatch(events, prevKv)];
  const batches: EventBatch[] = [];
  let start = 0;
  let bytes = 0;
  for (let at = 0; at < events.length;) {
    const { main } = events[at]!.change;
    let end = at;
    let revisionBytes = 0;
    for (; end < events.length && events[end]!.change.main === main; end++) revisionBytes += events[end]!.size(prevKv);
    if (at > start && bytes + revisionBytes > MAX_JOINED_BYTES) {
      batches.push(new EventBatch(events.slice(start, at), prevKv));
      start = at;
      bytes = 0;
    }
    bytes += revisionBytes;
    at = end;
  }
  batches.push(new EventBatch(start === 0 ? events : events.slice(start), prevKv));
  return batches;
}

/** Returns the batches without the events before revision `minRev`. */
function since(batches: readonly EventBatch[], minRev: number): readonly EventBatch[] {
  const first = batches.findIndex(({ lastRev }) => lastRev >= minRev);
  if (first < 0) return [];
  const rest = batches.slice(first);
  rest[0] = rest[0]!.since(minRev);
  return rest;
}
