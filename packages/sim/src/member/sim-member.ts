/**
 * A member of the simulated cluster: its identity, its disk, and its current process, if any. It owns the state that
 * survives a process, and starts the next one from it.
 */
import { assert, fail, type Prng, StartError } from "@quorate/base";
import {
  type Directory,
  decideStart,
  type HistoryRecord,
  LEARNING,
  RejoinToken,
  type Start,
  UNMARKED,
} from "@quorate/control";
import { lastIndexOf, type MemberOptions, type MemberStart, memberStart } from "@quorate/member";
import { encodeWalMetadata, newWalMetadata } from "@quorate/proto";
import type { Peer, TraceLogger } from "@quorate/raft";
import { dataDir, hasWal } from "@quorate/storage";
import { type DiskOptions, type Loss, type MemberSettings, OLD_VERSION, type Slot } from "../plan/plan.ts";
import type { Timeline } from "../world/event-queue.ts";
import { MemberClock } from "../world/member-clock.ts";
import { SimDisk } from "../world/sim-disk.ts";
import { SimLog } from "../world/sim-log.ts";
import { Slowness } from "../world/slowness.ts";
import { openState } from "./open-state.ts";
import { Process, type SimHost, type World } from "./process.ts";
import { ProcessServer, type ProcessServerDeps } from "./process-server.ts";
import type { RepairProcess } from "./repair-process.ts";
import { SimBackend } from "./sim-backend.ts";
import { PLAIN_FLAGS } from "./start-flags.ts";

export type SimMemberOptions = {
  readonly id: bigint;
  readonly slot: Slot;
  readonly clusterId: bigint;
  readonly settings: MemberSettings;
  readonly disk: DiskOptions;
  /** The initial cluster; undefined for a member that joins. */
  readonly bootstrap: readonly Peer[] | undefined;
  readonly version: string;
};

export type SimMemberDeps = Omit<ProcessServerDeps, "clusterId" | "version" | "random" | "log"> & {
  readonly timeline: Timeline;
  readonly random: Prng;
  /** Runs the checks of a start, and returns the version that the member claims. Throws if it is refused. */
  readonly checkStart: (start: MemberStart, isFirst: boolean) => string;
  readonly worldOf: (member: SimMember) => World;
  readonly raftTrace: TraceLogger | undefined;
};

/** A data directory. */
export type DiskCopy = { readonly disk: SimDisk; readonly backend: SimBackend; readonly history: HistoryRecord };

/** A running process and its parts. */
export type Running = {
  readonly process: Process;
  readonly host: SimHost;
  readonly server: ProcessServer;
  readonly clock: MemberClock;
  readonly log: SimLog;
};

/** The start of the simulated wall clock. Request ids include it, to differ between the starts of a member. */
const EPOCH_MS = 1_700_000_000_000;
/** The initial value of a process's clock. */
const BOOT_MS = 1_000;

export class SimMember {
  readonly options: SimMemberOptions;
  readonly slowness: Slowness = new Slowness();
  /** The flag --advertise-version. */
  advertiseVersion: string | undefined;
  /** What its latest process claimed. */
  version: string;
  /** The flag --rejoin-token. */
  rejoinToken = "first";
  /** That flag in its latest process. */
  lastToken: RejoinToken | undefined;
  starts = 0;
  /** It was removed from the cluster, and knows it. */
  isRemoved = false;
  /** Its disk was damaged, wiped or rolled back, so this id must never take part again. */
  isLost = false;
  /** The history record on its disk. */
  history: HistoryRecord = UNMARKED;
  /** Runs instead of a process. */
  repairing: RepairProcess | undefined;
  readonly #deps: SimMemberDeps;
  readonly #random: Prng;
  #disk: SimDisk;
  #backend = new SimBackend();
  /** The images of received snapshots, by index. Each is durable before raft gets its message. */
  readonly #images = new Map<number, SimBackend>();
  /** The --rejoin-token on its disk. */
  #savedToken: string | undefined;
  #running: Running | undefined;

  constructor(options: SimMemberOptions, deps: SimMemberDeps) {
    this.options = options;
    this.advertiseVersion = options.version;
    this.version = options.version;
    this.#deps = deps;
    this.#random = deps.random.fork(`member ${options.id}`);
    this.#disk = new SimDisk(dataDir("/data"));
  }

