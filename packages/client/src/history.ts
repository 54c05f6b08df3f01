/** Reads the past changes of keys with a watch that stops at a given revision. The CLI and the dashboard use this. */
import type { Cancel } from "@quorate/base";
import type { KeyRange } from "./bytes.ts";
import { ClientError } from "./core/errors.ts";
import { ignore } from "./core/task.ts";
import type { Entry, WatchEvent } from "./entry.ts";
import type { Keyspace } from "./keyspace.ts";
import { realHost } from "./transport/host.ts";
import type { Watch } from "./watch.ts";

export type HistoryRequest = {
  readonly range: KeyRange;
  /** The first and the last revision. */
  readonly from: number;
  readonly to: number;
  /** The read fails if the watch cannot be started or resumed within this time. */
  readonly timeoutMs: number;
  /** The read ends if a watch without heartbeats is established, and delivers nothing for this long. */
  readonly silenceMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Called before any events if the first revision was compacted. `kept` yields the keys at the compact revision. */
  readonly onCompacted: (revision: number, kept: AsyncIterable<Entry>) => Promise<void>;
  readonly onEvents: (events: readonly WatchEvent[]) => void | Promise<void>;
};

/** How often the watch requests progress. It must exceed the 100 ms that etcd waits between batches of past events. */
const PROGRESS_INTERVAL_MS = 150;
/** A link may fail during every large response. So the read fails after this many resumptions without progress. */
const MAX_RESUMPTIONS = 5;

/**
 * Reports the changes, oldest first. Resolves to true if revision `to` was reached.
 *
 * etcd's gRPC proxy and its JSON gateway do not answer progress requests. A watch there knows that it is done only
 * after an event at `to` or later. If it falls silent instead, this resolves to false, and changes may be missing.
 * @throws ClientError if the watch does not work.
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
  const { range, from, to, signal, onEvents } = request;
  if (from > to) return true;
  const onStatus = (interruption: ClientError | undefined): void => limits.onStatus(interruption);
  const watch = db.watch({ ...range, fromRevision: from, progressIntervalMs: PROGRESS_INTERVAL_MS, signal, onStatus });
  const limits = new WaitLimits(watch, request);
  try {
    limits.start();
    for await (const { events, revision } of watch.batches()) {
      limits.stop();
      await onEvents(events.filter(({ modRevision }) => modRevision <= to));
      if (revision >= to) return true;
      limits.start();
    }
    if (limits.failure !== undefined) throw limits.failure;
    return false;
  } finally {
    limits.stop();
  }
}

/** Closes a watch whose next batch takes too long. A watch by itself would wait through any outage. */
class WaitLimits {
  /** Why the watch was closed. It stays undefined if the watch worked, but was silent. */
  failure: ClientError | undefined;
  readonly #watch: Watch;
  readonly #request: HistoryRequest;
  /** Undefined while the watch is established. */
  #interruption: ClientError | undefined = new ClientError("Timeout", "the watch did not start in time");
  /** The resumptions during this wait. It is undefined while nobody waits. */
  #resumptions: number | undefined;
  #cancelTimer: Cancel = ignore;

  constructor(watch: Watch, request: HistoryRequest) {
    this.#watch = watch;
    this.#request = request;
  }

  start(): void {
    this.#resumptions = 0;
    this.#startTimer();
  }

  stop(): void {
    this.#resumptions = undefined;
    this.#cancelTimer();
  }

  onStatus(interruption: ClientError | undefined): void {
    const isRepeated = (interruption === undefined) === (this.#interruption === undefined);
    this.#interruption = interruption;
    if (this.#resumptions === undefined || isRepeated) return;
    if (interruption !== undefined && this.#resumptions++ === MAX_RESUMPTIONS) this.#close();
    else this.#startTimer();
  }

  #startTimer(): void {
    const { timeoutMs, silenceMs } = this.#request;
    const isEstablished = this.#interruption === undefined;
    this.#cancelTimer();
    // With heartbeats, the member reports its progress, and the watch itself notices a dead connection. A long wait
    // then only means that a large batch is crossing a slow link.
    if (isEstablished && this.#watch.hasHeartbeats) return;
    this.#cancelTimer = realHost.after(isEstablished ? silenceMs : timeoutMs, () => this.#close());
  }

  #close(): void {
    this.stop();
    this.failure = this.#interruption;
    this.#watch.close();
  }
}
