/** A live local copy of a range of keys. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Cancel } from "@quorate/base";
import type { Event } from "@quorate/proto";
import {
  type Bytes,
  bytesOf,
  checkOptions,
  checkTimeout,
  checkWhole,
  intervalOf,
  type KeyRange,
  RANGE_OPTIONS,
} from "./bytes.ts";
import type { Enter } from "./core/batches.ts";
import { ClientError } from "./core/errors.ts";
import type { Interval } from "./core/requests.ts";
import type { OnStatus } from "./core/rpc.ts";
import { ignore, type Operation, operationOf, race } from "./core/task.ts";
import { Mirror } from "./core/watch/mirror.ts";
import { Entry, entryOf, WatchEvent } from "./entry.ts";
import { withinTimeout } from "./lock.ts";
import { bound, currentContext } from "./observe/context.ts";
import { CALL_OPTIONS, type CallOptions, deferred, onAbort, type Scope, type StatusOption } from "./scope.ts";

export type ViewOptions = KeyRange & StatusOption & CallOptions;

/** A view with a schema. Reading a value that does not fit throws `FailedPrecondition`. */
export type JsonView<Value> = View<Value, [key: string, value: Value]>;

/** Turns an entry into what `get` returns, and into what the iterator yields. */
type Reader<Value, Item> = { readonly value: (entry: Entry) => Value; readonly item: (entry: Entry) => Item };

export const PLAIN_ENTRIES: Reader<Entry, Entry> = { value: (entry) => entry, item: (entry) => entry };

export async function openView<Value, Item>(
  scope: Scope,
  options: ViewOptions,
  reader: Reader<Value, Item>,
): Promise<View<Value, Item>> {
  checkOptions(options, RANGE_OPTIONS, ["onStatus"], CALL_OPTIONS);
  return View.open(scope, intervalOf(options), options, reader);
}

/**
 * Reads are synchronous, and always show the range as it was at one revision. The view follows the cluster through
 * failovers, compactions and restores, and keeps its last state during an outage. Once `signal` has fired, reads throw
 * its reason.
 */
export class View<Value = Entry, Item = Entry> implements Iterable<Item> {
  readonly #reader: Reader<Value, Item>;
  readonly #scope: Scope;
  readonly #mirror: Mirror;
  readonly #controller = new AbortController();
  /** Each listener has the context in which it was added. */
  readonly #listeners = new Map<(events: readonly WatchEvent[]) => void, Enter>();
  readonly #cleanups: (Cancel | undefined)[];

  /** @internal */
  static async open<Value, Item>(
    scope: Scope,
    range: Interval,
    options: CallOptions & StatusOption,
    reader: Reader<Value, Item>,
  ): Promise<View<Value, Item>> {
    const { signal, timeoutMs } = options;
    const onStatus = deferred(options.onStatus, "onStatus");
    const mirror = new Mirror(scope.rpc, range);
    await scope.run(mirror.load(checkTimeout(timeoutMs)), signal, timeoutMs);
    return new View(scope, mirror, reader, { signal, onStatus });
  }

  private constructor(
    scope: Scope,
    mirror: Mirror,
    reader: Reader<Value, Item>,
    { signal, onStatus }: { readonly signal: AbortSignal | undefined; readonly onStatus: OnStatus | undefined },
  ) {
    this.#reader = reader;
    this.#scope = scope;
    this.#mirror = mirror;
    const end = bound((reason: ClientError | undefined) => this.#end(reason));
    const abort = (): void => {
      const reason = new ClientError("Closed", "the view was closed by its signal", { cause: signal?.reason });
      end(reason);
      onStatus?.(reason);
    };
    this.#cleanups = [scope.add(() => this.close()), onAbort(signal, abort)];
    const follow = operationOf(mirror.follow((events) => this.#notify(events), onStatus));
    this.#cleanups.push(follow(({ error }) => end(error)));
    if (signal?.aborted === true) abort();
  }

  /**
   * Fires when the view stops updating, because it was closed or the user has lost the read permission. Its `reason` is
   * a `ClientError`.
   */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /**
   * Whether the view is up to date. After an interruption, this is false until the view has caught up. It is also false
   * for a closed view.
   */
  get isCurrent(): boolean {
    return this.#mirror.isCurrent && !this.signal.aborted;
  }

  get revision(): number {
    return this.#mirror.revision;
  }

  get size(): number {
    this.signal.throwIfAborted();
    return this.#mirror.size;
  }

  get(key: Bytes): Value | undefined {
    this.signal.throwIfAborted();
    const entry = entryOf(this.#mirror.get(bytesOf(key, "key")));
    return entry && this.#reader.value(entry);
  }

  /** Yields the entries, sorted by key. */
  *[Symbol.iterator](): Generator<Item, void> {
    this.signal.throwIfAborted();
    for (const row of this.#mirror.rows()) yield this.#reader.item(new Entry(row));
  }

  /**
   * Calls `listener` with the events of each change. After a compaction or a restore, the events are only the
   * differences between the old and the new state. Returns a function that removes the listener.
   */
  onChange(listener: (events: readonly WatchEvent[]) => void): () => void {
    this.#listeners.set(listener, currentContext());
    return () => void this.#listeners.delete(listener);
  }

  /** Resolves when the view includes all changes up to `revision`. Pass the revision of a put to see your own write. */
  async waitFor(revision: number, options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL_OPTIONS);
    const { signal, timeoutMs = this.#scope.rpc.timeoutMs } = options;
    const reached = operationOf(this.#mirror.reach(checkWhole(revision ?? Number.NaN, "revision", 0)));
    const ended: Operation<void> = (done) => {
      const fail = (): void => done({ error: this.signal.reason as ClientError });
      if (!this.signal.aborted) return onAbort(this.signal, fail) ?? ignore;
      fail();
      return ignore;
    };
    await withinTimeout(
      this.#scope,
      race(reached, ended),
      { signal, timeoutMs },
      `the view did not reach revision ${revision}`,
    );
  }

  close(): void {
    this.#end(new ClientError("Closed", "the view is closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #notify(changes: readonly Event[]): void {
    if (changes.length === 0 || this.#listeners.size === 0) return;
    const events = changes.map((event) => new WatchEvent(event));
    // Listeners run in microtasks, so that their exceptions cannot break the connection's code.
    for (const listener of this.#listeners.keys())
      queueMicrotask(() => this.#listeners.get(listener)?.(() => listener(events)));
  }

  #end(reason: ClientError | undefined): void {
    for (const cleanup of this.#cleanups.splice(0)) cleanup?.();
    this.#listeners.clear();
    this.#controller.abort(reason);
  }
}
