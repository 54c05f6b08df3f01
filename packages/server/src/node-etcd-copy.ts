/**
 * Keeps etcd's backend, `member/snap/db`, near what the member has committed, and level with it once the member has stopped. So etcd can go on
 * from the directory, its tools read it, and who saves that file, as etcd's manual says, saves the data.
 */
import { statSync } from "node:fs";
import { messageOf } from "@quorate/base";
import { type DataDir, exportImage, type LmdbBackend } from "@quorate/storage";
import { removeEtcdBackend, writeEtcdBackend } from "./bootstrap/node-etcd-data.ts";
import type { StructuredLogger } from "./log/logger.ts";

/** More would take the disk for seconds, and a second time the room. */
const MAX_BYTES = 256 * 1024 * 1024;
/** Up to this the event loop makes the copy, in slices: a thread would take longer to start. */
const MAX_SLICED_BYTES = 1024 * 1024;
/** After a copy by the event loop: so many times as long as it took, within these bounds. */
const SMALL_PAUSE_FACTOR = 30;
const SMALL_PAUSE_MS = 500;
const MAX_SMALL_PAUSE_MS = 2_000;
/** After a copy by a thread: so much, or so many times as long as it took. */
const LARGE_PAUSE_MS = 60_000;
const PAUSE_FACTOR = 100;

export type EtcdCopyDeps = {
  readonly dir: DataDir;
  /** The present one. */
  readonly backend: () => LmdbBackend;
  readonly hasRoom: () => boolean;
  readonly logger: StructuredLogger;
};

export class EtcdCopy {
  readonly #deps: EtcdCopyDeps;
  /** The last entry of the log that the copy has. */
  #index = 0;
  #timer: NodeJS.Timeout | undefined;
  #underWay: Promise<void> | undefined;
  /** As if one had ended by now: little data has a copy at once. */
  #endedMs = performance.now() - SMALL_PAUSE_MS;
  #tookMs = 0;
  #hasFailed = false;
  #isStopped = false;

  constructor(deps: EtcdCopyDeps) {
    this.#deps = deps;
  }

  /** The backend has finished a commit. */
  committed(): void {
    if (this.#isStopped || this.#timer !== undefined || this.#underWay !== undefined) return;
    if (this.#deps.backend().committed.index === this.#index) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      // What was little may have become much meanwhile.
      if (this.#waitMs() > 0) this.committed();
      else this.#copy();
    }, this.#waitMs()).unref();
  }

  /** Settles when the copy has what is committed. Comes before the backend is closed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#underWay;
    if (this.#hasFailed || this.#deps.backend().committed.index !== this.#index) this.#copy();
    await this.#underWay;
  }

  /** Until the next copy may begin. */
  #waitMs(): number {
    const isSmall = this.#deps.backend().stats.sizeInUseBytes <= MAX_SLICED_BYTES;
    const pauseMs = isSmall
      ? Math.min(Math.max(SMALL_PAUSE_MS, this.#tookMs * SMALL_PAUSE_FACTOR), MAX_SMALL_PAUSE_MS)
      : Math.max(LARGE_PAUSE_MS, this.#tookMs * PAUSE_FACTOR);
    return Math.max(0, this.#endedMs + pauseMs - performance.now());
  }

  #copy(): void {
    const startedMs = performance.now();
    this.#underWay = this.#renew()
      .then(
        () => {
          this.#hasFailed = false;
        },
        (error: unknown) => this.#failed(error),
      )
      .then(() => {
        this.#underWay = undefined;
        this.#endedMs = performance.now();
        this.#tookMs = this.#endedMs - startedMs;
        this.committed();
      });
  }

  /** Says it once, however often it is tried. */
  #failed(error: unknown): void {
    if (!this.#hasFailed) {
      const { logger } = this.#deps;
      logger.warn("the copy of the backend for etcd is not up to date", { error: messageOf(error) });
    }
    this.#hasFailed = true;
  }

  async #renew(): Promise<void> {
    const { dir, backend: present, hasRoom } = this.#deps;
    const backend = present();
    const { sizeInUseBytes } = backend.stats;
    this.#index = backend.committed.index;
    // An old copy would be taken for the data.
    if (sizeInUseBytes > MAX_BYTES || !hasRoom()) return removeEtcdBackend(dir);
    const image = await (sizeInUseBytes > MAX_SLICED_BYTES ? backend.exportImage() : exportImage(backend.snapshot()));
    try {
      // Which of the two was written last tells the next start whether an etcd was here. The time of a file loses its fractions on the way.
      const modified = new Date(statSync(backend.file).mtimeMs - 1);
      await writeEtcdBackend(image, dir, { modified });
    } finally {
      await image.close();
    }
  }
}
