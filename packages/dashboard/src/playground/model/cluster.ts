/**
 * Five members, their disks and their network on one modelled clock. It is deterministic: the same seed and the same
 * calls give the same run. It reads no real clock, and every call is allowed in every state.
 */
import { assert, Prng, silentTrace, type TracePoints } from "@quorate/base";
import { decodeMessage, newConfState, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import { MemoryStorage } from "@quorate/raft";
import { stateOfDisk } from "./member-state.ts";
import { Network } from "./network.ts";
import { RunningMember } from "./running-member.ts";
import { ELECTION_TICKS, MAX_EVENTS, MEMBER_IDS, type MemberId, TICK_MS } from "./settings.ts";
import {
  type Arrival,
  type ClusterState,
  type Happening,
  linkKey,
  type ModelEvent,
  type Packet,
  type Read,
} from "./state.ts";
import type { Surroundings } from "./surroundings.ts";

/**
 * If any two members can reach each other, a message is sent within this time. It is slightly more than the longest
 * election timeout.
 */
const LONGEST_SILENCE_MS = (2 * ELECTION_TICKS + 2) * TICK_MS;
const KEYS = ["x", "y", "z"];

/** A point in a simulated run. Several events can happen at the same time, so a point also counts the events so far. */
export type Moment = { readonly events: number; readonly now: number };

export class Cluster {
  readonly #around: Surroundings;
  readonly #network: Network;
  readonly #disks = new Map(MEMBER_IDS.map((id) => [id, emptyDisk()]));
  readonly #running = new Map<MemberId, RunningMember>();
  #now = 0;
  #eventsRun = 0;
  #events: readonly ModelEvent[] = [];
  #lastArrival: Arrival | undefined;
  #writes = 0;

  constructor(seed: number, trace: TracePoints = silentTrace) {
    this.#around = {
      now: () => this.#now,
      random: new Prng(seed),
      trace,
      record: (member, happening) => this.#record(member, happening),
    };
    this.#network = new Network(this.#around);
    for (const id of MEMBER_IDS) this.#start(id);
  }

  get now(): number {
    return this.#now;
  }

  get moment(): Moment {
    return { events: this.#eventsRun, now: this.#now };
  }

  get lastArrival(): Arrival | undefined {
    return this.#lastArrival;
  }

  /** Returns the state of the cluster. It is also safe to call from a trace callback, in the middle of an event. */
  state(): ClusterState {
    return {
      now: this.#now,
      members: [...this.#disks].map(([id, disk]) => this.#running.get(id)?.state() ?? stateOfDisk(id, disk)),
      packets: this.#network.packets,
      lastArrival: this.#lastArrival,
      cutLinks: this.#network.cutLinks,
      events: this.#events,
    };
  }

  /** Lets time pass. Returns whether anything but the clock has changed. */
  advance(ms: number): boolean {
    const end = this.#now + ms;
    let hasChanged = false;
    while (this.runNext(end)) hasChanged = true;
    this.#now = end;
    return hasChanged;
  }

  /** Runs events until the given point, which an earlier run with the same seed and actions has recorded. */
  advanceTo({ events, now }: Moment): void {
    while (this.#eventsRun < events) assert(this.runNext(now), "the same run has the same events");
    this.#now = now;
  }

  /** Lets time pass until one message has arrived. Returns false if no member can reach another. */
  stepMessage(): boolean {
    const before = this.#lastArrival;
    const end = this.#now + LONGEST_SILENCE_MS;
    while (this.#lastArrival === before) {
      if (!this.runNext(this.#network.packets.length > 0 ? Infinity : end)) return false;
    }
    return true;
  }

  /** Runs the next tick, disk sync, apply or message arrival. Returns false if none is due by the time `end`. */
  runNext(end: number): boolean {
    const packet = this.#network.packets[0];
    const members = [...this.#running.values()];
    const at = Math.min(packet?.arrivesAt ?? Infinity, ...members.map(({ busyAt }) => busyAt));
    if (at > end || at === Infinity) return false;
    this.#now = at;
    this.#eventsRun++;
    const member = members.find(({ busyAt }) => busyAt === at);
    if (member !== undefined) member.work();
    else this.#finish(packet!, this.#running.get(packet!.to));
    return true;
  }

  /** Sends a client's put to a member. By default the keys rotate, and the value is the request's sequence number. */
  put(id: MemberId, key?: string, value?: string): void {
    const number = ++this.#writes;
    const write = { id: number, key: key ?? KEYS[(number - 1) % KEYS.length]!, value: value ?? `${number}` };
    const member = this.#running.get(id);
    if (member === undefined) this.#record(id, { kind: "refused", write });
    else member.put(write);
  }

  /** A client sends a get to this member. A stopped member does not respond. */
  get(id: MemberId, read: Read): void {
    this.#running.get(id)?.get(read);
  }

  /** The member acts as if its election timer had run out. */
  campaign(id: MemberId): void {
    this.#running.get(id)?.campaign();
  }

  /** Crashes a member, which loses everything that is not on its disk. Messages that it has sent still arrive. */
  stop(id: MemberId): void {
    const member = this.#running.get(id);
    if (member === undefined) return;
    this.#running.delete(id);
    this.#record(id, { kind: "role", role: "stopped", term: member.state().term });
    member.stop();
  }

  restart(id: MemberId): void {
    if (this.#running.has(id)) return;
    this.#start(id);
    this.#record(id, { kind: "restarted" });
  }

  /** Cuts or restores the link in both directions. A cut loses the messages that are on it. */
  setLink(a: MemberId, b: MemberId, isCut: boolean): void {
    if (a === b || this.#network.cutLinks.has(linkKey(a, b)) === isCut) return;
    this.#record(a, { kind: isCut ? "cut" : "restored", peer: b });
    if (isCut) for (const packet of this.#network.cut(a, b)) this.#finish(packet, undefined);
    else this.#network.restore(a, b);
  }

  drop(packetId: number): void {
    const packet = this.#network.packets.find(({ id }) => id === packetId);
    if (packet !== undefined) this.#finish(packet, undefined);
  }

  /** Removes a packet from the network and delivers it. If `receiver` is undefined, the packet is lost. */
  #finish(packet: Packet, receiver: RunningMember | undefined): void {
    const isLost = receiver === undefined;
    this.#network.remove(packet);
    this.#lastArrival = { packet, at: this.#now, isLost };
    receiver?.receive(packet.bytes);
    this.#running.get(packet.from)?.report(decodeMessage(packet.bytes), isLost);
  }

  #start(id: MemberId): void {
    this.#running.set(id, new RunningMember(id, this.#disks.get(id)!, this.#network, this.#around));
  }

  #record(member: MemberId, happening: Happening): void {
    const id = (this.#events.at(-1)?.id ?? 0) + 1;
    this.#events = [...this.#events.slice(1 - MAX_EVENTS), { ...happening, id, at: this.#now, member }];
  }
}

/**
 * Returns a new disk. It starts with a snapshot at index 0 that lists the voters, so the log needs no entries that add
 * the members.
 */
function emptyDisk(): MemoryStorage {
  const disk = new MemoryStorage();
  const confState = newConfState({ voters: MEMBER_IDS.map(BigInt) });
  disk.applySnapshot(newSnapshot({ metadata: newSnapshotMetadata({ confState }) }));
  return disk;
}
