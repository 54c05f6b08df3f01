/**
 * One process of a member: the server's own `MemberHost` over a simulated clock, disk, network and backend, each with
 * its own latency.
 */

import { type BucketName, copyRows, type Prng, silentLogger } from "@quorate/base";
import {
  type Backends,
  type HostEvents,
  type Image,
  MemberHost,
  type Opened,
  type Peers,
  type TransferGuard,
  type Waiter,
} from "@quorate/host";
import type { Effects, MemberOptions, MemberStart } from "@quorate/member";
import type { Message, SnapshotMetadata } from "@quorate/proto";
import type { Append } from "@quorate/raft";
import type { MemberSettings } from "../plan/plan.ts";
import type { MemberClock } from "../world/member-clock.ts";
import { drawExponential } from "../world/network-path.ts";
import type { Transfer } from "../world/pipeline.ts";
import type { SimLog } from "../world/sim-log.ts";
import type { Slowness } from "../world/slowness.ts";
import { IndexCheckpoints } from "./index-checkpoints.ts";
import { openReceivedState } from "./open-state.ts";
import { SimBackend } from "./sim-backend.ts";

/** The environment of a process: the network, the disk, and callbacks for its events. */
export interface World {
  send(from: bigint, messages: readonly Message[]): void;
  sendSnapshot(from: bigint, message: Message, image: SimBackend, transfer: Transfer): void;
  abortSnapshots(from: bigint, to: bigint): void;
  /** Whether packets currently reach a peer. */
  isConnected(from: bigint, to: bigint): boolean;
  /** The versions of all members that `host` knows; undefined for those that do not respond. */
  versions(host: SimHost): (string | undefined)[];
  /** The image of a received snapshot, which is on disk. */
  imageOf(index: number): SimBackend;
  /** A snapshot's image has replaced the backend, also on disk. */
  installed(backend: SimBackend): void;
  durable(append: Append): void;
  /** Called after each step, before its effects are carried out. */
  stepped(host: SimHost, effects: Effects<Waiter>): void;
  removed(): void;
  /** The power failed during a disk operation. */
  powerLost(): void;
  /** A fatal error: a failed assertion, a damaged row or a disk error. */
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

/** Receives the ticks of a process, and the durations of its disk operations. */
export type ProcessObserver = {
  readonly ticked: () => void;
  readonly synced: (ms: number) => void;
  readonly committed: (ms: number) => void;
};

/** The longest delay between an event and the turn that handles it. */
const MAX_TURN_MS = 0.5;
const MEAN_COMMIT_MS = 3;
const MEAN_COPY_MS = 10;
const MAX_INSTALL_MS = 200;
const MAX_VERSIONS_MS = 50;
/**
 * The chance that an unreachable peer refuses connections, whether it has exited or is partitioned. Otherwise it is
 * silent.
 */
const REFUSED_CHANCE = 0.5;

export type SimHost = MemberHost<SimBackend, SimBackend>;

/** One process of a member, from its start to its exit. */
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
      for (const id of peers.poll(this.host.machine.parts.cluster.members.keys()))
        if (random.chance(REFUSED_CHANCE)) this.host.push({ kind: "down", id });
      this.#onTick?.();
    });
  }

  get checkpoints(): IndexCheckpoints {
    return this.#backends.checkpoints;
  }

  get isDefragmenting(): boolean {
    return this.#backends.isDefragmenting;
  }

  observe({ ticked, synced, committed }: ProcessObserver): void {
    this.#onTick = ticked;
    this.#parts.log.onSynced = synced;
    this.#backends.onCommitted = committed;
  }

  /** Returns the handlers that report to the world. Without a disk guard, the world also supplies the versions. */
  events(): Omit<HostEvents, "askVersions"> & Partial<HostEvents> {
    const { host, clock, random, world } = { ...this.#parts, host: this.host, world: this.#world };
    const pushVersions = (): unknown => host.push({ kind: "versions", versions: world.versions(host) });
    const askVersions = (): void => void clock.after(random.below(MAX_VERSIONS_MS), pushVersions);
    return {
      ...(this.settings.guardsDisk !== true && { askVersions }),
      appended: (append) => world.durable(append),
      stepped: (effects) => world.stepped(host, effects),
      afterStep() {},
      leadChanged() {},
      removed: () => world.removed(),
      failed: (error) => world.failed(error),
    };
  }

  whenConnected(done: () => void): void {
    const cancel = this.clock.every(this.settings.tickMs, () => {
      if (this.host.machine.parts.cluster.list().every(({ id }) => this.host.activeSince(id) === undefined)) return;
      cancel();
      done();
    });
  }

  /** Rewrites the backend's file. Commits wait meanwhile. */
  defragment(ms: number): void {
    this.#backends.defragment(ms);
  }

  /** Exits at once: no pending timer or write runs. */
  halt(): void {
    this.host.halt();
    this.clock.stop();
    this.#parts.log.crash();
  }
}

