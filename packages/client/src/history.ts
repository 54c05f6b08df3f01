/** Reads the past changes of keys with a watch that stops at a given revision. The CLI and the dashboard use this. */
import type { KeyRange } from "./bytes.ts";
import { ClientError } from "./core/errors.ts";
import type { Entry, WatchEvent } from "./entry.ts";
import { realHost } from "./host.ts";
import type { Keyspace } from "./keyspace.ts";

export type HistoryRequest = {
  readonly range: KeyRange;
  /** The first and the last revision. */
  readonly from: number;
  readonly to: number;
  /** The read gives up if the watch delivers nothing for this long. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Called before any events if the first revision was compacted. `kept` yields the keys at the compact revision. */
  readonly onCompacted: (revision: number, kept: AsyncIterable<Entry>) => Promise<void>;
  readonly onEvents: (events: readonly WatchEvent[]) => void | Promise<void>;
};

/** How often the watch requests progress. It must exceed the 100 ms that etcd waits between batches of past events. */
const PROGRESS_INTERVAL_MS = 150;

/**
 * Reports the changes, oldest first. Resolves to true if revision `to` was reached, and to false after a timeout.
 *
 * Without the timeout, the watch would wait through any outage. It could also wait forever behind etcd's gRPC proxy or
 * the JSON gateway. Neither answers progress requests, so the watch would need an event at `to` or later to know that
 * it is done.
 */
export async function readHistory(db: Keyspace, request: HistoryRequest): Promise<boolean> {
  const { range, signal, onCompacted, onEvents } = request;
  let hasEvents = false;
  const noteEvents = (events: readonly WatchEvent[]): void | Promise<void> => {
    hasEvents ||= events.length > 0;
    return onEvents(events);
  };
  try {
    return await readEvents(db, { ...request, onEvents: noteEvents });
  } catch (error) {
    if (!(error instanceof ClientError) || error.compactRevision === undefined || hasEvents) throw error;
    const revision = error.compactRevision;
    await onCompacted(revision, db.list({ ...range, revision, signal }));
    return readEvents(db, { ...request, from: revision + 1 });
  }
}

async function readEvents(db: Keyspace, request: HistoryRequest): Promise<boolean> {
  const { range, from, to, timeoutMs, signal, onEvents } = request;
  if (from > to) return true;
  const watch = db.watch({ ...range, fromRevision: from, progressIntervalMs: PROGRESS_INTERVAL_MS, signal });
  let cancelTimer = realHost.after(timeoutMs, () => watch.close());
  try {
    for await (const { events, revision } of watch.batches()) {
      cancelTimer();
      await onEvents(events.filter(({ modRevision }) => modRevision <= to));
      if (revision >= to) return true;
      cancelTimer = realHost.after(timeoutMs, () => watch.close());
    }
    return false;
  } finally {
    cancelTimer();
  }
}
