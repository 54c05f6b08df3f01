/**
 * The peer network of a simulated cluster. It owns each direction between two members, with its messages in flight and
 * its faults. It does not interpret messages, and members never share an object.
 */

import { assert, idToHex, type Prng } from "@quorate/base";
import type { PeerLink } from "@quorate/control";
import { type Message, MessageType } from "@quorate/proto";
import { DEFAULT_LIMITS } from "@quorate/rafthttp";
import type { NetworkOptions } from "../plan/plan.ts";
import type { TraceSink } from "../trace/trace-event.ts";
import { Bandwidth } from "./bandwidth.ts";
import { ByteLink } from "./byte-link.ts";
import type { Timeline } from "./event-queue.ts";
import { type Link, MessageLink } from "./link.ts";
import { Path, type Undo } from "./network-path.ts";
import { type Ends, type NetworkCounts, type NetworkHost, Wire } from "./network-wire.ts";
import { Pipeline, SNAPSHOTS, type Transfer } from "./pipeline.ts";

export type { Undo } from "./network-path.ts";
export type { NetworkCounts, NetworkHost } from "./network-wire.ts";

type Direction<Image> = { readonly ends: Ends; readonly link: Link; readonly snapshots: Pipeline<Image> };

/** A path with its sender and receiver. */
type Way = { readonly from: bigint; readonly to: bigint; readonly path: Path };

type Pairs<T> = Map<bigint, Map<bigint, T>>;

export class SimNetwork<Image> {
  readonly #wire: Wire<Image>;
  readonly #random: Prng;
  /** Both maps are by sender and receiver, and are filled on first use. */
  readonly #ways: Pairs<Way> = new Map();
  readonly #directions: Pairs<Direction<Image>> = new Map();
  /** Cut off for the rest of the run. */
  readonly #isolated = new Set<bigint>();

  /** @param random is owned by the network from now on. */
  constructor(timeline: Timeline, random: Prng, options: NetworkOptions, host: NetworkHost<Image>, trace: TraceSink) {
    this.#random = random;
    this.#wire = new Wire(timeline, options, host, trace);
  }

  /** `heal` does not revive forgotten connections. They have all been given up by this time. */
  get forgottenUntilMs(): number {
    return this.#wire.forgottenUntilMs;
  }

  get counts(): Readonly<NetworkCounts> {
    return this.#wire.counts;
  }

