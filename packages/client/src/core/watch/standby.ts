/**
 * Keeps a watch's old stream open while the watch tries a new one.
 *
 * A silent stream may only be stalled, and it can do what no new stream can: a member checks the token and the start
 * revision only when it creates a watch. So if the new stream is refused, the watch returns to the old one.
 * Meanwhile both deliver. Neither has a gap, so the watch takes each revision from the stream that brings it first.
 *
 * A `created` response does not establish the new stream, because `Compacted` can follow it. The stream is established
 * when it has caught up. An idle stream may never show that, so it also is when no refusal has come for a while.
 */
import type { Cancel } from "@quorate/base";
import { TICK_MS } from "../endpoints/connection.ts";
import type { Host } from "../ports.ts";
import { DONE, ignore, perform, type Task, Waiters } from "../task.ts";
import type { WatchStream } from "./watch-stream.ts";

/** The old stream is given up after this many further ticks of silence. */
const SILENT_TICKS = 20;
/** The new stream is established this many ticks after its creation. */
const ESTABLISHED_TICKS = 20;
/**
 * If a member answers a later probe but not the new stream, that may be waiting for the old stream's place, in a pool
 * of sockets or at a proxy. A silent old stream then makes way after these ticks and round trips.
 */
const BLOCKED = { ticks: 2, roundTrips: 4 };

type Successor = {
  readonly stream: WatchStream;
  readonly openedMs: number;
  createdTicks: number;
  blockedTicks: number;
};

export class Standby {
  readonly #host: Host;
  readonly #ticked = new Waiters();
  #stream: WatchStream | undefined;
  #successor: Successor | undefined;
  #silentTicks = 0;
  #cancelTick: Cancel = ignore;

  constructor(host: Host) {
    this.#host = host;
  }

  get stream(): WatchStream | undefined {
    return this.#stream?.isOpen ? this.#stream : undefined;
  }

  /** Takes over a stream that the watch leaves. It is closed if it is useless, or if an older one still works. */
  keep(stream: WatchStream): void {
    if (!stream.isOpen || !stream.isCreated || this.stream?.isAlive) return stream.close();
    this.close();
    this.#stream = stream;
    this.#silentTicks = 0;
    this.#scheduleTick(stream);
  }

  /** Call this before the watch opens a new stream. */
  yieldTo(stream: WatchStream): void {
    const { connection, endpoint } = stream.route;
    if (connection.channel.lacksSpareStream) this.close();
    if (this.stream === undefined) return;
    this.#successor = { stream, openedMs: this.#host.now(), createdTicks: 0, blockedTicks: 0 };
    if (!this.stream.isAlive) endpoint.identify();
  }

  /** Waits until the old stream works again, or has been given up. */
  *settle(): Task<void> {
    this.stream?.requestProgress();
    while (this.stream?.isAlive === false) yield* perform(this.#ticked.next);
  }

  /** Hands the old stream back if it works. */
  takeIfAlive(): WatchStream | undefined {
    const { stream } = this;
    if (!stream?.isAlive) return undefined;
    this.#stream = undefined;
    this.close();
    return stream;
  }

  close(): void {
    this.#cancelTick();
    this.#stream?.close();
    this.#stream = undefined;
    this.#successor = undefined;
  }

  #scheduleTick(old: WatchStream): void {
    this.#cancelTick = this.#host.after(TICK_MS, () => {
      // While the consumer has paused the watch, neither stream is read.
      if (!old.slot.isPaused) this.#count(old);
      if (this.#isNeeded(old)) this.#scheduleTick(old);
      else this.close();
      this.#ticked.wake(DONE);
    });
  }

  #count(old: WatchStream): void {
    this.#silentTicks = old.isAlive ? 0 : this.#silentTicks + 1;
    const next = this.#successor;
    if (next === undefined) return;
    if (next.stream.isCreated) next.createdTicks++;
    else if (next.stream.route.endpoint.identifiedAtMs >= next.openedMs) next.blockedTicks++;
  }

  #isNeeded(old: WatchStream): boolean {
    if (!old.isOpen || this.#silentTicks >= SILENT_TICKS) return false;
    const next = this.#successor;
    if (!next?.stream.isOpen) return true;
    const { channel, isSilent, lastRoundTripMs } = next.stream.route.connection;
    // If the new stream was answered but probes are not, the two streams may have taken the last sockets of a pool.
    const blocksCalls = channel.hasSocketPerCall && isSilent && !old.isAlive;
    if (next.stream.isCreated) return next.createdTicks < (blocksCalls ? BLOCKED.ticks : ESTABLISHED_TICKS);
    const distanceMs = BLOCKED.roundTrips * lastRoundTripMs;
    return old.isAlive || next.blockedTicks < BLOCKED.ticks + Math.ceil(distanceMs / TICK_MS);
  }
}
