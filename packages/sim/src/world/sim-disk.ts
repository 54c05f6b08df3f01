/**
 * One member's disk, with its faults: failed operations, power loss during an operation, and corruption. It outlives
 * the member's processes. MemoryDisk models the page cache and power loss. The caller decides when a fault happens, and
 * `random` decides its details.
 */
import type { Disk, Prng } from "@quorate/base";
import type { DataDir } from "@quorate/storage";
import { type DiskOperation, MemoryDisk, type PowerLossOptions } from "@quorate/testkit";
import type { Loss } from "../plan/plan.ts";
import { type DamageKind, damageOne } from "./disk-damage.ts";

/** An I/O error, a full disk, or a short write. */
export type DiskErrorKind = "EIO" | "ENOSPC" | "short";

export class SimDisk {
  /** The member's data directory, where `damage` looks for files. */
  readonly dir: DataDir;
  #disk: MemoryDisk;
  #injected = 0;

  constructor(dir: DataDir, disk: MemoryDisk = new MemoryDisk({ keptOperations: 0 })) {
    this.dir = dir;
    this.#disk = disk;
  }

  /** The current process's view of the disk. `lose` and `wipe` replace it. */
  get files(): Disk {
    return this.#disk;
  }

  /** False from a power loss during an operation until the next `lose`. */
  get hasPower(): boolean {
    return this.#disk.isAlive;
  }

  /** How many operations the current process has started. */
  get begun(): number {
    return this.#disk.begun;
  }

  /** How many errors have been injected. A storage failure without one is a bug. */
  get injected(): number {
    return this.#injected;
  }

  /** Loses power after `operations` more operations, if the process lives that long. */
  armPowerLoss(operations: number): void {
    this.#disk.armPowerLoss(operations);
  }

  /**
   * Fails one operation after `operations` more, if the process lives that long. After EIO on a sync, the pages are
   * clean but the data is not durable. The other two errors hit the first write from then on, and write half of it.
   */
  armError(what: DiskErrorKind, operations: number): void {
    const disk = this.#disk;
    const at = disk.begun + operations;
    disk.fails = (operation) => {
      if (disk.begun <= at || !canFail(what, operation)) return false;
      disk.fails = () => false;
      this.#injected++;
      return what === "EIO" ? true : (operation.length ?? 0) >> 1;
    };
  }

  /** Ends the process, and leaves what would survive this kind of loss. Armed faults are cleared. */
  lose(loss: Loss, random: Prng, options: PowerLossOptions = {}): void {
    this.#disk = loss === "kill" ? this.#disk.afterKill() : this.#disk.afterPowerLoss(random, options);
  }

  /** Replaces the disk with an empty one. */
  wipe(): void {
    // Invalidates the handles that are still open.
    this.#disk.afterKill();
    this.#disk = new MemoryDisk({ keptOperations: 0 });
  }

  /** A durable copy on a separate disk, to be restored later as an old copy. */
  copy(): SimDisk {
    return new SimDisk(this.dir, this.#disk.clone());
  }

  /**
   * Damages the WAL or a snapshot. Call it only while the member is down. Returns a description, or undefined if there
   * is nothing to damage.
   */
  damage(what: DamageKind, random: Prng): string | undefined {
    return damageOne(this.#disk, { dir: this.dir, what, random });
  }
}

function canFail(what: DiskErrorKind, { kind, length }: DiskOperation): boolean {
  return what === "EIO" || (kind === "write" && length !== undefined && length > 0);
}
