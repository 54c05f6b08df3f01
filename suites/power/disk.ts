/**
 * A disk whose power can be cut: an ext4 image on a loop device. `kill -9` keeps the page cache, whereas a cut loses
 * whatever was not synced. `mount` creates the device and the kernel releases it with the mount, so this file never
 * detaches a device. Call `enterMountNamespace` first.
 */
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { waitUntil } from "@quorate/testkit";
import { allEnded } from "../common/all-ended.ts";
import { scratchFolder } from "./namespace.ts";
import { freeze, killFrozen } from "./processes.ts";
import { compile, run, WITHIN_MS } from "./programs.ts";

/** The image is sparse, so only what is written takes space. */
const IMAGE_BYTES = 2 ** 31;
/** ext4 must not help a program that forgets a sync, by committing every 5 s or by flushing a file at its rename. */
const MOUNT_OPTIONS = "loop,commit=600,noauto_da_alloc,noinit_itable";

export class Disk {
  /** The mount point. It contains `lost+found`, so put a data directory below it. */
  readonly path: string;
  readonly image: string;
  readonly #folder: string;
  /** The loop device, while the disk is mounted. */
  #device: string | undefined;

  private constructor() {
    this.#folder = mkdtempSync(join(scratchFolder(), "disk-"));
    this.path = join(this.#folder, "mount");
    this.image = join(this.#folder, "image");
  }

  /** Returns an empty, mounted disk. */
  static async create(): Promise<Disk> {
    const disk = new Disk();
    mkdirSync(disk.path);
    writeFileSync(disk.image, "", { flag: "wx" });
    truncateSync(disk.image, IMAGE_BYTES);
    await run("mkfs.ext4", "-q", "-m0", "-Elazy_itable_init=1,lazy_journal_init=1", disk.image);
    await disk.#mount();
    return disk;
  }

  /**
   * Cuts the power of these disks and of the processes that use them, with their descendants. When it resolves, the
   * processes are dead and the disks are mounted again. No other process may have a file open on them, not even a log.
   */
  static async cutPower(disks: readonly Disk[], pids: readonly number[]): Promise<void> {
    const shutdown = await compile("shutdown.c", "-DWITH_SHUTDOWN");
    // A running process would see I/O errors and react to them, which it cannot do in a real cut.
    const frozen = await freeze(pids);
    try {
      await allEnded(disks.map((disk) => run(shutdown, disk.path, disk.device, disk.image)));
    } finally {
      await killFrozen(frozen);
    }
    for (const disk of disks) {
      await disk.#unmount();
      await disk.#mount();
    }
  }

  get device(): string {
    if (this.#device === undefined) throw new Error(`${this.image} is not mounted`);
    return this.#device;
  }

  /** Call it after the processes that use the disk have exited. */
  async remove(): Promise<void> {
    if (this.#device !== undefined) await this.#unmount();
    rmSync(this.#folder, { recursive: true });
  }

  async #mount(): Promise<void> {
    await run("mount", "--no-mtab", "-t", "ext4", "-o", MOUNT_OPTIONS, this.image, this.path);
    this.#device = await this.#findDevice();
  }

  async #unmount(): Promise<void> {
    await run("umount", "--no-mtab", this.path);
    this.#device = undefined;
    // Otherwise the next mount could reuse the device, with its cache.
    await waitUntil("the loop device is released", WITHIN_MS, async () => !(await this.#findDevice()) || undefined);
  }

  async #findDevice(): Promise<string | undefined> {
    return (await run("losetup", "--noheadings", "--output=NAME", "--associated", this.image)) || undefined;
  }
}
