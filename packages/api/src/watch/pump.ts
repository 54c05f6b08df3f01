/**
 * Moves responses of watches from the streams that have some to their calls, and brings watchers up that are behind. The host calls
 * `flush` when entries were applied; everything else happens by itself. Its cost is that of what is sent: streams with nothing to say are
 * never looked at. What it sends in a turn has a bound, so that a put beside a thousand watches waits for few of their events; what is
 * written while they are on their way is told afterwards, joined.
 */
import type { Cancel } from "@quorate/base";
import type { EtcdServer } from "../etcd-server.ts";

/** How often watchers that are behind are looked at anyway (etcd: 100 ms for those in the past, 10 ms for those without room). */
const CATCH_UP_MS = 100;
/** Octets that all streams together hand to their calls in one turn; the response that crosses it is still whole. */
const TURN_BYTES = 256 * 1024;

/** A stream of the service. */
export interface PumpedStream {
  /** Hands on what waits, as far as the client has room and the turn has a share left. */
  drain(): void;
  /** The member stops. */
  stop(): void;
}

export class WatchPump {
  /** Events that were handed to calls, for metrics. */
  eventsSent = 0;
  readonly #server: EtcdServer;
  readonly #open = new Set<PumpedStream>();
  /** Streams whose queue has filled since they were last drained; and an empty set, to change places with it. */
  #ready = new Set<PumpedStream>();
  #spare = new Set<PumpedStream>();
  /** Handed to calls since the share was last renewed. */
  #turnBytes = 0;
  #cancelTurn: Cancel | undefined = undefined;
  #cancelTimer: Cancel | undefined = undefined;
  #isStopped = false;

  constructor(server: EtcdServer) {
    this.#server = server;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Open streams, for metrics. */
  get size(): number {
    return this.#open.size;
  }

  /** After entries were applied: sends what they gave. */
  flush(): void {
    this.#tell();
    this.#watchOver();
  }

  /** Ends all streams, and takes no more. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTurn?.();
    this.#cancelTimer?.();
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

  /** The stream has something to send, and did not have when it was last drained. */
  ready(stream: PumpedStream): void {
    this.#ready.add(stream);
  }

  /** Whether `stream` may send more in this turn; if not, it is drained again in the next. */
  mayGoOn(stream: PumpedStream): boolean {
    if (this.#turnBytes < TURN_BYTES) return true;
    this.#ready.add(stream);
    this.wake();
    return false;
  }

  /** A stream handed a response to its call. */
  sent(bytes: number, events: number): void {
    this.#turnBytes += bytes;
    this.eventsSent += events;
    this.#server.observer?.watchSent(events);
  }

  /** There may be something to catch up with: looks in the next turn, once for all who ask in this one. */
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
    // Whoever was overtaken while it waited is behind afterwards, and reads on in the same go.
    watchable.retryVictims();
    if (!watchable.syncUnsynced()) this.wake();
    this.#tell();
    this.#watchOver();
  }

  /** Sends what waits, then what was committed meanwhile. */
  #tell(): void {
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
    // Who used the share up comes after those who had none.
    if (last !== undefined && this.#ready.delete(last)) this.#ready.add(last);
    if (this.#ready.size > 0) this.wake();
  }

  #watchOver(): void {
    if (this.#cancelTimer !== undefined || this.#isStopped || !this.#server.watchable.isBehind) return;
    this.#cancelTimer = this.#server.timers.after(CATCH_UP_MS, () => {
      this.#cancelTimer = undefined;
      this.#catchUp();
    });
  }
}
