/**
 * Shrinks the process's memory when the load is low. V8 and the C allocator keep all the memory that a burst once
 * needed. V8 also grows its young generation to the maximum under any steady load.
 *
 * So the tuner lets memory grow freely only during a peak of load. At other times, the tuner collects garbage and
 * returns free pages to the system whenever enough of either has accumulated.
 *
 *     from      to        when
 *     (start)   peak      The tuner is created.
 *     peak      ordinary  `CALM_MS` have passed since the process was last busy for `PEAK_TICKS` in a row.
 *     ordinary  peak      The process has been busy for `PEAK_TICKS` in a row.
 */

export type Pace = "peak" | "ordinary";

/** The runtime's memory controls. No call may block the event loop for long. */
export type TunedMemory = {
  /** The CPU time of the process. */
  readonly cpuMs: () => number;
  /** The JavaScript heap and its buffers, including garbage. */
  readonly heapBytes: () => number;
  /** The anonymous memory of the process. */
  readonly residentBytes: () => number;
  readonly setPace: (pace: Pace) => void;
  /** Starts a full garbage collection. With `shrinks` it also shrinks the heap, which pauses the process longer. */
  readonly collect: (shrinks: boolean) => void;
  /** Returns the allocator's free pages to the system. */
  readonly releaseFreePages: () => void;
};

/** How often `tick` is called. */
export const TUNER_TICK_MS = 500;
/**
 * A peak begins when the process uses `BUSY_SHARE` of a core for `PEAK_TICKS` ticks in a row. A single list request or
 * a small compaction is too short for that. The peak ends `CALM_MS` after the process was last that busy.
 */
const BUSY_SHARE = 0.3;
const PEAK_TICKS = 4;
const CALM_MS = 10_000;
/** The interval between memory checks while the load is low. It is long enough for a garbage collection to finish. */
const CHECK_MS = 5_000;
/**
 * A collection takes time in proportion to the heap. So it runs only after the heap has grown by both
 * `MIN_GARBAGE_BYTES` and `MIN_GARBAGE_SHARE`.
 */
const MIN_GARBAGE_BYTES = 12 * 1024 * 1024;
const MIN_GARBAGE_SHARE = 0.25;
const MIN_GROWTH_BYTES = 4 * 1024 * 1024;
/**
 * The heap counts as idle once its size has changed by less than this for `CALM_MS`. This detects the end of a burst of
 * allocations that used little CPU, whose garbage would otherwise stay.
 */
const STILL_BYTES = 4 * 1024 * 1024;
/**
 * An idle heap is shrunk if the process has grown beyond its last idle size by this much, and by `MIN_GARBAGE_SHARE`.
 */
const MIN_LEFTOVER_BYTES = 20 * 1024 * 1024;
/** Free pages are released at least this often, because memory that other threads have freed cannot be measured. */
const RELEASE_MS = 60_000;

export class MemoryTuner {
  readonly #memory: TunedMemory;
  /**
   * The last value passed to `setPace`: "peak" under high load, else "ordinary". Undefined only during construction.
   */
  #pace: Pace | undefined;
  /** The clock and the CPU time at the last tick. */
  #last: { readonly nowMs: number; readonly cpuMs: number };
  /** Ticks in a row in which the process used at least `BUSY_SHARE` of a core. */
  #busyTicks = 0;
  /** When the current period of high load counts as over, unless the process becomes busy again. */
  #calmAtMs = 0;
  /** The memory is not examined again before this time. */
  #checkAtMs = 0;
  /**
   * When free pages are next returned to the system even if the process has not grown. A garbage collection sets it to
   * 0.
   */
  #releaseAtMs = 0;
  /**
   * The smallest heap size since the last garbage collection. A collection resets this field to infinity. A peak sets
   * it to 0, to force a collection once the peak is over.
   */
  #leastHeapBytes = 0;
  /** The smallest resident size since free pages were last released. Each release resets this field to infinity. */
  #leastResidentBytes = 0;
  /**
   * The resting size of the process: its smallest resident size since the heap was last shrunk while idle. A size
   * measured during a burst would be too high.
   */
  #restingBytes = 0;
  /** The last time that the heap had changed by `STILL_BYTES`, and its size then. */
  #heapMoved: { readonly toBytes: number; readonly atMs: number };

  constructor(memory: TunedMemory, nowMs: number) {
    this.#memory = memory;
    this.#last = { nowMs, cpuMs: memory.cpuMs() };
    this.#heapMoved = { toBytes: memory.heapBytes(), atMs: nowMs };
    // Treat startup as high load, because the member builds its index and replays its log.
    this.#peak(nowMs);
  }

  tick(nowMs: number): void {
    const cpuMs = this.#memory.cpuMs();
    const isBusy = cpuMs - this.#last.cpuMs >= BUSY_SHARE * (nowMs - this.#last.nowMs);
    this.#last = { nowMs, cpuMs };
    this.#busyTicks = isBusy ? this.#busyTicks + 1 : 0;
    if (this.#busyTicks >= PEAK_TICKS) this.#peak(nowMs);
    const heapBytes = this.#memory.heapBytes();
    if (Math.abs(heapBytes - this.#heapMoved.toBytes) >= STILL_BYTES)
      this.#heapMoved = { toBytes: heapBytes, atMs: nowMs };
    if (nowMs < this.#calmAtMs || nowMs < this.#checkAtMs) return;
    this.#setPace("ordinary");
    this.#checkAtMs = nowMs + CHECK_MS;
    this.#check(heapBytes, nowMs);
  }

  #check(heapBytes: number, nowMs: number): void {
    const residentBytes = this.#memory.residentBytes();
    const isStill = nowMs - this.#heapMoved.atMs >= CALM_MS;
    this.#restingBytes = Math.min(this.#restingBytes, residentBytes);
    this.#leastHeapBytes = Math.min(this.#leastHeapBytes, heapBytes);
    if (isStill && hasGrown(this.#restingBytes, residentBytes, MIN_LEFTOVER_BYTES)) {
      this.#restingBytes = Number.POSITIVE_INFINITY;
      this.#collect(true);
    } else if (this.#leastHeapBytes === 0) this.#collect(true);
    else if (hasGrown(this.#leastHeapBytes, heapBytes, MIN_GARBAGE_BYTES)) this.#collect(false);
    else this.#releaseIfDue(residentBytes, nowMs);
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

  #collect(shrinks: boolean): void {
    this.#memory.collect(shrinks);
    this.#leastHeapBytes = Number.POSITIVE_INFINITY;
    this.#releaseAtMs = 0;
  }

  #releaseIfDue(bytes: number, nowMs: number): void {
    this.#leastResidentBytes = Math.min(this.#leastResidentBytes, bytes);
    if (nowMs < this.#releaseAtMs && bytes - this.#leastResidentBytes < MIN_GROWTH_BYTES) return;
    this.#memory.releaseFreePages();
    this.#releaseAtMs = nowMs + RELEASE_MS;
    this.#leastResidentBytes = Number.POSITIVE_INFINITY;
  }
}

function hasGrown(fromBytes: number, toBytes: number, minBytes: number): boolean {
  return toBytes - fromBytes >= Math.max(minBytes, MIN_GARBAGE_SHARE * fromBytes);
}
