/**
 * The ports that the simulator puts under a member's host: a clock, a disk, a network and a backend of the simulated world, which each take their
 * time. The host itself is the server's own. It lives as long as one process.
 */
import type { EtcdServer } from "@quorate/api";
import { type Prng, silentLogger } from "@quorate/base";
import {
  type Backends,
  type HostEvents,
  type Image,
  MemberHost,
  type Opened,
  type Peers,
  type ServedMember,
  type Waiter,
} from "@quorate/host";
import type { Effects, MemberOptions, MemberStart } from "@quorate/member";
import type { Message, SnapshotMetadata } from "@quorate/proto";
import type { Append } from "@quorate/raft";
import type { MemberSettings } from "../run/plan.ts";
import type { MemberClock } from "../world/member-clock.ts";
import { drawExponential } from "../world/network-path.ts";
import type { SimLog } from "../world/sim-log.ts";
import type { Slowness } from "../world/slowness.ts";
import { openState } from "./open-state.ts";
import { SimBackend } from "./sim-backend.ts";

/** What the world offers a process, and wants to hear of it. */
export interface World {
  send(from: bigint, messages: readonly Message[]): void;
  sendSnapshot(from: bigint, message: Message, image: SimBackend): void;
  /** Whether packets get through to a peer just now. */
  isConnected(from: bigint, to: bigint): boolean;
  /** Versions of all members that `asker` knows, undefined for who does not answer. */
  versions(asker: SimHost): (string | undefined)[];
  /** The image of a received snapshot, which is on disk. */
  imageOf(index: number): SimBackend;
  /** The state of an image is in place of the present one, on disk too. */
  installed(backend: SimBackend): void;
  durable(append: Append): void;
  /** After each step, before anything that comes of it happens. */
  stepped(host: SimHost, effects: Effects<Waiter>): void;
  removed(): void;
  /** The power went inside a disk operation. */
  powerLost(): void;
  /** The process cannot go on: an assertion, a damaged row, a failed disk. */
  failed(error: unknown): void;
}

export type ProcessParts = {
  readonly id: bigint;
  readonly clock: MemberClock;
  readonly log: SimLog;
  readonly random: Prng;
  readonly settings: MemberSettings;
  readonly slowness: Slowness;
  readonly start: MemberStart & { readonly backend: SimBackend };
};

/** Takes a process's ticks, and the durations of its disk operations. */
export type ProcessObserver = {
  readonly ticked: () => void;
  readonly synced: (ms: number) => void;
  readonly committed: (ms: number) => void;
};

/** The longest that an event waits for the turn that takes it. */
const MAX_TURN_MS = 0.5;
const MEAN_COMMIT_MS = 3;
const MAX_INSTALL_MS = 200;
const MAX_VERSIONS_MS = 50;
/** Who is lost refuses connections, whether its process has ended or only a part of the network says so; otherwise nothing is heard at all. */
const REFUSED_CHANCE = 0.5;

export type SimHost = MemberHost<SimBackend, SimBackend>;
/** A process as its services and policies see it. */
export type SimServer = ServedMember<SimBackend, SimBackend> & EtcdServer;

/** One run of one member, between a start and its end. */
export class Process {
  readonly host: SimHost;
  readonly clock: MemberClock;
  readonly settings: MemberSettings;
  readonly #parts: ProcessParts;
  readonly #world: World;
  readonly #backends: SimBackends;
  #onTick: (() => void) | undefined;

  constructor(options: MemberOptions, parts: ProcessParts, world: World) {
    const { clock, log, random, start, settings } = parts;
    this.clock = clock;
    this.settings = settings;
    this.#parts = parts;
    this.#world = world;
    this.#backends = new SimBackends(parts, world, () => this.host);
    const peers = new SimPeers(parts, world);
    this.host = new MemberHost<SimBackend, SimBackend>(options, start, {
      log,
      peers,
      backends: this.#backends,
      now: () => clock.now(),
      timers: clock,
      schedule: (turn) => void clock.after((random.below(1_000) / 1_000) * MAX_TURN_MS, turn),
      logger: silentLogger,
    });
    clock.every(options.tickMs, () => {
      for (const id of peers.look(this.host.machine.parts.cluster.members.keys()))
        if (random.chance(REFUSED_CHANCE)) this.host.push({ kind: "down", id });
      this.host.push({ kind: "tick" });
      this.#onTick?.();
    });
  }

  get isDefragmenting(): boolean {
    return this.#backends.isDefragmenting;
  }

  observe({ ticked, synced, committed }: ProcessObserver): void {
    this.#onTick = ticked;
    this.#parts.log.onSynced = synced;
    this.#backends.onCommitted = committed;
  }

