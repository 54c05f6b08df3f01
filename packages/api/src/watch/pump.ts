/**
 * Moves responses from watch streams to their calls, and lets lagging watchers catch up. The member only has to call
 * `flush` after applying entries. Idle streams cost nothing.
 *
 * The pump sends a limited number of bytes in each turn of the event loop. So sending events to a thousand watches
 * delays a put only briefly. If more changes are committed while responses are still queued, the pump merges their
 * events and sends them afterwards.
 */
import type { Cancel } from "@quorate/base";
import type { WatchStream } from "@quorate/mvcc";
import { stopOnDamage } from "../call/checks.ts";
import type { CallRecord } from "../call-record/account.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { AccessSweep } from "./access-sweep.ts";

/**
 * How often the pump retries lagging watchers if nothing calls `wake`. etcd retries unsynced watchers every 100 ms, and
 * blocked watchers (victims) every 10 ms.
 */
const CATCH_UP_MS = 100;
/**
 * The bytes that all streams together may send in one turn of the event loop. The response that crosses the limit is
 * not split.
 */
const TURN_BYTES = 256 * 1024;

/** A watch stream that the pump drives. */
export interface PumpedStream {
  /** Sends queued responses until the client's buffers are full or `WatchPump.maySend` returns false. */
  drain(): void;
  /** Ends the stream because the member is stopping. */
  stop(): void;
  /**
   * Returns the stream's state for the report on lagging watchers, or undefined if none of its watchers can be behind.
   * Locks and elections do not implement this method.
   */
  backlog?(): Backlog | undefined;
}

export type Backlog = {
  readonly stream: WatchStream;
  readonly account: CallRecord | undefined;
  /** Whether the stream's call accepts no more responses for now. */
  readonly isBlocked: boolean;
};

export class WatchPump {
  /** Events that were handed to calls, for metrics. */
  eventsSent = 0;
  readonly accessSweep: AccessSweep;
  readonly #server: EtcdServer;
  readonly #open = new Set<PumpedStream>();
  /** `#ready` has the streams with responses to send. `#spare` is an empty set that replaces it during iteration. */
  #ready = new Set<PumpedStream>();
  #spare = new Set<PumpedStream>();
  /** The bytes sent since the budget of `TURN_BYTES` was last renewed. */
  #turnBytes = 0;
  #cancelTurn: Cancel | undefined = undefined;
  #cancelTimer: Cancel | undefined = undefined;
  #isStopped = false;

  constructor(server: EtcdServer) {
    this.#server = server;
    this.accessSweep = new AccessSweep(server);
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Open streams, for metrics. */
  get size(): number {
    return this.#open.size;
  }

  /** A live view of the open streams. */
  get streams(): Iterable<PumpedStream> {
    return this.#open;
  }

  /** Sends the events of the entries just applied. */
  flush(): void {
    this.accessSweep.update();
    try {
      this.#sendAll();
    } catch (error) {
      return this.#fail(error);
    }
    this.#scheduleCatchUp();
  }

  /** Ends all streams, and takes no more. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTurn?.();
    this.#cancelTimer?.();
    this.accessSweep.stop();
    for (const stream of [...this.#open]) stream.stop();
    this.#ready.clear();
  }

  add(stream: PumpedStream): void {
    this.#open.add(stream);
  }

  delete(stream: PumpedStream): void {
    this.#open.delete(stream);
    this.#ready.delete(stream);
  }

  /** Notes that a stream has responses to send, so that its `drain` is called in the next pass. */
  ready(stream: PumpedStream): void {
    this.#ready.add(stream);
  }

  /**
   * Returns true if this event loop turn's byte budget is not used up. Otherwise schedules `stream` for the next turn.
   */
  maySend(stream: PumpedStream): boolean {
    if (this.#turnBytes < TURN_BYTES) return true;
    this.#ready.add(stream);
    this.wake();
    return false;
  }

  /** Counts a sent response against `TURN_BYTES`, and for metrics. */
  sent(bytes: number, events: number): void {
    this.#turnBytes += bytes;
    this.eventsSent += events;
    this.#server.observer?.watchSent(events);
  }

  /** Schedules a pass that sends queued responses and syncs lagging watchers. Repeated calls schedule only one pass. */
  wake(): void {
    if (this.#cancelTurn !== undefined || this.#isStopped) return;
    this.#cancelTurn = this.#server.timers.nextTurn(() => {
      this.#cancelTurn = undefined;
      this.#catchUp();
    });
  }

  #catchUp(): void {
    this.#turnBytes = 0;
    this.#drainReady();
    const { watchable } = this.#server;
    try {
      // Retry victims (blocked watchers) first. Those that missed changes become unsynced, and catch up in this same
      // pass.
      watchable.retryVictims();
      if (!watchable.syncUnsynced()) this.wake();
      this.#sendAll();
    } catch (error) {
      return this.#fail(error);
    }
    this.#scheduleCatchUp();
  }

  /** Ends all streams after a failed read of the store, because a watcher may have skipped events. */
  #fail(error: unknown): void {
    stopOnDamage(this.#server, error);
    this.stop();
  }

  /** Sends the queued responses, and then the events that were committed meanwhile. */
  #sendAll(): void {
    this.#drainReady();
    if (this.#ready.size > 0) return;
    this.#server.watchable.publish();
    this.#drainReady();
  }

  #drainReady(): void {
    const streams = this.#ready;
    if (streams.size === 0) return;
    this.#ready = this.#spare;
    this.#spare = streams;
    let last: PumpedStream | undefined;
    this.#server.observer?.watchSendStarted();
    for (const stream of streams) {
      if (this.#turnBytes >= TURN_BYTES) this.#ready.add(stream);
      else {
        last = stream;
        stream.drain();
      }
    }
    this.#server.observer?.watchSendEnded();
    streams.clear();
    // For fairness, the stream that used up the budget moves behind the streams that could send nothing.
    if (last !== undefined && this.#ready.delete(last)) this.#ready.add(last);
    if (this.#ready.size > 0) this.wake();
  }

  #scheduleCatchUp(): void {
    if (this.#cancelTimer !== undefined || this.#isStopped || !this.#server.watchable.isBehind) return;
    this.#cancelTimer = this.#server.timers.after(CATCH_UP_MS, () => {
      this.#cancelTimer = undefined;
      this.#catchUp();
    });
  }
}
