/**
 * Writes index checkpoints, which are saved copies of the key index. With a checkpoint, a starting member does not have
 * to read every row. If a checkpoint cannot be written, the only harm is a slower start or join. The mvcc package
 * defines the file format, and decides when a checkpoint is due.
 *
 * This module also verifies the backend in the background, and checks all rows against the index.
 */
import { once } from "node:events";
import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf, type Timers } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import { CheckpointPolicy, type ScanStep, writeCheckpoint } from "@quorate/mvcc";
import type { LmdbBackend } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";

const POLL_MS = 1_000;
/**
 * A checkpoint is written only if it would save the next start at least this much replay work. The amount corresponds
 * to about 10,000 small rows, which take tens of milliseconds to replay.
 */
const MIN_REPLAY_BYTES = 12 * 1024 * 1024;
/** After each slice of work, the background scan of rows pauses for the slice's duration multiplied by this factor. */
const REST_FACTOR = 9;
const RETRY_MS = 60_000;
/** A checkpoint is synced after this many bytes, because unsynced data delays the WAL's syncs on the same disk. */
const SYNC_BYTES = 16 * 1024 * 1024;
/** How long a shutdown waits for its last checkpoint. */
const SHUTDOWN_MS = 10_000;
const CHECK_ROWS = 64;
const CHECK_SLICE_MS = 2;

/** Opens a backend's saved key index for reading. Returns undefined if there is none, or if it cannot be opened. */
export function openCheckpoint(backendFile: string): Promise<FileHandle | undefined> {
  return open(checkpointPath(backendFile), "r").catch(() => undefined);
}

export function checkpointPath(backendFile: string): string {
  return join(dirname(backendFile), "index.checkpoint");
}

export type IndexCheckpointsDeps = {
  /** The host's backend and machine are replaced when a snapshot is installed. */
  readonly host: {
    readonly backend: LmdbBackend;
    readonly machine: Machine;
    readonly isStopped: boolean;
    fail(error: unknown): void;
    noteFailure(error: unknown): void;
  };
  /** Compares this member's data with its peers' data, and repairs this member if they differ. */
  readonly compare: () => void;
  /** Whether the disk can take this many more bytes. */
  readonly hasSpace: (bytes: number) => boolean;
  readonly timers: Pick<Timers, "after">;
  readonly logger: StructuredLogger;
};

export class IndexCheckpoints {
  /** Whether the last attempt to save a checkpoint has failed. */
  isFailing = false;
  readonly #deps: IndexCheckpointsDeps;
  /** Aborted at shutdown, to wake the background loops from their sleep. */
  readonly #stopping = new AbortController();
  readonly #policies = new WeakMap<Machine, CheckpointPolicy>();
  #work: Promise<unknown> | undefined;
  /**
   * The latest checkpoint write. Periodic writes and writes for a snapshot chain onto it, so that they never overlap.
   */
  #saving: Promise<number> = Promise.resolve(0);
  #isAbandoned = false;
  #isVerified = false;

  constructor(deps: IndexCheckpointsDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#work = Promise.all([this.#checkRows(), this.#saveWhenDue()]);
  }

  /** Resolves when the checkpoint on disk is recent enough to be sent with a snapshot, or cannot be written. */
  async saveForSnapshot(): Promise<void> {
    if (!this.#stopping.signal.aborted) await this.#saveIf((policy, bytes) => policy.isDueForSnapshot(bytes));
  }

  /** Writes a last checkpoint. Call it while the member still runs, because the checkpoint waits for a commit. */
  async stop(): Promise<void> {
    const { host } = this.#deps;
    // A member that failed before its backend was verified may have undetected damage. Its checkpoint is removed, so
    // that the next start reads every row and reports the damage.
    const isSuspect = host.isStopped && !this.#isVerified;
    this.#stopping.abort();
    // Do not wait if the member has failed, because the commit that a checkpoint needs will never come.
    const deadline = sleep(host.isStopped ? 0 : SHUTDOWN_MS, undefined, { ref: false });
    await Promise.race([this.#work, deadline]);
    this.#isAbandoned = true;
    if (isSuspect) await removeQuietly(checkpointPath(host.backend.file));
  }

  /**
   * Stops without writing a last checkpoint. Resolves once all checkpoint files are closed. That may not happen until
   * the caller closes the backend.
   */
  async abandon(): Promise<void> {
    this.#isAbandoned = true;
    this.#stopping.abort();
    await this.#work;
  }

  async #saveWhenDue(): Promise<void> {
    for (let restMs = 0; await this.#rest(POLL_MS + restMs);)
      restMs = await this.#saveIf((policy, bytes) => policy.isDue(bytes));
    await this.#saveIf((policy, bytes) => policy.isDueAtShutdown(bytes));
  }

  #saveIf(isDue: (policy: CheckpointPolicy, backendBytes: number) => boolean): Promise<number> {
    const { host } = this.#deps;
    this.#saving = this.#saving.then(() =>
      isDue(this.#policy(), host.backend.stats.sizeInUseBytes) ? this.#save() : 0,
    );
    return this.#saving;
  }

  #policy(): CheckpointPolicy {
    const { machine } = this.#deps.host;
    return this.#policies.getOrInsertComputed(
      machine,
      () => new CheckpointPolicy(machine.parts.store, MIN_REPLAY_BYTES),
    );
  }

