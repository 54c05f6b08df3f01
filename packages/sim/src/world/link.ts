/**
 * One direction between two members at level "messages". Each message is independently delayed, lost, duplicated,
 * reordered or replayed much later. It is decoded for each delivery, so two members never share an object.
 */
import { decodeMessage, encodeMessage, type Message, MessageType } from "@quorate/proto";
import { DEFAULT_LIMITS } from "@quorate/rafthttp";
import { drawExponential } from "./network-path.ts";
import type { Ends, Envelope, Wire } from "./network-wire.ts";

/** Carries messages from one member to another. */
export interface Link {
  /** Sends the messages of one step. Later changes to the objects have no effect. */
  send(messages: readonly Message[]): void;
  /** Breaks the connections: messages in flight are lost, and the sender is notified. */
  reset(why: string): void;
  /** Each open connection dies silently with this chance. */
  forget(chance: number): void;
  /** The sender's process has exited. Messages in flight may still arrive. */
  senderEnded(): void;
  receiverEnded(): void;
}

/** The size of a stream's queue in rafthttp. Further messages are dropped and reported to raft. */
export const MAX_IN_FLIGHT = 4_096;

/** The limit of pending replays. */
const MAX_REPLAYS = 64;
/** A replay is delayed by the first time plus a random part of the second. */
const REPLAY_AFTER_MS = 1_000;
const REPLAY_WITHIN_MS = 20_000;
/** The chance that a silent loss is reported, and the mean delay of the report. */
const REPORT_CHANCE = 0.5;
const MEAN_REPORT_MS = 50;

type Flight = { readonly envelope: Envelope; readonly bytes: Uint8Array; readonly isReplay: boolean };

export class MessageLink<Image> implements Link {
  readonly #wire: Wire<Image>;
  readonly #ends: Ends;
  readonly #flights = new Set<Flight>();
  #replays = 0;
  #silentUntilMs = 0;

  constructor(wire: Wire<Image>, ends: Ends) {
    this.#wire = wire;
    this.#ends = ends;
  }

  send(messages: readonly Message[]): void {
    for (const m of messages) this.#send(m);
  }

  reset(why: string): void {
    const flights = [...this.#flights];
    this.#flights.clear();
    this.#replays = 0;
    for (const { envelope } of flights) this.#wire.lost(this.#ends, envelope, why);
    const last = flights.at(-1);
    if (last !== undefined) this.#wire.reportUnreachable(this.#ends, last.envelope, this.#ends.back.drawDelay());
  }

  /** This level has no connections. It loses all messages until a stream's reader would dial again. */
  forget(chance: number): void {
    if (this.#ends.path.random.chance(chance))
      this.#silentUntilMs = this.#wire.timeline.nowMs + DEFAULT_LIMITS.readTimeoutMs;
  }

  senderEnded(): void {}

  /** A delayed message may reach the member's next process. Raft must tolerate that. */
  receiverEnded(): void {}

  #send(m: Message): void {
    const { isHealed, options } = this.#wire;
    const { random } = this.#ends.path;
    const envelope = this.#wire.sent(this.#ends, m);
    if (this.#flights.size - this.#replays >= MAX_IN_FLIGHT) {
      this.#wire.lost(this.#ends, envelope, "too much is on its way");
      this.#wire.reportUnreachable(this.#ends, envelope, 0);
      return;
    }
    if (this.#wire.timeline.nowMs < this.#silentUntilMs) return this.#wire.lost(this.#ends, envelope, "forgotten");
    const bytes = encodeMessage(m);
    if (this.#ends.path.isTooLarge(bytes.length)) return this.#wire.lost(this.#ends, envelope, "too large");
    this.#depart({ envelope, bytes, isReplay: false }, this.#ends.path.drawDelay());
    // Real streams never duplicate a proposal, and raft would append it twice.
    if (isHealed || m.type === MessageType.MsgProp) return;
    if (random.chance(options.duplicate)) this.#copy(envelope, bytes, false);
    if (random.chance(options.replay) && this.#replays < MAX_REPLAYS) this.#copy(envelope, bytes, true);
  }

  #copy(envelope: Envelope, bytes: Uint8Array, isReplay: boolean): void {
    const { path } = this.#ends;
    this.#wire.counts.copies++;
    if (isReplay) this.#replays++;
    const lateMs = isReplay ? REPLAY_AFTER_MS + path.random.below(REPLAY_WITHIN_MS) : 0;
    // A decoded message keeps views of its bytes, so each copy needs its own.
    this.#depart({ envelope, bytes: bytes.slice(), isReplay }, lateMs + path.drawDelay());
  }

  #depart(flight: Flight, ms: number): void {
    this.#flights.add(flight);
    const wasOpen = this.#ends.path.isOpen;
    this.#ends.path.carry(ms, () => {
      if (!this.#flights.delete(flight)) return;
      if (flight.isReplay) this.#replays--;
      this.#arrive(flight, wasOpen);
    });
  }

  #arrive({ envelope, bytes, isReplay }: Flight, wasOpen: boolean): void {
    const wire = this.#wire;
    const { to, path, back } = this.#ends;
    if (wire.isHealed && isReplay) return wire.lost(this.#ends, envelope, "nothing comes again any more");
    const obstacle = wire.obstacle(this.#ends, wasOpen);
    if (obstacle === undefined) {
      wire.arrived(this.#ends, envelope);
      return wire.host.receive(to, decodeMessage(bytes));
    }
    wire.lost(this.#ends, envelope, obstacle);
    if (obstacle === "nobody is there") {
      if (back.isOpen) wire.reportUnreachable(this.#ends, envelope, back.drawDelay());
    } else if (obstacle !== "of a removed member" && path.random.chance(REPORT_CHANCE)) {
      // After a silent loss, the sender is notified late or never.
      wire.reportUnreachable(this.#ends, envelope, drawExponential(path.random, MEAN_REPORT_MS));
    }
  }
}
