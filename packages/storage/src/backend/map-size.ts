/** How much address space a backend's file gets. */

/** The map is address space, not memory or disk. It covers the quota and the pages that snapshots retain. */
const MAP_PER_QUOTA = 4;
const MIN_MAP_BYTES = 1024 * 1024 * 1024;
/** A process has 2^47 bytes of address space, and maps two files while it defragments. */
const MAX_MAP_BYTES = 2 ** 44;

/** A map that a backend of this quota never fills, because the quota refuses writes long before. */
export function mapSizeForQuota(quotaBytes: number): number {
  return Math.min(MAX_MAP_BYTES, Math.max(MIN_MAP_BYTES, MAP_PER_QUOTA * quotaBytes));
}
