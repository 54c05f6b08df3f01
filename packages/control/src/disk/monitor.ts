/**
 * Measures the free space in a member's directories, so that the member can act before a write fails. Requests never
 * wait for a measurement.
 *
 * With a single threshold, the level could flap whenever a file is created or deleted. So leaving a level takes more
 * free space than entering it:
 *
 *     level   entered below  left at or above
 *     low     `lowBytes`     1.25 times `lowBytes`
 *     full    16 MiB         32 MiB
 */
import { assert, messageOf } from "@quorate/base";
import { gather } from "../peers/gather.ts";
import type { Log } from "../ports.ts";

/** At `low`, the member should not lead. At `full`, it should write nothing more. */
export type DiskLevel = "enough" | "low" | "full";

export type DiskMonitorDeps = {
  /** The directories that the member writes to; they may share a disk. */
  readonly dirs: readonly string[];
  /** With less than this free, a disk is low. */
  readonly lowBytes: number;
  /** Measures the free space in `dir`. Calls back with Infinity if the file system does not report it. */
  readonly freeBytes: (dir: string, done: (bytes: number) => void, failed: (error: unknown) => void) => void;
  readonly logger: Log;
};

/** With less than this free, a disk is full: writes in progress may still need the rest. */
const FULL_BYTES = 16 * 1024 * 1024;
/** Free space must reach this multiple of a level's threshold to leave the level, which keeps it from flapping. */
const RECOVERY = { low: 1.25, full: 2 };

type Measurement = { readonly dir: string; readonly level: DiskLevel; readonly freeBytes: number };

export class DiskMonitor {
  readonly #deps: DiskMonitorDeps;
  /** The last measurement of each directory. One that could not be measured has no entry. */
  readonly #latest = new Map<string, Measurement>();
  /** The directories whose measurement failure has been logged. Each directory is logged only once. */
  readonly #unreadable = new Set<string>();
  /** The entry of `#latest` with the least free space, as of the last complete measurement. */
  #fullest: Measurement | undefined;
  /**
   * True while a measurement runs. No second measurement starts then, so calls to a hung file system do not pile up.
   */
  #isMeasuring = false;

  constructor(deps: DiskMonitorDeps) {
    this.#deps = deps;
  }

  /** Returns the level of the fullest disk. */
  get level(): DiskLevel {
    return this.#fullest?.level ?? "enough";
  }

  /** The directory that is short of space, if there is one. */
  get shortDir(): string | undefined {
    return this.level === "enough" ? undefined : this.#fullest?.dir;
  }

  /** Returns the free space of the fullest disk, or undefined while none has been measured. */
  get freeBytes(): number | undefined {
    return this.#fullest?.freeBytes;
  }

  /** Measures every directory. A call during a measurement is ignored, and does not call back. */
  measure(done: (level: DiskLevel) => void): void {
    if (this.#isMeasuring) return;
    this.#isMeasuring = true;
    gather<string, void>(
      this.#deps.dirs,
      (dir, measured) => this.#measureDir(dir, measured),
      () => {
        assert(this.#isMeasuring, "a measurement ends once");
        const before = this.level;
        this.#isMeasuring = false;
        this.#fullest = [...this.#latest.values()].sort((a, b) => a.freeBytes - b.freeBytes)[0];
        if (this.level !== before) this.#log(before);
        done(this.level);
      },
    );
  }

  #measureDir(dir: string, done: () => void): void {
    const { freeBytes, lowBytes } = this.#deps;
    const failed = (error: unknown): void => {
      this.#forget(dir, error);
      done();
    };
    const measured = (bytes: number): void => {
      if (!Number.isFinite(bytes)) return failed("the file system reports no usable figure");
      const level = levelOf(bytes, lowBytes, this.#latest.get(dir)?.level ?? "enough");
      this.#latest.set(dir, { dir, level, freeBytes: bytes });
      done();
    };
    freeBytes(dir, measured, failed);
  }

  /**
   * Drops the last measurement of a directory that can no longer be measured, so that a stale value blocks no writes.
   */
  #forget(dir: string, error: unknown): void {
    if (!this.#unreadable.has(dir))
      this.#deps.logger.warn("cannot measure free disk space", { dir, error: messageOf(error) });
    this.#unreadable.add(dir);
    this.#latest.delete(dir);
  }

  #log(before: DiskLevel): void {
    const { logger, lowBytes } = this.#deps;
    const fields = { dir: this.#fullest?.dir, "free-bytes": this.freeBytes, "needed-bytes": lowBytes };
    if (this.#fullest === undefined) return;
    if (this.level === "enough") logger.info("disk space is available again", fields);
    else if (this.level === "full") logger.error("the disk is full", fields);
    else if (before === "enough") logger.error("disk space is low", fields);
  }
}

function levelOf(freeBytes: number, lowBytes: number, before: DiskLevel): DiskLevel {
  if (freeBytes < FULL_BYTES * (before === "full" ? RECOVERY.full : 1)) return "full";
  return freeBytes < lowBytes * (before === "enough" ? 1 : RECOVERY.low) ? "low" : "enough";
}
