/**
 * Counts the bytes that reach a block device, from all processes. Linux only. A process's own `write_bytes` is no
 * substitute: it counts a whole folio of the page cache for each small write.
 */
import { existsSync, readFileSync, statSync } from "node:fs";

/** The unit of the kernel's statistics, whatever the device's sectors are. */
const SECTOR_BYTES = 512;
const SECTORS_WRITTEN_FIELD = 6;

/** The statistics file of the device that holds `folder`. There is none on tmpfs, overlayfs or btrfs. */
export function findDeviceStats(folder: string): string | undefined {
  const path = `/sys/dev/block/${deviceName(statSync(folder, { bigint: true }).dev)}/stat`;
  return existsSync(path) ? path : undefined;
}

/** "major:minor" of a `dev_t`, in which each number has its low and its high bits apart. */
export function deviceName(dev: bigint): string {
  const major = ((dev >> 8n) & 0xfffn) | ((dev >> 32n) & 0xffff_f000n);
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xffff_ff00n);
  return `${major}:${minor}`;
}

/** Since the device appeared. */
export function bytesWritten(statsFile: string): number {
  return Number(readFileSync(statsFile, "latin1").trim().split(/\s+/)[SECTORS_WRITTEN_FIELD]) * SECTOR_BYTES;
}
