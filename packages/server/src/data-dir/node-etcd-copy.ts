/**
 * Copies Quorate's backend to etcd's backend file, `member/snap/db`. With that file, etcd can take over the data
 * directory, and etcd's tools can read the data. There are two modes:
 * - "stop": the file is written when the member stops. It is removed when the member starts, so that nobody mistakes a
 *   stale copy for current data.
 * - "continuous": the file is rewritten repeatedly while the member runs.
 */
import { messageOf } from "@quorate/base";
import type { ConfState } from "@quorate/proto";
import { type DataDir, exportImage, type LmdbBackend } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { CopySchedule, SMALL_COPY_BYTES } from "./copy-schedule.ts";
import { removeEtcdBackend, writeEtcdBackend } from "./node-etcd-data.ts";

/**
 * The largest backend that is copied. Copying a larger backend would keep the disk busy for seconds, and would double
 * an already large use of disk space.
 */
const MAX_BYTES = 256 * 1024 * 1024;

type EtcdCopyMode = "stop" | "continuous";

export type EtcdCopyDeps = {
  readonly dir: DataDir;
  /** Returns the current backend. */
  readonly backend: () => LmdbBackend;
  /** `confState` is a new object after each membership change, so changes can be detected by identity. */
  readonly raft: { readonly confState: ConfState; readonly appliedIndex: number };
  readonly hasSpace: () => boolean;
  /** Receives the error of a failed copy. Copying reads every row, so it is often the first to find backend damage. */
  readonly onFailure?: (error: unknown) => void;
  readonly logger: StructuredLogger;
};

/** The applied index of the copy, or "none" if there is no copy. */
type CopyState = number | "none";

export class EtcdCopy {
  readonly #mode: EtcdCopyMode;
  readonly #deps: EtcdCopyDeps;
  readonly #schedule = new CopySchedule(performance.now());
  #written: CopyState = 0;
  #seenIndex = 0;
  #confState: ConfState | undefined;
  #copyInProgress: Promise<void> | undefined;
  #hasFailed = false;
  #phase: "opening" | "running" | "stopped" = "opening";

  constructor(mode: EtcdCopyMode, deps: EtcdCopyDeps) {
    this.#mode = mode;
    this.#deps = deps;
  }

  /**
   * Removes etcd's backend file, or in the mode "continuous" starts keeping it current. Call this once Quorate's
   * backend is complete and durable, and before raft starts.
   */
  async start(): Promise<void> {
    if (this.#mode === "stop") await removeEtcdBackend(this.#deps.dir);
    this.#phase = "running";
  }

  /**
   * Rewrites etcd's backend file if that is due. This is polled, because a restart or a received snapshot makes the
   * file outdated without any commit.
   */
  tick(): void {
    if (this.#mode !== "continuous" || this.#phase !== "running") return;
    const nowMs = performance.now();
    const { index } = this.#deps.backend().committed;
    if (index !== this.#seenIndex) this.#schedule.committed(nowMs);
    this.#seenIndex = index;
    if (this.#copyInProgress !== undefined || this.#wanted === this.#written) return;
    if (this.#schedule.begin(this.#wantedBytes, index, nowMs)) this.#copyInProgress = this.#renew();
  }

  /** Copies membership changes promptly. Call it after raft's output is processed, and after each backend commit. */
  afterStep(): void {
    if (this.#mode !== "continuous") return;
    const { confState, appliedIndex } = this.#deps.raft;
    if (confState !== this.#confState) this.#schedule.membershipChanged(appliedIndex);
    this.#confState = confState;
    if (this.#schedule.lacksMembership) this.tick();
  }

  /**
   * Brings etcd's backend file up to the last commit. Call it before the backend is closed. If `start` was never
   * called, the file is left alone.
   */
  async stop(appliedIndex: number): Promise<void> {
    const hasRun = this.#phase === "running";
    await this.abandon();
    // A failed member may have applied entries that its backend has not committed. A copy would lack those writes.
    const isOutdated = this.#mode === "stop" && this.#deps.backend().committed.index < appliedIndex;
    if (hasRun && !isOutdated && this.#wanted !== this.#written) await this.#renew();
  }

  /** Whether the last attempt to update the copy has failed. */
  get isFailing(): boolean {
    return this.#hasFailed;
  }

  /** Finishes the copy in progress and starts no other. */
  async abandon(): Promise<void> {
    this.#phase = "stopped";
    await this.#copyInProgress;
  }

  /**
   * The applied index that etcd's backend file should have. It is "none" if the backend is too large to copy, or if the
   * disk is too full. The file is then removed, so that nobody relies on an outdated copy.
   */
  get #wanted(): CopyState {
    const { stats, committed } = this.#deps.backend();
    return stats.sizeInUseBytes > MAX_BYTES || !this.#deps.hasSpace() ? "none" : committed.index;
  }

  get #wantedBytes(): number {
    return this.#wanted === "none" ? 0 : this.#deps.backend().stats.sizeInUseBytes;
  }

  async #renew(): Promise<void> {
    const [wanted, bytes, startedMs] = [this.#wanted, this.#wantedBytes, performance.now()];
    try {
      await (wanted === "none" ? this.#remove() : this.#write(bytes));
      this.#written = wanted;
      this.#hasFailed = false;
    } catch (error) {
      const { logger } = this.#deps;
      if (!this.#hasFailed)
        logger.warn("the copy of the backend for etcd is not up to date", { error: messageOf(error) });
      this.#hasFailed = true;
      this.#deps.onFailure?.(error);
    }
    this.#schedule.copied(bytes, startedMs, performance.now());
    this.#copyInProgress = undefined;
  }

  async #remove(): Promise<void> {
    const { dir, logger, hasSpace } = this.#deps;
    const reason = hasSpace() ? "the database is larger than 256 MiB" : "the disk is low";
    await removeEtcdBackend(dir);
    logger.info("keeping no member/snap/db; back up with quorate snapshot save", { reason });
  }

  async #write(bytes: number): Promise<void> {
    const backend = this.#deps.backend();
    // If there are no writes, copy at low priority, because the member may still be busy with reads. If there are
    // writes, finish quickly, because LMDB cannot reuse pages while the copy's read transaction is open.
    const isBackground = this.#phase === "running" && this.#schedule.isIdle(performance.now());
    // A small copy is made in slices on the event loop, because starting a thread would take longer.
    const image = await (bytes > SMALL_COPY_BYTES
      ? backend.exportImage({ user: "member", isBackground })
      : exportImage(backend.snapshot()));
    try {
      await writeEtcdBackend(image, this.#deps.dir);
    } finally {
      await image.close();
    }
  }
}
