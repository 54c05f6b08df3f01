/** A watch as an async iterable. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Cancel } from "@quorate/base";
import { type Event, FilterType, newWatchCreateRequest } from "@quorate/proto";
import { checkOptions, checkTimeout, checkWhole, intervalOf, type KeyRange, RANGE_OPTIONS } from "./bytes.ts";
import { type ClientError, clientClosed, invalidArgument } from "./core/errors.ts";
import { ignore } from "./core/task.ts";
import { watchFromList } from "./core/watch/initial-watch.ts";
import type { WatchListener } from "./core/watch/watch.ts";
import { WatchEvent } from "./entry.ts";
import { Feed } from "./feed.ts";
import { interruptible } from "./iterators.ts";
import { choose } from "./op.ts";
import { checkSignal, deferred, onAbort, type Scope } from "./scope.ts";

export type WatchOptions = KeyRange & {
  /**
   * The first revision to report. By default the watch starts now, and sees every write that this client starts later.
   */
  readonly fromRevision?: number | undefined;
  /** Begins with a put event for each key that exists, all in the first batch. */
  readonly initial?: boolean | undefined;
  readonly only?: "put" | "delete" | undefined;
  /** Adds to each event the entry that it replaces. */
  readonly previous?: boolean | undefined;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the cause when the watch is interrupted, and with undefined when it is established or resumed. */
  readonly onStatus?: ((interruption: ClientError | undefined) => void) | undefined;
  /** How often an idle watch asks for the current revision, which `batches` reports. Default: 10 s. */
  readonly progressIntervalMs?: number | undefined;
};

/** The next events, up to and including `revision`. The events of one transaction are always in the same batch. */
export type WatchBatch = { readonly events: readonly WatchEvent[]; readonly revision: number };

const OPTIONS = ["fromRevision", "initial", "only", "previous", "signal", "onStatus", "progressIntervalMs"] as const;
const FILTERS = { put: FilterType.NODELETE, delete: FilterType.NOPUT };
/** The estimated memory use of a queued event, not counting its key and value. */
const EVENT_BYTES = 200;

/**
 * A watch starts as soon as it is created, and is closed when its `for await` loop is left. The loop throws `Compacted`
 * if the next events are no longer available.
 */
export class Watch implements AsyncIterable<WatchEvent> {
  /** Resolves when the watch is established. The result is the revision after which the watch reports changes. */
  readonly ready: Promise<number>;
  /** @internal Whether the member of the current stream has agreed to send heartbeats. */
  hasHeartbeats = false;
  readonly #feed = new Feed<{ readonly events: readonly Event[]; readonly revision: number }>();
  readonly #cleanups: (Cancel | undefined)[] = [];

  /** @internal */
  constructor(scope: Scope, options: WatchOptions) {
    checkOptions(options, RANGE_OPTIONS, OPTIONS);
    const { fromRevision, initial, only } = options;
    if (initial === true && (fromRevision !== undefined || only === "delete"))
      throw invalidArgument(
        '"initial" begins with the current values, so it does not go with "fromRevision" or only: "delete"',
      );
    const signal = checkSignal(options.signal);
    const { key, rangeEnd = new Uint8Array(0) } = intervalOf(options);
    const request = newWatchCreateRequest({
      key,
      rangeEnd,
      startRevision: checkWhole(fromRevision, "fromRevision", 0) ?? 0,
      filters: only === undefined ? [] : [choose(FILTERS, only, 'option "only"')],
      prevKv: options.previous === true,
    });
    const progressIntervalMs = checkTimeout(options.progressIntervalMs, "progressIntervalMs");
    const report = deferred(options.onStatus, "onStatus");
    this.ready = new Promise((resolve, reject) => {
      const listener: WatchListener = {
        progressIntervalMs,
        onConnected: (revision) => {
          resolve(revision);
          report?.(undefined);
        },
        onResponse: ({ created, heartbeatMs }) => {
          if (created) this.hasHeartbeats = heartbeatMs > 0;
        },
        onInterrupted: report,
        onEvents: (events, revision) => {
          // Resolve `ready` now. A large initial batch pauses the stream until the user's loop starts, so waiting for
          // `onConnected` could deadlock.
          if (initial === true) resolve(revision);
          this.#feed.push({ events, revision }, events.reduce(addSize, EVENT_BYTES));
        },
        onError: (error) => {
          reject(error);
          this.#feed.end(error);
          this.#cleanUp();
        },
      };
      const control =
        initial === true ? watchFromList(scope.rpc, request, listener) : scope.rpc.watch(request, listener);
      this.#feed.attach(control);
      const close = (): void => this.close();
      this.#cleanups.push(
        () => control.close(),
        () => reject(clientClosed()),
        scope.add(close),
        onAbort(signal, close),
      );
    });
    // The watch may have failed synchronously, before the cleanups above were registered.
    if (this.#feed.hasEnded) this.#cleanUp();
    // Avoid an unhandled rejection. Most callers get the error from their loop, and never await `ready`.
    this.ready.catch(ignore);
    if (signal?.aborted === true) this.close();
  }

  [Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void> {
    return interruptible(this.#events(), () => this.close());
  }

  /** Iterates by batches instead of events. A batch without events tells how far the watch has advanced. */
  batches(): AsyncGenerator<WatchBatch, void> {
    return interruptible(this.#batches(), () => this.close());
  }

  close(): void {
    this.#feed.discard();
    this.#cleanUp();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async *#events(): AsyncGenerator<WatchEvent, void> {
    for await (const { events } of this.#batches())
      for (const event of events) if (!this.#feed.isDiscarded) yield event;
  }

  async *#batches(): AsyncGenerator<WatchBatch, void> {
    try {
      for await (const { events, revision } of this.#feed.read())
        yield { events: events.map((event) => new WatchEvent(event)), revision };
    } finally {
      this.close();
    }
  }

  #cleanUp(): void {
    for (const cleanup of this.#cleanups.splice(0)) cleanup?.();
  }
}

function addSize(sum: number, { kv, prevKv }: Event): number {
  return sum + EVENT_BYTES + (kv?.key.length ?? 0) + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
}