  get id(): bigint {
    return this.options.id;
  }

  get slot(): Slot {
    return this.options.slot;
  }

  get lane(): string {
    return `m${this.slot + 1}`;
  }

  /** The flag --leader-priority. */
  get priority(): number {
    return this.#deps.control.priority;
  }

  get running(): Running | undefined {
    return this.#running;
  }

  get isUp(): boolean {
    return this.#running !== undefined;
  }

  get disk(): SimDisk {
    return this.#disk;
  }

  /** The rows on disk, or those of the running process. */
  get backend(): SimBackend {
    return this.#running?.host.backend ?? this.#backend;
  }

  /** @param isJoining whether the directory also has the record of an unfinished join. */
  directory(isJoining = false): Directory {
    const { files, dir } = this.#disk;
    if (hasWal(files, dir)) return { ...dir, holds: "log", isNew: false, isJoining };
    return { ...dir, holds: this.#backend.committed.index > 0 ? "only-backend" : "nothing" };
  }

  /**
   * Starts a process from the disk, as the server does. Its identity is settled, so it has no --join.
   * @throws StartError, StorageError, InvariantViolation
   */
  start(): Running {
    assert(this.#running === undefined, "a member has one process at a time");
    this.starts++;
    const random = this.#random.fork(`start ${this.starts}`);
    const { timeline } = this.#deps;
    const { settings, slot } = this.options;
    const { slowness } = this;
    const clock = new MemberClock(timeline, { rate: settings.clockRates[slot] ?? 1, startMs: BOOT_MS, slowness });
    const world = this.#deps.worldOf(this);
    const way = this.#decide();
    if (way !== "restart") this.history = this.#firstHistory(way);
    const opened = this.openLog(random, world);
    const { restored } = opened;
    const log = { ...restored, snapshot: restored.snapshot?.metadata };
    const snapshotIndex = log.snapshot?.index ?? 0;
    // The process exited after it had acknowledged a snapshot, and before it had installed it.
    if (this.#backend.committed.index < snapshotIndex) this.#backend = SimBackend.copyOf(this.imageOf(snapshotIndex));
    const backend = this.#backend;
    this.#dropImages(backend.committed.index);
    assert(backend.committed.index <= lastIndexOf(log), "the backend is not ahead of the log");
    const machine = openState(backend, settings);
    const start = memberStart(log, { backend, machine }, this.options.bootstrap);
    this.version = this.#deps.checkStart(start, way !== "restart");
    this.lastToken = this.#newToken();
    const process = new Process(
      this.memberOptions(random),
      { id: this.id, clock, log: opened, random, settings, slowness, start: { ...start, backend } },
      world,
    );
    const server = new ProcessServer(process, {
      ...this.#deps,
      clusterId: this.options.clusterId,
      version: this.version,
      random: random.fork("services"),
      log: start.log,
    });
    this.#running = { process, host: process.host, server, clock, log: opened };
    server.start();
    process.checkpoints.start(server.timers);
    return this.#running;
  }

  /**
   * Kills the process.
   * @param loss decides which unsynced writes survive.
   */
  crash(loss: Loss): void {
    const running = this.#running ?? fail("only a running member can crash");
    this.#running = undefined;
    running.process.halt();
    this.#disk.lose(loss, this.#random);
    this.#backend = SimBackend.copyOf(running.host.backend.crash(this.#random.chance(0.5)));
    this.#backend.indexCheckpoint = running.host.backend.indexCheckpoint;
    this.#backend.alteredKey = running.host.backend.alteredKey;
    this.#backend.damage = running.host.backend.damage;
  }

  /** Stops the process gracefully. */
  stop(): void {
    const running = this.#running ?? fail("only a running member can stop");
    running.server.stop();
    this.crash("kill");
  }

  /** Stores a received snapshot. */
  keepImage(index: number, image: SimBackend): void {
    this.#images.set(index, image);
  }

  /** Whether a received snapshot is on disk but not yet installed. */
  get hasNewerImage(): boolean {
    return [...this.#images.keys()].some((index) => index > this.backend.committed.index);
  }

  imageOf(index: number): SimBackend {
    return this.#images.get(index) ?? fail(`the image at index ${index} is on disk`);
  }

  /** Drops the images that an installed one makes obsolete. */
  installed({ committed }: SimBackend): void {
    this.#dropImages(committed.index);
  }

  /** Copies the log and the rows that the next start would find. For checkers, and for rolling a disk back. */
  copyOfDisk(): DiskCopy {
    return { disk: this.#disk.copy(), backend: SimBackend.copyOf(this.backend), history: this.history };
  }

  /** Empties the data directory. The member must be down. */
  wipe(): void {
    assert(this.#running === undefined, "a member is down while its directory is wiped");
    this.#disk.wipe();
    this.#backend = new SimBackend();
    this.#savedToken = undefined;
    this.#images.clear();
  }

  /** Replaces the data directory. The member must be down. */
  replaceDisk({ disk, backend, history }: DiskCopy): void {
    assert(this.#running === undefined, "a member is down while its directory is replaced");
    this.#disk = disk;
    this.history = history;
    this.#backend = backend;
    this.#images.clear();
  }

  /** The member must be down. */
  replaceBackend(backend: SimBackend): void {
    this.#backend = backend;
  }

  memberOptions(random: Prng): MemberOptions {
    const { settings, slot } = this.options;
    const { raftTrace, timeline } = this.#deps;
    return {
      id: this.id,
      name: this.lane,
      version: this.version,
      clientUrls: [clientUrlOf(slot)],
      tickMs: settings.tickMs,
      electionTicks: settings.electionTicks,
      preVote: settings.preVote,
      snapshotCount: settings.snapshotCount,
      snapshotCatchUpEntries: settings.catchUpEntries,
      residentLogBytes: settings.residentLogBytes,
      maxRequestBytes: 1_572_864,
      quotaBytes: settings.quotaBytes ?? Number.POSITIVE_INFINITY,
      backendBatchMs: settings.backendBatchMs,
      backendBatchLimit: settings.backendBatchLimit,
      backendDeferMs: settings.backendDeferMs,
      compactionBatchRows: settings.compactionBatchRows,
      compactionPauseMs: 10,
      ...(settings.sliceUnits === undefined ? {} : { applyBudget: settings.sliceUnits }),
      ...(settings.snapshotBytes === undefined ? {} : { snapshotBytes: settings.snapshotBytes }),
      autoCompaction:
        settings.autoCompactionMs === undefined
          ? { mode: "off" }
          : { mode: "periodic", retentionMs: settings.autoCompactionMs },
      startedAtMs: EPOCH_MS + Math.floor(timeline.nowMs),
      random: random.fork("raft"),
      ...(raftTrace === undefined ? {} : { raftTrace }),
    };
  }

  #decide(): Start["kind"] {
    const clusterState = this.options.bootstrap === undefined ? "existing" : "new";
    const start = decideStart({ ...PLAIN_FLAGS, clusterState }, this.directory());
    if (start instanceof StartError) throw start;
    return start.kind;
  }

  #newToken(): RejoinToken {
    const write = (token: string): void => {
      this.#savedToken = token;
    };
    return new RejoinToken(this.rejoinToken, { read: () => this.#savedToken, write });
  }

  #firstHistory(way: Start["kind"]): HistoryRecord {
    if (this.options.settings.keepsHistory !== true || this.advertiseVersion === OLD_VERSION) return UNMARKED;
    if (way !== "bootstrap") return LEARNING;
    return { kind: "new", origin: "bootstrap", since: String(Math.floor(this.#deps.timeline.nowMs)) };
  }

  #dropImages(index: number): void {
    for (const at of [...this.#images.keys()]) if (at <= index) this.#images.delete(at);
  }

  openLog(random: Prng, world: Pick<World, "failed" | "powerLost">): SimLog {
    const { clusterId, disk: options } = this.options;
    return new SimLog({
      timeline: this.#deps.timeline,
      random: random.fork("storage"),
      disk: this.#disk,
      metadata: encodeWalMetadata(newWalMetadata({ nodeId: this.id, clusterId })),
      options,
      slowness: this.slowness,
      onFatal: (error) => world.failed(error),
      onPowerLoss: () => world.powerLost(),
    });
  }
}

/** A replacement member has the client URL of its predecessor. */
export function clientUrlOf(slot: number): string {
  return `http://m${slot + 1}:2379`;
}
