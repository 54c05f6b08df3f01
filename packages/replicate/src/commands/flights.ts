/**
 * Tracks the commands that this replica has given to raft and not applied yet, and tells a lost one from one that is
 * merely waiting. Repeating a waiting command would add load just when there is too much.
 *
 * A command in the leader's log stays there until the term ends, and the leader tells its followers what it has
 * appended (forwarding.ts). Commands keep their order on the way. So a command counts as lost only if:
 * - the term has changed, and the new leader's first entry is applied without it;
 * - a later command was applied before it;
 * - the leader has not confirmed it, although it has had the time to cross a slow link; or
 * - several of the replica's timeouts have passed, which only a call with a longer timeout outlasts.
 */
import { SerialMap } from "@quorate/base";
import type { Amount } from "./send-window.ts";

/** A forwarded command is repeated after this delay, but a receipt always gets `RETRY_TICKS` to arrive. */
const RETRY_MS = 2_000;
const RETRY_TICKS = 3;
/** No attempt keeps its place in the window for more timeouts than this, whatever has become of it. */
const MAX_TIMEOUTS = 4;

/** One attempt. It outlives a caller who gives up, since it still loads the cluster, but does not hold the command. */
export type Flight = Amount & {
  readonly sequence: number;
  /** The size of this command. The fields of `Amount` also count all commands that were ahead of it. */
  readonly ownBytes: number;
  readonly sentMs: number;
  /** When the work on the commands ahead began, as far as this replica can tell. */
  readonly startMs: number;
  readonly sentTick: number;
  isInLog: boolean;
  readonly requestedAt: number;
  /** How long the caller waited, once it has given up. */
  patienceMs: number | undefined;
};

export type FlightsDeps = {
  readonly tickMs: number;
  readonly timeoutMs: number;
  readonly slowBytesPerMs: number;
  readonly onLost: (sequence: number) => void;
};

export class Flights implements Amount {
  readonly #deps: FlightsDeps;
  /** By sequence number, in the order of sending. */
  readonly #flights = new SerialMap<Flight>();
  #bytes = 0;
  #landedMs = 0;
  /** The longest wait for a landing during the flight that has landed last, roughly, and when that wait ended. */
  #gap = { ms: 0, endMs: 0 };
  /** Delays are counted in ticks, because no receipt can arrive while a slow command blocks the event loop. */
  #ticks = 0;
  /** When this replica last learned that another command has reached the leader. */
  #progressTick = 0;

  constructor(deps: FlightsDeps) {
    this.#deps = deps;
  }

  get commands(): number {
    return this.#flights.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get gapMs(): number {
    return this.#gap.ms;
  }

  /** @param isInLog true on the leader, whose own commands cross no link. */
  add(
    { sequence, requestedAt }: Pick<Flight, "sequence" | "requestedAt">,
    ownBytes: number,
    isInLog: boolean,
    nowMs: number,
  ): void {
    this.#bytes += ownBytes;
    this.#flights.add(sequence, {
      commands: this.commands + 1,
      bytes: this.#bytes,
      sequence,
      ownBytes,
      sentMs: nowMs,
      startMs: Math.max(this.#landedMs, this.#flights.oldest?.sentMs ?? nowMs),
      sentTick: this.#ticks,
      isInLog,
      requestedAt,
      patienceMs: undefined,
    });
  }

  /** Forgets an attempt that raft has not accepted. */
  remove(sequence: number): void {
    this.#bytes -= this.#flights.get(sequence)?.ownBytes ?? 0;
    this.#flights.delete(sequence);
  }

  abandon(sequence: number, nowMs: number): void {
    const flight = this.#flights.get(sequence);
    if (flight !== undefined) flight.patienceMs = nowMs - flight.requestedAt;
  }

  /** The leader has appended this command. If one of the earlier ones is missing, `land` will notice that. */
  confirm(sequence: number): void {
    const confirmed = this.#flights.get(sequence);
    if (confirmed === undefined || confirmed.isInLog) return;
    this.#progressTick = this.#ticks;
    confirmed.isInLog = true;
    for (const flight of this.#flights.values()) {
      if (flight.sequence >= sequence) return;
      flight.isInLog = true;
    }
  }

  /** Ends the flight of a command that has been applied, and returns it. */
  land(sequence: number, nowMs: number): Flight | undefined {
    const flight = this.#flights.get(sequence);
    if (flight === undefined) return undefined;
    // A repeated command may land by its first copy, which says nothing about the newer commands ahead of its second.
    while (this.#flights.oldest!.sequence < sequence) this.#lose(this.#flights.oldest!);
    this.remove(sequence);
    const gapMs = nowMs - Math.max(this.#landedMs, flight.sentMs);
    if (gapMs > this.#gap.ms || this.#gap.endMs <= flight.sentMs) this.#gap = { ms: gapMs, endMs: nowMs };
    this.#landedMs = nowMs;
    // Leaders of earlier releases send no receipts.
    if (!flight.isInLog) this.#progressTick = this.#ticks;
    return flight;
  }

  loseAll(): void {
    for (const flight of this.#flights.values()) this.#lose(flight);
  }

  tick(): void {
    this.#ticks++;
    const { tickMs, timeoutMs } = this.#deps;
    let unconfirmedBytes = 0;
    for (const flight of this.#flights.values()) {
      if ((this.#ticks - flight.sentTick) * tickMs > MAX_TIMEOUTS * timeoutMs) {
        this.#lose(flight);
        continue;
      }
      if (flight.isInLog) continue;
      unconfirmedBytes += flight.ownBytes;
      const ticks = this.#ticks - Math.max(flight.sentTick, this.#progressTick);
      if (ticks >= RETRY_TICKS && ticks * tickMs >= this.#retryMs(unconfirmedBytes)) this.#lose(flight);
    }
  }

  /** Even the largest command is repeated once before it times out. */
  #retryMs(bytes: number): number {
    const { slowBytesPerMs, timeoutMs } = this.#deps;
    return RETRY_MS + Math.min(Math.floor(bytes / slowBytesPerMs), Math.max(0, timeoutMs - 2 * RETRY_MS));
  }

  #lose({ sequence }: Flight): void {
    this.remove(sequence);
    this.#deps.onLost(sequence);
  }
}
