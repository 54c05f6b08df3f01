/**
 * Flushes the output of all connections at the end of each event loop turn, with one write per connection. `Turn` also
 * holds the resources that the connections of a process share: the read scheduler, the usage totals, the pool of output
 * buffers, the deadline wheel and gzip.
 */
import { Deadlines, SLOT_MS } from "./deadlines.ts";
import type { Gzip } from "./gzip-queue.ts";
import { newSharedUsage, type SharedUsage } from "./http2/limits.ts";
import { BufferPool } from "./http2/output.ts";
import { NodeGzip } from "./node-gzip.ts";
import { ReadScheduler } from "./read-scheduler.ts";

/** An object with output to write. It is flushed at most once per event loop turn. */
export interface Flushable {
  flush(): void;
}

/** Connections that are not flushed within this time come first in the next turn. */
const FLUSH_MS = 15;

export class Turn {
  readonly pool: BufferPool = new BufferPool();
  /**
   * The buffered bytes and call counts of all server connections together. Server-wide limits apply to these totals.
   */
  readonly holdings: SharedUsage = newSharedUsage();
  readonly deadlines: Deadlines = new Deadlines(performance.now());
  readonly gzip: Gzip = new NodeGzip();
  readonly reads: ReadScheduler = new ReadScheduler({
    now: () => performance.now(),
    nextTurn: (turn) => void setImmediate(turn),
  });
  #dirty: Flushable[] = [];
  #isFlushing = false;
  #immediate: NodeJS.Immediate | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** Monotonic milliseconds. */
  readonly now = (): number => performance.now();

  /** Flushes `link` at the end of this event loop turn. The caller must not schedule it again before that flush. */
  schedule(link: Flushable): void {
    this.#dirty.push(link);
    // An immediate runs after all socket reads of this event loop turn, so their responses are written together.
    this.#immediate ??= setImmediate(() => {
      this.#immediate = undefined;
      this.flush();
    });
  }

  /** Writes all pending output now, so that responses made late in an event loop turn do not wait for the next turn. */
  flush(): void {
    // A flush can end a call, whose callback may ask for another. What that has scheduled is written in the next turn.
    if (this.#isFlushing) return;
    this.reads.endTurn();
    if (this.#immediate !== undefined) clearImmediate(this.#immediate);
    this.#immediate = undefined;
    const dirty = this.#dirty;
    this.#dirty = [];
    this.#isFlushing = true;
    try {
      this.#flushSome(dirty);
    } finally {
      this.#isFlushing = false;
    }
    this.#arm();
  }

  #flushSome(dirty: readonly Flushable[]): void {
    const untilMs = dirty.length > 1 ? this.now() + FLUSH_MS : 0;
    for (let i = 0; i < dirty.length; i++) {
      if (i > 0 && this.now() > untilMs) {
        for (const link of [...dirty.slice(i), ...this.#dirty.splice(0)]) this.schedule(link);
        return;
      }
      dirty[i]!.flush();
    }
  }

  /** Starts the timer that advances the deadline wheel. The timer runs only while deadlines are pending. */
  #arm(): void {
    if (this.deadlines.count === 0 || this.#timer !== undefined) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.deadlines.advance(this.now());
      this.#arm();
    }, SLOT_MS).unref();
  }
}