/** The simulated network needs no list of peers, so this only tracks since when each one is connected. */
class SimPeers implements Peers<SimBackend> {
  readonly #id: bigint;
  readonly #clock: MemberClock;
  readonly #world: World;
  /** Since when each connected peer has been connected, on the clock of this process. */
  readonly #activeSince = new Map<bigint, number>();

  constructor({ id, clock }: ProcessParts, world: World) {
    this.#id = id;
    this.#clock = clock;
    this.#world = world;
  }

  send(messages: readonly Message[]): void {
    this.#world.send(this.#id, messages);
  }

  sendSnapshot(message: Message, image: SimBackend, guard?: TransferGuard): void {
    let segments = 0;
    this.#world.sendSnapshot(this.#id, message, image, {
      bytes: image.liveBytes,
      onSegment: () => guard?.(++segments),
      onStall: () => guard?.(segments),
    });
  }

  addPeer(): void {}

  updatePeer(): void {}

  removePeer(id: bigint): void {
    this.#world.abortSnapshots(this.#id, id);
  }

  removeAllPeers(): void {}

  activeSince(id: bigint): number | undefined {
    return this.#activeSince.get(id);
  }

  /** Updates the connection times. Returns the peers that were lost since the last call. */
  poll(members: Iterable<bigint>): readonly bigint[] {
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
  readonly checkpoints = new IndexCheckpoints(() => this.#host());
  onCommitted: ((ms: number) => void) | undefined;
  readonly #parts: ProcessParts;
  readonly #world: World;
  readonly #host: () => SimHost;
  /** When the current defragmentation ends. No commit begins or finishes before that. */
  #commitsFrom = 0;

  constructor(parts: ProcessParts, world: World, host: () => SimHost) {
    this.#parts = parts;
    this.#world = world;
    this.#host = host;
    this.#timeBackend(parts.start.backend);
  }

  readonly sizeBytes = (): number => this.#host().backend.fileBytes;
  readonly sizeInUseBytes = (): number => this.#host().backend.liveBytes;

  get isDefragmenting(): boolean {
    return this.#parts.clock.now() < this.#commitsFrom;
  }

  prepareImage(done: () => void): void {
    this.checkpoints.saveForSnapshot(this.#parts.clock, done);
  }

  /** With the rows of the last finished commit. */
  takeImage(use: (image: Image<SimBackend>) => void): void {
    const image = SimBackend.copyOf(this.#host().backend);
    image.indexCheckpoint = this.checkpoints.forImage;
    use({ rows: image, applied: image.committed, image });
  }

  open({ index }: SnapshotMetadata, opened: (opened: Opened<SimBackend>) => void): void {
    const { clock, random, settings } = this.#parts;
    clock.after(random.below(MAX_INSTALL_MS), () => {
      try {
        const { tokens } = this.#host().machine.parts.auth;
        const { backend, machine } = openReceivedState(this.#world.imageOf(index), settings, tokens);
        this.#timeBackend(backend);
        opened({ backend, machine });
      } catch (error) {
        this.#host().fail(error);
      }
    });
  }

  replaced(): void {
    this.#world.installed(this.#host().backend);
  }

  defragment(ms: number): void {
    const { clock } = this.#parts;
    this.#commitsFrom = clock.now() + ms;
    clock.after(ms, () => this.#host().backend.defragment());
  }

  /** Makes the commits and the copies of this backend take a random time. A copy may also lack rows, or fail. */
  #timeBackend(backend: SimBackend): void {
    const { clock, random, slowness } = this.#parts;
    backend.onCommitStarted = () => {
      const wait = Math.max(0, this.#commitsFrom - clock.now()) + slowness.diskMs;
      const ms = wait + drawExponential(random, MEAN_COMMIT_MS);
      clock.after(ms, () => {
        backend.finishCommit();
        this.onCommitted?.(ms);
      });
    };
    backend.copyRows = (request, done) => {
      if (random.chance(0.2)) return false;
      const read = (bucket: BucketName, key: Uint8Array) => (random.chance(0.2) ? undefined : backend.get(bucket, key));
      const ms = slowness.diskMs + drawExponential(random, MEAN_COPY_MS);
      clock.after(ms, () => done(random.chance(0.1) ? undefined : copyRows(request, read)));
      return true;
    };
  }
}
