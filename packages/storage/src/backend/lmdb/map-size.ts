/**
 * Chooses the size of the memory map for a backend's file. The map reserves only address space, not memory or disk
 * space. It does not limit the data either. If the file outgrows the map, LMDB creates a new map of twice the size. The
 * old map stays in place until the file is closed.
 */

const MIB = 1024 * 1024;
const GIB: number = 1024 * MIB;
/** The map is this many times the size of the data, to leave space for the pages that open snapshots retain. */
const MAP_PER_DATA = 4;
/** A process has at most 2^47 bytes of address space. */
const MAX_MAP_BYTES = 2 ** 44;
/**
 * The first map is at most this large, unless the data needs more. On a system with 39-bit addresses, a process has
 * only 512 GiB of address space in total.
 */
const MAX_ADVANCE_BYTES: number = 32 * GIB;
/** Up to three files are mapped at once: the backend, its defragmented copy and a received snapshot. */
const OPEN_FILES = 3;

/**
 * The address space to reserve for three threads: the WAL's thread, the backend's writer and one export. V8 aborts the
 * process if it cannot get address space for a thread.
 */
export const THREADS_ADDRESS_BYTES: number = 2 * GIB;

export type MapPlan = {
  /** The map size that follows from the quota. */
  readonly wantedBytes: number;
  /** The address space that the process has left; Infinity if that is unknown. */
  readonly freeAddressBytes: number;
};

/** Returns a size of LMDB's memory map that is large enough for any backend within this quota. */
export function mapSizeForQuota(quotaBytes: number): number {
  return Math.min(MAX_MAP_BYTES, Math.max(GIB, MAP_PER_DATA * quotaBytes));
}

/** Returns the smallest usable map size. It exceeds the data, because even deletes and compactions need new pages. */
export function minMapBytes(dataBytes: number): number {
  return 1.5 * dataBytes + 64 * MIB;
}

/**
 * Returns the size that a file may reach, including the pages that open snapshots retain. It follows from the quota, or
 * from the size of the data if that is larger.
 */
export function mapBudget({ wantedBytes, freeAddressBytes }: MapPlan, dataBytes: number): number {
  const share = Math.max(minMapBytes(dataBytes), (freeAddressBytes - THREADS_ADDRESS_BYTES) / OPEN_FILES);
  return Math.min(share, Math.max(wantedBytes, MAP_PER_DATA * dataBytes));
}

/** Returns how many bytes to map when a file is opened, rounded up to whole MiB. */
export function firstMapBytes(plan: MapPlan, dataBytes: number): number {
  const bytes = Math.min(mapBudget(plan, dataBytes), Math.max(MAX_ADVANCE_BYTES, minMapBytes(dataBytes)));
  return Math.ceil(bytes / MIB) * MIB;
}
