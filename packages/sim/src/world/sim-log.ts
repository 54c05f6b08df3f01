/**
 * The log of one simulated process: the real storage code on a SimDisk, with a simulated storage thread. Work that
 * syncs takes a random time. It writes and syncs at the start of that time, or at the end, or writes at the start and
 * syncs at the end, so a crash can find any of these states. All work runs in timeline events, never inside a caller's
 * call.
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
import type { DiskOptions } from "../plan/plan.ts";
import type { Timeline } from "./event-queue.ts";
import { drawExponential } from "./network-path.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { Slowness } from "./slowness.ts";

/** Idle work runs in one of this many idle moments. */
const IDLE_ODDS = 4;

export type SimLogDeps = {
  readonly timeline: Timeline;
  /** Not shared with other processes. */
  readonly random: Prng;
  readonly disk: SimDisk;
  /** The metadata of a newly created WAL. */
  readonly metadata: Uint8Array;
  readonly options: DiskOptions;
  readonly slowness?: Slowness;
  readonly logger?: Logger;
  /** Power was lost during a disk operation, which ends the process. Called at most once, and never with `onFatal`. */
  readonly onPowerLoss: () => void;
  /** The disk has failed, and the process must exit. */
  readonly onFatal: (error: unknown) => void;
};

export class SimLog implements DurableLog {
  readonly restored: Restored;
  readonly save: DurableLog["save"];
  readonly saveSnapshot: DurableLog["saveSnapshot"];
  /** Receives the duration of each sync of appends. */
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
   * Opens or creates the storage in the disk's directory, synchronously.
   * @throws StorageError as MemberStorage does (`Corrupt` for a damaged log). If the disk has no power afterwards, that
   * was the cause.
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

  /** The number of unfinished requests. */
  get pending(): number {
    return this.#requests.pending;
  }

  read(lo: number, hi: number, use: (batch: EntryBatch | undefined) => void): void {
    this.#requests.read(lo, hi, use);
  }

  /** A durable snapshot covers everything up to `index`: releases older segments and snapshots. */
  release(index: number): void {
    this.#requests.release(index);
  }

  /** Closes the log gracefully. Later requests are ignored. */
  close(done: () => void): void {
    this.#requests.close(done);
  }

  /** Stalls the disk for `ms`, which delays both running and queued work. */
  stall(ms: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.#deps.timeline.nowMs + ms);
  }

  /** Stops all work and all callbacks. The disk's `lose` decides which pending writes survive. */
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

  /** Runs a step over its simulated duration, and then calls `then`. */
  #do({ kind, write, sync, done }: DiskStep, then: () => void): void {
    const finish = (): void => {
      done();
      // The callback may have ended the process.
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

  /** Exponentially distributed, up to `maxSyncMs`. */
  #drawMs(): number {
    const { random, options, slowness } = this.#deps;
    return Math.min(options.maxSyncMs, drawExponential(random, options.meanSyncMs)) + (slowness?.diskMs ?? 0);
  }

  /** Returns false if the operation failed, which stops the log. */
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
    // Storage wraps the disk's errors, so check the disk itself.
    if (this.#deps.disk.hasPower) this.#deps.onFatal(error);
    else this.#deps.onPowerLoss();
  }
}