  /**
   * Sends the messages of one step of a running member. Those without a recipient are dropped. Use `sendSnapshot` for
   * MsgSnap.
   */
  send(from: bigint, messages: readonly Message[]): void {
    assert(this.#wire.host.isUp(from), "only a running process sends");
    const byReceiver = new Map<bigint, Message[]>();
    for (const m of messages) {
      assert(m.type !== MessageType.MsgSnap, "a snapshot goes with its image");
      if (m.to === 0n) continue;
      byReceiver.getOrInsert(m.to, []).push(m);
    }
    for (const [to, batch] of byReceiver) this.#direction(from, to).link.send(batch);
  }

  /** Sends a MsgSnap with its image, which is not copied. The outcome is reported through `snapshotSent`. */
  sendSnapshot(from: bigint, message: Message, image: Image, transfer?: Transfer): void {
    assert(this.#wire.host.isUp(from), "only a running process sends");
    const { ends, snapshots } = this.#direction(from, message.to);
    snapshots.send(this.#wire.sent(ends, message), message, image, transfer);
  }

  /** The transport does this when it removes a peer. */
  abortSnapshots(from: bigint, to: bigint): void {
    this.#directions.get(from)?.get(to)?.snapshots.reset("its peer was removed");
  }

  /**
   * Call it once when a process exits for any reason, before the member's next one starts. Its connections close, its
   * messages in flight may still arrive, and no report reaches the next process.
   */
  processEnded(id: bigint): void {
    this.#wire.processEnded(id);
    for (const { ends, link, snapshots } of eachOf(this.#directions)) {
      if (ends.from === id) {
        link.senderEnded();
        snapshots.senderEnded();
      } else if (ends.to === id) link.receiverEnded();
    }
  }

  /** Drops all messages from one member to another. Cuts nest: a direction reopens when all are undone. */
  cut(from: bigint, to: bigint): Undo {
    return this.#cutAll([[from, to]], () => `${this.#name(from)} to ${this.#name(to)}`);
  }

  /** Cuts `side` off from the others. With `isOneWay`, only the messages that `side` sends are lost. */
  partition(side: ReadonlySet<bigint>, others: readonly bigint[], isOneWay: boolean): Undo {
    const rest = others.filter((id) => !side.has(id));
    const pairs = [...side].flatMap((from) =>
      rest.flatMap((to): [bigint, bigint][] => [[from, to], ...(isOneWay ? [] : [[to, from] as [bigint, bigint]])]),
    );
    const names = (ids: Iterable<bigint>): string => Array.from(ids, (id) => this.#name(id)).join(",");
    return this.#cutAll(pairs, () => `${names(side)} ${isOneWay ? "to" : "and"} ${names(rest)}`);
  }

  /** For `ms`, loses the messages from one member to another that have more than `maxBytes`. */
  dropLarge(from: bigint, to: bigint, maxBytes: number, ms: number): void {
    this.#wire.timeline.after(ms, this.#way(from, to).path.limitSize(maxBytes));
    this.#wire.fault("clog", () => `${this.#name(from)} to ${this.#name(to)}, over ${maxBytes} bytes, ${ms} ms`);
  }

  /** What the transport of `at` knows of its link with `peer`. */
  linkOf(at: bigint, peer: bigint): PeerLink | undefined {
    const path = this.#ways.get(peer)?.get(at)?.path;
    if (path === undefined) return undefined;
    const connects = path.isOpen && this.isOpen(at, peer) && this.#wire.host.isUp(peer);
    return { partialBytes: path.partialBytes, dialError: connects ? undefined : "no connection in time" };
  }

  /** Holds back the messages from one member to another for `ms`, and then delivers them in a burst. */
  clog(from: bigint, to: bigint, ms: number): void {
    this.#way(from, to).path.clog(ms);
    this.#wire.fault("clog", () => `${this.#name(from)} to ${this.#name(to)}, ${ms} ms`);
  }

  /** Breaks the connections from one member to another: messages in flight are lost, and the sender is notified. */
  reset(from: bigint, to: bigint): void {
    this.#wire.fault("reset", () => `${this.#name(from)} to ${this.#name(to)}`);
    const { link, snapshots } = this.#direction(from, to);
    link.reset("reset");
    snapshots.reset("reset");
  }

  /** Each connection from or to a member dies silently with this chance. New connections work. */
  forget(id: bigint, chance: number): void {
    this.#wire.fault("reset", () => `connections of ${this.#name(id)} are forgotten`);
    this.#wire.noticesForgotten(DEFAULT_LIMITS.readTimeoutMs);
    for (const { ends, link, snapshots } of eachOf(this.#directions)) {
      if (ends.from !== id && ends.to !== id) continue;
      link.forget(chance);
      snapshots.forget(chance);
      if (ends.path.random.chance(chance)) ends.path.forgottenAtMs = this.#wire.timeline.nowMs;
    }
  }

  /** Whether the connection of a request that was sent at this time has been forgotten since. */
  isForgotten(from: bigint, to: bigint, sentMs: number): boolean {
    return sentMs <= this.#way(from, to).path.forgottenAtMs;
  }

  /** Returns the path of a direction for traffic other than raft's, if the links are slow. */
  slowPath(from: bigint, to: bigint): Path | undefined {
    return this.#wire.options.slow && this.#way(from, to).path;
  }

  /** Whether this direction is not cut. */
  isOpen(from: bigint, to: bigint): boolean {
    return this.#way(from, to).path.isOpen;
  }

  /** Undoes every cut and clog, and turns off random loss, duplicates and replays. */
  heal(): void {
    this.#wire.isHealed = true;
    for (const way of eachOf(this.#ways)) {
      way.path.heal();
      this.#isolate(way);
    }
    this.#wire.fault("join", () => "all");
  }

  /** Cuts these members off in both directions. `heal` does not undo it. */
  isolateForGood(ids: Iterable<bigint>): void {
    for (const id of ids) {
      this.#isolated.add(id);
      this.#wire.fault("cut", () => `${this.#name(id)} for good`);
    }
    for (const way of eachOf(this.#ways)) this.#isolate(way);
  }

  #cutAll(pairs: readonly (readonly [bigint, bigint])[], text: () => string): Undo {
    const undos = pairs.map(([from, to]) => this.#way(from, to).path.cut());
    this.#wire.fault("cut", text);
    let isUndone = false;
    return () => {
      if (isUndone) return;
      isUndone = true;
      for (const undo of undos) undo();
      this.#wire.fault("join", text);
    };
  }

  #direction(from: bigint, to: bigint): Direction<Image> {
    const known = this.#directions.get(from)?.get(to);
    if (known !== undefined) return known;
    assert(from !== to, "a member sends nothing to itself");
    const ends = { from, to, path: this.#way(from, to).path, back: this.#way(to, from).path };
    const wire = this.#wire;
    const link = wire.options.level === "bytes" ? new ByteLink(wire, ends) : new MessageLink(wire, ends);
    const direction = { ends, link, snapshots: new Pipeline(wire, ends, SNAPSHOTS) };
    put(this.#directions, from, to, direction);
    return direction;
  }

  #way(from: bigint, to: bigint): Way {
    const known = this.#ways.get(from)?.get(to);
    if (known !== undefined) return known;
    // Each direction has its own random stream, independent of the order of first use.
    const random = this.#random.fork(`${idToHex(from)}>${idToHex(to)}`);
    const { timeline, options } = this.#wire;
    const bandwidth = options.slow && new Bandwidth(timeline, options.slow.peerBytesPerSecond);
    const path = new Path(timeline, random, options, bandwidth);
    const way = { from, to, path };
    put(this.#ways, from, to, way);
    this.#isolate(way);
    return way;
  }

  #isolate({ from, to, path }: Way): void {
    if (this.#isolated.has(from) || this.#isolated.has(to)) path.cut();
  }

  #name(id: bigint): string {
    return this.#wire.host.laneOf(id);
  }
}

function* eachOf<T>(pairs: Pairs<T>): Generator<T> {
  for (const byReceiver of pairs.values()) yield* byReceiver.values();
}

function put<T>(pairs: Pairs<T>, from: bigint, to: bigint, value: T): void {
  const byReceiver = pairs.get(from);
  if (byReceiver === undefined) pairs.set(from, new Map([[to, value]]));
  else byReceiver.set(to, value);
}
