/** A live local copy of a range of keys. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Cancel } from "@quorate/base";
import type { Event } from "@quorate/proto";
import { type Bytes, bytesOf, checkOptions, checkWhole } from "./bytes.ts";
import { ClientError } from "./core/errors.ts";
import { Mirror } from "./core/mirror.ts";
import type { Interval } from "./core/requests.ts";
import type { OnStatus } from "./core/rpc.ts";
import { ignore, type Operation, operationOf, race } from "./core/task.ts";
import { Entry, entryOf, WatchEvent } from "./entry.ts";
import { withinTimeout } from "./lock.ts";
import {
  CALL_OPTIONS,
  type CallOptions,
  checkTimeout,
  deferred,
  onAbort,
  type Scope,
  type StatusOption,
} from "./scope.ts";

/**
 * Reads are synchronous, and always show the range as it was at one revision. The view follows the cluster through
 * failovers, compactions and restores, and keeps its last state during an outage.
 */
export class View implements Iterable<Entry> {
  readonly #scope: Scope;
  readonly #mirror: Mirror;
  readonly #controller = new AbortController();
  readonly #listeners = new Set<(events: readonly WatchEvent[]) => void>();
  readonly #cleanups: (Cancel | undefined)[];

  /** @internal */
  static async open(scope: Scope, range: Interval, options: CallOptions & StatusOption): Promise<View> {
    const { signal, timeoutMs } = options;
    const onStatus = deferred(options.onStatus, "onStatus");
    const mirror = new Mirror(scope.rpc, range);
    await scope.run(mirror.load(checkTimeout(timeoutMs)), signal);
    return new View(scope, mirror, signal, onStatus);
  }

  private constructor(scope: Scope, mirror: Mirror, signal: AbortSignal | undefined, onStatus: OnStatus | undefined) {
    this.#scope = scope;
    this.#mirror = mirror;
    const close = (): void => this.close();
    this.#cleanups = [scope.add(close), onAbort(signal, close)];
    const follow = operationOf(mirror.follow((events) => this.#notify(events), onStatus));
    this.#cleanups.push(follow(({ error }) => this.#end(error)));
    if (signal?.aborted === true) close();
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
    return this.#mirror.size;
  }

  get(key: Bytes): Entry | undefined {
    return entryOf(this.#mirror.get(bytesOf(key, "key")));
  }

  /** Yields the entries, sorted by key. */
  *[Symbol.iterator](): Generator<Entry, void> {
    for (const row of this.#mirror.rows()) yield new Entry(row);
  }

  /**
   * Calls `listener` with the events of each change. After a compaction or a restore, the events are only the
   * differences between the old and the new state. Returns a function that removes the listener.
   */
  onChange(listener: (events: readonly WatchEvent[]) => void): () => void {
    this.#listeners.add(listener);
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
    for (const listener of this.#listeners) queueMicrotask(() => this.#listeners.has(listener) && listener(events));
  }

  #end(reason: ClientError | undefined): void {
    for (const cleanup of this.#cleanups.splice(0)) cleanup?.();
    this.#listeners.clear();
    this.#controller.abort(reason);
  }
}