  /** @param afterStep the services' part. @param askVersions replaces the world's answer. */
  start(afterStep: () => void, damaged: NonNullable<HostEvents["damaged"]>, askVersions?: () => void): void {
    const { clock, random } = this.#parts;
    const host = this.host;
    const world = this.#world;
    host.start({
      appended: (append) => world.durable(append),
      stepped: (effects) => world.stepped(host, effects),
      afterStep,
      leadChanged() {},
      askVersions: () => {
        if (askVersions !== undefined) return askVersions();
        clock.after(random.below(MAX_VERSIONS_MS), () => {
          host.push({ kind: "versions", versions: world.versions(host) });
        });
      },
      damaged,
      removed: () => world.removed(),
      failed: (error) => world.failed(error),
    });
  }

  /** The backend's file is written anew: commits wait meanwhile. */
  defragment(ms: number): void {
    this.#backends.defragment(ms);
  }

  /** Ends at once: nothing that was planned happens. */
  halt(): void {
    this.host.halt();
    this.clock.stop();
    this.#parts.log.crash();
  }
}

/** The network knows who is a member: what a process adds here is when it was connected with whom. */
class SimPeers implements Peers<SimBackend> {
  readonly #id: bigint;
  readonly #clock: MemberClock;
  readonly #world: World;
  /** When a peer was first found connected, on the clock of this process; forgotten while it is not. */
  readonly #activeSince = new Map<bigint, number>();

  constructor({ id, clock }: ProcessParts, world: World) {
    this.#id = id;
    this.#clock = clock;
    this.#world = world;
  }

  send(messages: readonly Message[]): void {
    this.#world.send(this.#id, messages);
  }

  sendSnapshot(message: Message, image: SimBackend): void {
    this.#world.sendSnapshot(this.#id, message, image);
  }

  addPeer(): void {}

  updatePeer(): void {}

  removePeer(): void {}

  removeAllPeers(): void {}

  activeSince(id: bigint): number | undefined {
    return this.#activeSince.get(id);
  }

  /** @returns those who were connected when it looked before. */
  look(members: Iterable<bigint>): readonly bigint[] {
    const lost: bigint[] = [];
    for (const id of members) {
      if (id === this.#id) continue;
      if (!this.#world.isConnected(this.#id, id)) {
        if (this.#activeSince.delete(id)) lost.push(id);
      } else if (!this.#activeSince.has(id)) this.#activeSince.set(id, this.#clock.now());
    }
    return lost;
  }
}

/** Rows in memory whose commits take time, and received images that take time to be opened. */
class SimBackends implements Backends<SimBackend, SimBackend> {
  onCommitted: ((ms: number) => void) | undefined;
  readonly #parts: ProcessParts;
  readonly #world: World;
  readonly #host: () => SimHost;
  /** While a defragmentation lasts no commit begins or ends. */
  #commitsFrom = 0;

  constructor(parts: ProcessParts, world: World, host: () => SimHost) {
    this.#parts = parts;
    this.#world = world;
    this.#host = host;
    this.#adopt(parts.start.backend);
  }

  readonly sizeBytes = (): number => this.#host().backend.fileBytes;

  get isDefragmenting(): boolean {
    return this.#parts.clock.now() < this.#commitsFrom;
  }

  /** With the rows of the last finished commit. */
  takeImage(use: (image: Image<SimBackend>) => void): void {
    const image = SimBackend.copyOf(this.#host().backend);
    use({ rows: image, applied: image.committed, image });
  }

  open({ index }: SnapshotMetadata, opened: (opened: Opened<SimBackend>) => void): void {
    const { clock, random, settings } = this.#parts;
    clock.after(random.below(MAX_INSTALL_MS), () => {
      try {
        const backend = SimBackend.copyOf(this.#world.imageOf(index));
        const machine = openState(backend, settings, this.#host().machine.parts.auth.tokens);
        this.#adopt(backend);
        opened({ backend, machine });
      } catch (error) {
        this.#host().fail(error);
      }
    });
  }

  replaced(): void {
    this.#world.installed(this.#host().backend);
  }

  /** The file is written anew: commits wait meanwhile. */
  defragment(ms: number): void {
    const { clock } = this.#parts;
    this.#commitsFrom = clock.now() + ms;
    clock.after(ms, () => this.#host().backend.defragment());
  }

  /** From now on commits of this backend finish by themselves. */
  #adopt(backend: SimBackend): void {
    const { clock, random, slowness } = this.#parts;
    backend.onCommitStarted = () => {
      const wait = Math.max(0, this.#commitsFrom - clock.now()) + slowness.diskMs;
      const ms = wait + drawExponential(random, MEAN_COMMIT_MS);
      clock.after(ms, () => {
        backend.finishCommit();
        this.onCommitted?.(ms);
      });
    };
  }
}
