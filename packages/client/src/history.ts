/** The past changes of keys, read by a watch that ends at a given revision. For the command line and the dashboard. */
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
  /** How long the watch may be silent. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Called first if `from` has been compacted. `kept` is the last put of each key that existed at `revision`. */
  readonly onCompacted: (revision: number, kept: AsyncIterable<Entry>) => Promise<void>;
  readonly onEvents: (events: readonly WatchEvent[]) => void | Promise<void>;
};

/** Longer than the 100 ms between the rounds in which etcd sends past events. */
const PROGRESS_INTERVAL_MS = 150;

/**
 * Reports the changes oldest first, and resolves to whether `to` was reached. A watch waits through any outage, and
 * neither etcd's gRPC proxy nor the JSON gateway reports its progress: there only an event at `to` or later ends it.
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
