/**
 * The log of one simulated process: storage's own code, over a SimDisk and with a thread that takes its time. Work that syncs takes a drawn time.
 * What it does to the disk happens at the beginning of it, at the end, or is written at the beginning and synced at the end: a crash in between
 * finds any of these. Everything happens in events of the timeline, never within a call from outside.
 */
import { type Logger, type Prng, silentLogger } from "@quorate/base";
import type { EntryBatch } from "@quorate/proto";
import type { DurableLog } from "@quorate/raft";
import {
  type DiskStep,
  LogRequests,
  LogWork,
  MemberStorage,
  type Restored,
  StorageError,
  type StorageRequest,
} from "@quorate/storage";
import type { DiskOptions } from "../run/plan.ts";
import type { Timeline } from "./event-queue.ts";
import { drawExponential } from "./network-path.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { Slowness } from "./slowness.ts";

/** One quiet moment out of so many sees a piece of idle work. */
const IDLE_ODDS = 4;

export type SimLogDeps = {
  readonly timeline: Timeline;
  /** Of this process alone. */
  readonly random: Prng;
  readonly disk: SimDisk;
  /** What a new log is told that it belongs to. */
  readonly metadata: Uint8Array;
  readonly options: DiskOptions;
  readonly slowness?: Slowness;
  readonly logger?: Logger;
  /** The power went inside an operation of the disk: the process is gone. Called once at most, and not with `onFatal`. */
  readonly onPowerLoss: () => void;
  /** The disk failed: the process must end. */
  readonly onFatal: (error: unknown) => void;
};

export class SimLog implements DurableLog {
  readonly restored: Restored;
  readonly save: DurableLog["save"];
  readonly saveSnapshot: DurableLog["saveSnapshot"];
  /** Takes the duration of each sync of appends. */
  onSynced: ((ms: number) => void) | undefined;
  readonly #deps: SimLogDeps;
  readonly #storage: MemberStorage;
  readonly #requests: LogRequests;
  readonly #work: LogWork;
  #queue: StorageRequest[] = [];
  #isAwake = false;
  #isOver = false;
  #hasIdleWork = true;
  #stalledUntilMs = 0;

  /**
   * Opens or starts the storage in the disk's directory, at once.
   * @throws StorageError as MemberStorage does (a damaged log: `Corrupt`); where the disk has no power after it, that was the reason.
   */
  constructor(deps: SimLogDeps) {
    this.#deps = deps;
    const { disk, metadata, options, logger = silentLogger, timeline } = deps;
    const { dir } = disk;
    this.#storage = new MemberStorage(disk.files, { dir, metadata, logger, segmentSizeBytes: options.segmentBytes });
    this.restored = this.#storage.restored;
    const requests = new LogRequests({
      post: (request) => this.#post(request),
      timers: timeline,
      onFull: () =>
        this.#failLater(new StorageError("IoFailed", "too many storage requests are waiting", { path: dir.root })),
    });
    this.#requests = requests;
    this.#work = new LogWork(
      this.#storage,
      () => timeline.nowMs,
      (reply) => {
        if (!this.#isOver) requests.take(reply);
      },
    );
    this.save = (hardState, entries, mustSync, done) => requests.save(hardState, entries, mustSync, done);
    this.saveSnapshot = (snapshot, done) => requests.saveSnapshot(snapshot, done);
  }

  /** What was asked for and is not done. */
  get pending(): number {
    return this.#requests.pending;
  }

  read(lo: number, hi: number, use: (batch: EntryBatch | undefined) => void): void {
    this.#requests.read(lo, hi, use);
  }

  /** A durable snapshot covers everything up to `index`: lets go of older segments and snapshots. */
  release(index: number): void {
    this.#requests.release(index);
  }

  /** Closes the log as a process that stops does, and takes no more. */
  close(done: () => void): void {
    this.#requests.close(done);
  }

  /** The disk does nothing for so long: what is under way ends later, what waits begins later. */
  stall(ms: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.#deps.timeline.nowMs + ms);
  }

  /** The process is gone: nothing more happens and nobody is called any more. What became of what is pending, the disk's `lose` says. */
  crash(): void {
    this.#isOver = true;
    this.#requests.fail(undefined);
  }

  #post(request: StorageRequest): void {
    if (this.#isOver || this.#work.isClosed) return;
    this.#queue.push(request);
    if (this.#isAwake) return;
    this.#isAwake = true;
    this.#wait(0, () => this.#turn());
  }

  #turn(): void {
    const step = this.#work.next(() => this.#queue.splice(0));
    if (step === undefined) return this.#rest();
    this.#hasIdleWork = true;
    this.#do(step, () => this.#turn());
  }

  #rest(): void {
    const { disk, random } = this.#deps;
    const before = disk.begun;
    if (this.#work.isClosed) return;
    if (this.#hasIdleWork && random.below(IDLE_ODDS) === 0) {
      const isDone = this.#attempt(() => {
        this.#hasIdleWork = this.#storage.idle();
      });
      if (!isDone) return;
    }
    if (disk.begun > before) this.#wait(this.#drawMs(), () => this.#turn());
    else this.#isAwake = false;
  }

  /** Does a step in its time, then goes on. */
  #do({ kind, write, sync, done }: DiskStep, then: () => void): void {
    const finish = (): void => {
      done();
      // Whoever is told may end the process.
      if (!this.#isOver) then();
    };
    if (sync === undefined) {
      if (this.#attempt(write)) finish();
      return;
    }
    const isWrittenFirst = this.#deps.random.below(3) > 0;
    const isSyncedFirst = isWrittenFirst && this.#deps.random.below(2) === 0;
    if (isWrittenFirst && !this.#attempt(write)) return;
    if (isSyncedFirst && !this.#attempt(sync)) return;
    const { timeline } = this.#deps;
    const startedMs = timeline.nowMs;
    this.#wait(this.#drawMs(), () => {
      if (!isWrittenFirst && !this.#attempt(write)) return;
      if (!isSyncedFirst && !this.#attempt(sync)) return;
      if (kind === "append") this.onSynced?.(timeline.nowMs - startedMs);
      finish();
    });
  }

  #wait(ms: number, then: () => void): void {
    const { timeline } = this.#deps;
    timeline.after(ms, () => {
      if (this.#isOver) return;
      const leftMs = this.#stalledUntilMs - timeline.nowMs;
      if (leftMs > 0) this.#wait(leftMs, then);
      else then();
    });
  }

  /** Exponential around the mean. */
  #drawMs(): number {
    const { random, options, slowness } = this.#deps;
    return Math.min(options.maxSyncMs, drawExponential(random, options.meanSyncMs)) + (slowness?.diskMs ?? 0);
  }

  /** False where it failed, and all is over. */
  #attempt(operation: () => void): boolean {
    try {
      operation();
      return true;
    } catch (error) {
      this.#fail(error);
      return false;
    }
  }

  #failLater(error: unknown): void {
    this.#requests.fail(error);
    this.#deps.timeline.after(0, () => {
      if (!this.#isOver) this.#fail(error);
    });
  }

  #fail(error: unknown): void {
    this.crash();
    // Storage wraps what the disk throws: ask the disk itself.
    if (this.#deps.disk.hasPower) this.#deps.onFatal(error);
    else this.#deps.onPowerLoss();
  }
}
