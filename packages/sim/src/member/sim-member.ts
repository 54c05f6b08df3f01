/**
 * A member of the simulated cluster: its identity, what is on its disk, and the process that runs on it, if one does. It owns what
 * outlives a process, and the way from there to the next one.
 */
import { assert, fail, type Prng } from "@quorate/base";
import { type HistoryRecord, LEARNING, UNMARKED } from "@quorate/control";
import { lastIndexOf, type MemberOptions, type MemberStart, memberStart } from "@quorate/member";
import { encodeWalMetadata, newWalMetadata } from "@quorate/proto";
import type { Peer, TraceLogger } from "@quorate/raft";
import { dataDir, hasWal } from "@quorate/storage";
import { type DiskOptions, type Loss, type MemberSettings, OLD_VERSION, type Slot } from "../run/plan.ts";
import type { Timeline } from "../world/event-queue.ts";
import { MemberClock } from "../world/member-clock.ts";
import { SimDisk } from "../world/sim-disk.ts";
import { SimLog } from "../world/sim-log.ts";
import { Slowness } from "../world/slowness.ts";
import { startCheckpoints } from "./index-checkpoints.ts";
import { openState } from "./open-state.ts";
import { Process, type SimHost, type World } from "./process.ts";
import { ProcessServer, type ProcessServerDeps } from "./process-server.ts";
import type { RepairProcess } from "./repair-process.ts";
import { SimBackend } from "./sim-backend.ts";

export type SimMemberOptions = {
  readonly id: bigint;
  readonly slot: Slot;
  readonly clusterId: bigint;
  readonly settings: MemberSettings;
  readonly disk: DiskOptions;
  /** Of the cluster's founders; undefined for one that joins. */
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

/** A process with what belongs to it. */
export type Running = {
  readonly process: Process;
  readonly host: SimHost;
  readonly server: ProcessServer;
  readonly clock: MemberClock;
  readonly log: SimLog;
};

/** The world's calendar begins here: request ids tell the starts of a member apart by it. */
const EPOCH_MS = 1_700_000_000_000;
/** What a process's clock shows at first. */
const BOOT_MS = 1_000;

export class SimMember {
  readonly options: SimMemberOptions;
  readonly slowness: Slowness = new Slowness();
  /** The flag --advertise-version. */
  advertiseVersion: string | undefined;
  /** What its latest process claimed. */
  version: string;
  starts = 0;
  /** It is no member any more, and knows it. */
  isRemoved = false;
  /** Its disk was damaged, wiped or set back: it never counts again under this id. */
  isLost = false;
  /** The history record on its disk. */
  history: HistoryRecord = UNMARKED;
  /** Runs instead of a process. */
  repairing: RepairProcess | undefined;
  readonly #deps: SimMemberDeps;
  readonly #random: Prng;
  #disk: SimDisk;
  #backend = new SimBackend();
  /** Images of received snapshots by index: durable before their message is handed on. */
  readonly #images = new Map<number, SimBackend>();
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
    return this.#deps.leadership.priority;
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

  /** Starts a process from what is on disk, as the server does. @throws StorageError, InvariantViolation: it cannot be started from. */
  start(): Running {
    assert(this.#running === undefined, "a member runs once");
    this.starts++;
    const random = this.#random.fork(`start ${this.starts}`);
    const { timeline } = this.#deps;
    const { settings, slot } = this.options;
    const { slowness } = this;
    const clock = new MemberClock(timeline, { rate: settings.clockRates[slot] ?? 1, startMs: BOOT_MS, slowness });
    const world = this.#deps.worldOf(this);
    if (!hasWal(this.#disk.files, this.#disk.dir)) this.history = this.#firstHistory();
    const opened = this.openLog(random, world);
    const { restored } = opened;
    const log = { ...restored, snapshot: restored.snapshot?.metadata };
    const snapshotIndex = log.snapshot?.index ?? 0;
    // The process ended between the acknowledgement of a received snapshot and putting it in place.
    if (this.#backend.committed.index < snapshotIndex) this.#backend = SimBackend.copyOf(this.imageOf(snapshotIndex));
    const backend = this.#backend;
    this.#dropImages(backend.committed.index);
    assert(backend.committed.index <= lastIndexOf(log), "the backend holds nothing that the log does not");
    const machine = openState(backend, settings);
    const start = memberStart(log, { backend, machine }, this.options.bootstrap);
    this.version = this.#deps.checkStart(start, restored.isNew);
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
    startCheckpoints(process.host, server.timers);
    return this.#running;
  }

  /** The process ends at once. @param loss what of the unsynced survives. */
  crash(loss: Loss): void {
    const running = this.#running ?? fail("only what runs can crash");
    this.#running = undefined;
    running.process.halt();
    this.#disk.lose(loss, this.#random);
    this.#backend = SimBackend.copyOf(running.host.backend.crash(this.#random.chance(0.5)));
    this.#backend.indexCheckpoint = running.host.backend.indexCheckpoint;
    this.#backend.alteredKey = running.host.backend.alteredKey;
    this.#backend.damage = running.host.backend.damage;
  }

  /** The process ends in good order. */
  stop(): void {
    const running = this.#running ?? fail("only what runs can stop");
    running.server.stop();
    this.crash("kill");
  }

  /** A received snapshot is on disk from now on. */
  keepImage(index: number, image: SimBackend): void {
    this.#images.set(index, image);
  }

  /** Whether a received snapshot is on disk and not in place yet. */
  get hasNewerImage(): boolean {
    return [...this.#images.keys()].some((index) => index > this.backend.committed.index);
  }

  imageOf(index: number): SimBackend {
    return this.#images.get(index) ?? fail(`the image at index ${index} is on disk`);
  }

  /** An image is in place: older ones are of no use. */
  installed({ committed }: SimBackend): void {
    this.#dropImages(committed.index);
  }

  /** What the next start would find, of log and rows, as another member of the same id: for checks, and for old copies. */
  copyOfDisk(): DiskCopy {
    return { disk: this.#disk.copy(), backend: SimBackend.copyOf(this.backend), history: this.history };
  }

  /** The directory is empty from now on. Only while nothing runs. */
  wipe(): void {
    assert(this.#running === undefined, "nobody writes to a directory that is wiped");
    this.#disk.wipe();
    this.#backend = new SimBackend();
    this.#images.clear();
  }

  /** The directory is another one from now on. Only while nothing runs. */
  replaceDisk({ disk, backend, history }: DiskCopy): void {
    assert(this.#running === undefined, "nobody writes to a directory that is replaced");
    this.#disk = disk;
    this.history = history;
    this.#backend = backend;
    this.#images.clear();
  }

  /** Only while nothing runs. */
  replaceBackend(backend: SimBackend): void {
    this.#backend = backend;
  }

  /** What its processes are told. */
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

  #firstHistory(): HistoryRecord {
    if (this.options.settings.keepsHistory !== true || this.advertiseVersion === OLD_VERSION) return UNMARKED;
    if (this.options.bootstrap === undefined) return LEARNING;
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