  /** Writes a checkpoint, and returns how many milliseconds to pause before the next attempt. */
  async #save(): Promise<number> {
    const { host, hasSpace, logger } = this.#deps;
    const { backend, machine } = host;
    const { index, currentRev: revision } = machine.parts.store;
    if (!this.#isCurrent(machine) || !hasSpace(index.allocatedBytes)) return 0;
    const path = checkpointPath(backend.file);
    const startedMs = performance.now();
    const published = this.#policy().begin();
    try {
      const size = await this.#writeFile(`${path}.tmp`, machine);
      await backend.flushed();
      if (!this.#isCurrent(machine)) return 0;
      await rename(`${path}.tmp`, path);
      published();
      this.isFailing = false;
      logger.info("saved index checkpoint", { path, revision, "size-bytes": size });
      return performance.now() - startedMs;
    } catch (error) {
      await removeQuietly(`${path}.tmp`);
      if (!this.#isCurrent(machine)) return 0;
      this.isFailing = true;
      logger.warn("failed to save index checkpoint", { path, error: messageOf(error) });
      return RETRY_MS;
    }
  }

  /** Writes and syncs a checkpoint file, and returns its size. */
  async #writeFile(path: string, machine: Machine): Promise<number> {
    const { store, lessor } = machine.parts;
    const file = await open(path, "w", 0o600);
    try {
      let size = 0;
      let synced = 0;
      for (const frame of writeCheckpoint(store, lessor.attachments)) {
        if (!this.#isCurrent(machine)) throw new Error("the store is no longer in use");
        await file.writeFile(frame);
        size += frame.length;
        if (size - synced < SYNC_BYTES) continue;
        await file.datasync();
        synced = size;
      }
      await file.datasync();
      return size;
    } finally {
      await file.close();
    }
  }

  /** Verifies the backend, and then keeps scanning the rows of the current store until the member stops. */
  async #checkRows(): Promise<void> {
    const { host, logger } = this.#deps;
    const { backend } = host;
    // Verify the pages before scanning any rows, because LMDB may crash on a damaged page.
    const stopped = once(this.#stopping.signal, "abort").then(() => false);
    this.#isVerified = await Promise.race([backend.verify(), stopped]);
    if (this.#isVerified) logger.info("verified the backend", { path: backend.file });
    while (this.#isCurrent(host.machine) && !this.#stopping.signal.aborted) {
      try {
        await this.#rest(this.#scanSlice() === "scanning" ? REST_FACTOR * CHECK_SLICE_MS : POLL_MS);
      } catch (error) {
        await this.#scanFailed(error);
      }
    }
  }

  #scanSlice(): ScanStep {
    const { host, logger, compare } = this.#deps;
    const { scan } = host.machine.parts.store;
    const nowMs = performance.now();
    let step: ScanStep;
    do step = scan.step(CHECK_ROWS, nowMs);
    while (step === "scanning" && performance.now() < nowMs + CHECK_SLICE_MS);
    if (step === "intact") logger.info("checked all rows of the backend", { path: host.backend.file });
    if (step === "changed") {
      logger.error("the rows of the backend are not those that were written", { path: host.backend.file });
      compare();
    }
    return step;
  }

  /**
   * Handles an error from checking the rows against the key index. If the index came from a checkpoint and has never
   * passed a full check, the fault may be in the checkpoint instead of the rows. In that case the checkpoint is removed
   * and the member stops. The next start rebuilds the index, and reports any real damage.
   */
  async #scanFailed(cause: unknown): Promise<void> {
    const { host, logger } = this.#deps;
    const { scan, openedWith } = host.machine.parts.store;
    if (scan.hasCompleted || openedWith.revision < 0) {
      logger.error("checking the rows of the backend failed", { path: host.backend.file, error: messageOf(cause) });
      return host.noteFailure(cause);
    }
    this.#isAbandoned = true;
    const path = checkpointPath(host.backend.file);
    await removeQuietly(path);
    host.fail(new Error(`${messageOf(cause)} (removed ${path}; the next start rebuilds the index)`, { cause }));
  }

  #isCurrent(machine: Machine): boolean {
    const { host } = this.#deps;
    return machine === host.machine && !host.isStopped && !this.#isAbandoned;
  }

  /** Sleeps for `ms` and resolves to true, or resolves to false as soon as the member stops. */
  #rest(ms: number): Promise<boolean> {
    const { signal } = this.#stopping;
    if (signal.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal.removeEventListener("abort", end);
        resolve(!signal.aborted);
      };
      const cancel = this.#deps.timers.after(ms, end);
      signal.addEventListener("abort", end);
    });
  }
}

/**
 * Removes a checkpoint file and ignores errors. If the problem persists, the next attempt to save a checkpoint will
 * report it.
 */
export function removeQuietly(path: string): Promise<void> {
  return rm(path, { force: true }).catch(() => undefined);
}
