/**
 * Makes a process's memory follow its load. V8 and the C allocator keep whatever a burst once needed, and under any
 * steady load V8 grows its young generation to the maximum. So they may grow only at a peak. At other times garbage is
 * collected and free pages are returned, each when enough has gathered to be worth it.
 */

export type Pace = "peak" | "ordinary";

/** The runtime's side. No call may hold the event loop for long. */
export type TunedMemory = {
  /** The time that the event loop has spent working. */
  readonly activeMs: () => number;
  /** The JavaScript heap and its buffers, including garbage. */
  readonly heapBytes: () => number;
  /** The anonymous memory of the process. */
  readonly residentBytes: () => number;
  readonly setPace: (pace: Pace) => void;
  /** Starts a collection that also shrinks the heap. */
  readonly shrinkHeap: () => void;
  /** Returns the allocator's free pages to the system. */
  readonly releaseFreePages: () => void;
};

/** How often `tick` is called. */
export const TUNER_TICK_MS = 500;
/** An event loop that works for this share of a tick is at a peak, which lasts until it has been calm for a while. */
const PEAK_UTILIZATION = 0.35;
const CALM_MS = 10_000;
/** Between two looks at the memory, at the ordinary pace. A collection ends in between. */
const CHECK_MS = 5_000;
/** A collection costs time in proportion to the heap, so it waits for this much growth, and this share of the heap. */
const MIN_GARBAGE_BYTES = 12 * 1024 * 1024;
const MIN_GARBAGE_SHARE = 0.25;
const MIN_GROWTH_BYTES = 4 * 1024 * 1024;
/** Memory that other threads have freed shows in no figure, so pages are released this often anyway. */
const RELEASE_MS = 60_000;

export class MemoryTuner {
  readonly #memory: TunedMemory;
  #pace: Pace | undefined;
  #last: { readonly nowMs: number; readonly activeMs: number };
  #calmAtMs = 0;
  #checkAtMs = 0;
  #releaseAtMs = 0;
  /** The least sizes since the last collection and the last release. Infinity right after them; 0 after a peak. */
  #leastHeapBytes = 0;
  #leastResidentBytes = 0;

  constructor(memory: TunedMemory, nowMs: number) {
    this.#memory = memory;
    this.#last = { nowMs, activeMs: memory.activeMs() };
    // A start is a peak: it builds the index and replays the log.
    this.#peak(nowMs);
  }

  tick(nowMs: number): void {
    const activeMs = this.#memory.activeMs();
    const isBusy = activeMs - this.#last.activeMs >= PEAK_UTILIZATION * (nowMs - this.#last.nowMs);
    this.#last = { nowMs, activeMs };
    if (isBusy) this.#peak(nowMs);
    if (nowMs < this.#calmAtMs || nowMs < this.#checkAtMs) return;
    this.#setPace("ordinary");
    this.#checkAtMs = nowMs + CHECK_MS;
    if (!this.#collectIfDue()) this.#releaseIfDue(nowMs);
  }

  #peak(nowMs: number): void {
    this.#setPace("peak");
    this.#calmAtMs = nowMs + CALM_MS;
    this.#leastHeapBytes = 0;
  }

  #setPace(pace: Pace): void {
    if (pace !== this.#pace) this.#memory.setPace(pace);
    this.#pace = pace;
  }

  #collectIfDue(): boolean {
    const bytes = this.#memory.heapBytes();
    const least = Math.min(this.#leastHeapBytes, bytes);
    const isDue = least === 0 || bytes - least >= Math.max(MIN_GARBAGE_BYTES, MIN_GARBAGE_SHARE * least);
    this.#leastHeapBytes = isDue ? Number.POSITIVE_INFINITY : least;
    if (!isDue) return false;
    this.#memory.shrinkHeap();
    this.#releaseAtMs = 0;
    return true;
  }

  #releaseIfDue(nowMs: number): void {
    const bytes = this.#memory.residentBytes();
    this.#leastResidentBytes = Math.min(this.#leastResidentBytes, bytes);
    if (nowMs < this.#releaseAtMs && bytes - this.#leastResidentBytes < MIN_GROWTH_BYTES) return;
    this.#memory.releaseFreePages();
    this.#releaseAtMs = nowMs + RELEASE_MS;
    this.#leastResidentBytes = Number.POSITIVE_INFINITY;
  }
}
