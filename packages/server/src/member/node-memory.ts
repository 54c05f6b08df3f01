/**
 * Measures this process's memory for the memory guard. The page cache and the mapped backend do not count: the kernel
 * can reclaim them.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { MemoryPort, MemorySample } from "@quorate/control";
import type { Machine } from "@quorate/machine";
import { anonymousBytes, heapLimitBytes, processLimitBytes } from "@quorate/telemetry";

/** Roughly what a lease takes on the heap. */
const LEASE_BYTES = 200;
/** The heap bytes used per byte of the key index, because each page of the index has an object on the heap. */
const HEAP_PER_INDEX_BYTE = 0.04;
/**
 * Until a deletion is committed, each tombstone is in memory three times: in the backend's view of uncommitted rows, in
 * its list of changes to commit, and in a dirty page of LMDB.
 */
const TOMBSTONE_COPIES = 3;
const TOMBSTONE_OVERHEAD_BYTES = 36;
/**
 * The memory limit divided by this number is the most watch events that one revision may have. An event takes about 600
 * bytes, and the events may use 40% of the memory, which gives 600 / 0.4.
 */
const LIMIT_BYTES_PER_EVENT = 1_500;
const MIN_REVISION_EVENTS = 1_000;
/** The limit of events allows for keys of this length. The rest of a longer key needs a reserve. */
const EVENT_KEY_BYTES = 256;
/** How often a deleted key is in memory on its way to a watcher, as measured with keys of 100 KB. */
const EVENT_COPIES = 4;
/** How often the memory limit is read again, because a container can be resized while it runs. */
const LIMIT_REFRESH_MS = 10_000;

export class NodeMemory implements MemoryPort {
  readonly #machine: () => Machine;
  readonly #configuredBytes: number;
  readonly #heapLimitBytes = heapLimitBytes();
  #limit = { bytes: 0, expiresAtMs: 0 };
  #gc: (() => unknown) | undefined;

  /** @param configuredBytes if positive, replaces the detected limit of the process. */
  constructor(machine: () => Machine, configuredBytes: number) {
    this.#machine = machine;
    this.#configuredBytes = configuredBytes;
  }

  sample(): MemorySample {
    const { store, lessor } = this.#machine().parts;
    const { allocatedBytes, freeBytes, size, living, livingKeyBytes } = store.index;
    const indexBytes = allocatedBytes - freeBytes;
    const isFullyCompacted = store.compactRev === store.currentRev && !store.compacting;
    const pinnedBytes = isFullyCompacted && size > 0 ? indexBytes * (1 - living / size) : 0;
    // Reserve enough memory to delete every key at once. A deletion is atomic, so it cannot be split. If it ran out of
    // memory, a restart would replay it and crash again.
    const reservedBytes =
      TOMBSTONE_COPIES * (livingKeyBytes + living * TOMBSTONE_OVERHEAD_BYTES) +
      EVENT_COPIES * Math.max(0, livingKeyBytes - living * EVENT_KEY_BYTES);
    const heap = getHeapStatistics();
    const heapDataBytes = lessor.size * LEASE_BYTES + indexBytes * HEAP_PER_INDEX_BYTE;
    const residentBytes = anonymousBytes() ?? heap.total_physical_size + heap.external_memory;
    return {
      heap: {
        usedBytes: heap.used_heap_size,
        limitBytes: this.#heapLimitBytes,
        dataBytes: heapDataBytes,
        pinnedBytes: pinnedBytes * HEAP_PER_INDEX_BYTE,
      },
      process: {
        // The index's free pages do not count as used, because the index reuses them before it allocates more.
        usedBytes: Math.max(0, residentBytes - freeBytes) + reservedBytes,
        limitBytes: this.#limitBytes(),
        dataBytes: heapDataBytes + indexBytes + reservedBytes,
        pinnedBytes,
      },
    };
  }

  /** The most watch events of one revision that fit in memory. */
  get maxRevisionEvents(): number {
    const limitBytes = Math.min(this.#heapLimitBytes, this.#limitBytes());
    return Math.max(MIN_REVISION_EVENTS, Math.floor(limitBytes / LIMIT_BYTES_PER_EVENT));
  }

  /**
   * The most bytes of values that one response may hold in memory. They are there more than twice until they are sent.
   * Most of that is outside the heap, whose limit counts only because each value has an object.
   */
  get maxValueBytes(): number {
    return Math.min(this.#heapLimitBytes / 2, this.#limitBytes() / 4);
  }

  collectGarbage(): void {
    this.#gc ??= globalThis.gc ?? obtainGc();
    this.#gc();
  }

  #limitBytes(): number {
    const nowMs = performance.now();
    if (nowMs >= this.#limit.expiresAtMs)
      this.#limit = { bytes: processLimitBytes(this.#configuredBytes), expiresAtMs: nowMs + LIMIT_REFRESH_MS };
    return this.#limit.bytes;
  }
}

/** Obtains `gc` without a command-line flag. V8 exposes it in contexts that are created while --expose-gc is set. */
function obtainGc(): () => void {
  setFlagsFromString("--expose-gc");
  const gc = runInNewContext("gc") as () => void;
  setFlagsFromString("--no-expose-gc");
  return gc;
}
