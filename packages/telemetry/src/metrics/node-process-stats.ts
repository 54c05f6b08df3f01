/** Reads this process's resource usage from Node and the system. Linux-only values are undefined elsewhere. */
import { readdirSync, readFileSync } from "node:fs";
import { createHistogram, type RecordableHistogram } from "node:perf_hooks";
import type { Cancel, Timers } from "@quorate/base";
import type { EventLoopDelay, ProcessStats } from "./process-families.ts";

const PAGE_BYTES = 4096;
/** "unlimited", as etcd shows it: the largest 64-bit number. */
const UNLIMITED = 2 ** 64;

export type ProcessReaderOptions = {
  /** The procfs directory of this process. */
  readonly kernel?: string;
  /** The member's tick timer. The event loop's delay is sampled at its ticks, so sampling causes no extra wake-ups. */
  readonly ticks?: { readonly timers: Pick<Timers, "every">; readonly tickMs: number };
};

export class ProcessReader {
  readonly #delay: EventLoopDelayReader;
  readonly #startTimeSeconds = performance.timeOrigin / 1000;
  readonly #kernel: string;

  constructor({ kernel = "/proc/self", ticks }: ProcessReaderOptions = {}) {
    this.#kernel = kernel;
    this.#delay = new EventLoopDelayReader(ticks);
  }

  read(): ProcessStats {
    const { user, system } = process.cpuUsage();
    const limits = readText(`${this.#kernel}/limits`);
    const [networkReceivedBytes, networkSentBytes] = networkBytes(readText(`${this.#kernel}/net/dev`));
    const pages = Number(readText(`${this.#kernel}/statm`)?.split(" ")[0]);
    return {
      runtimeVersion: `node${process.versions.node}`,
      cpuSeconds: (user + system) / 1e6,
      startTimeSeconds: this.#startTimeSeconds,
      residentBytes: process.memoryUsage.rss(),
      virtualBytes: Number.isNaN(pages) ? undefined : pages * PAGE_BYTES,
      virtualMaxBytes: limitOf(limits, "Max address space"),
      openFds: countFds(),
      maxFds: limitOf(limits, "Max open files"),
      networkReceivedBytes,
      networkSentBytes,
      eventLoopDelay: this.#delay.read(),
    };
  }

  close(): void {
    this.#delay.close();
  }
}

/** The longest time between two samples. */
const RESOLUTION_MS = 100;
const WINDOW_MS = 60_000;
const QUANTILES = [0.5, 0.99, 0.999] as const;
const MICROS_PER_MS = 1e3;
const MICROS_PER_SECOND = 1e6;

/**
 * Measures the event loop's delay, which is how late a periodic timer fires. Samples are grouped into windows. A scrape
 * starts a new window if the current window is older than `WINDOW_MS`. That reset must not hide a peak from a second
 * scraper. So each quantile is computed for both the current and the previous window, and the higher value is reported.
 */
class EventLoopDelayReader {
  /** The samples of the current window, in microseconds. */
  readonly #sampler: RecordableHistogram = createHistogram();
  readonly #intervalMs: number;
  readonly close: Cancel;
  #windowStartMs = performance.now();
  #lastWindow: readonly number[] = QUANTILES.map(() => 0);
  #sumBefore = 0;
  #countBefore = 0;

  constructor(ticks: ProcessReaderOptions["ticks"]) {
    this.#intervalMs = Math.min(ticks?.tickMs ?? RESOLUTION_MS, RESOLUTION_MS);
    let lastMs: number | undefined;
    const sample = (): void => {
      const nowMs = performance.now();
      if (lastMs !== undefined) this.#sampler.record(Math.max(1, Math.round((nowMs - lastMs) * MICROS_PER_MS)));
      lastMs = nowMs;
    };
    if (ticks === undefined) {
      const timer = setInterval(sample, this.#intervalMs).unref();
      this.close = () => clearInterval(timer);
    } else this.close = ticks.timers.every(this.#intervalMs, sample);
  }

  read(): EventLoopDelay {
    const sampler = this.#sampler;
    const { count } = sampler;
    const now = QUANTILES.map((quantile) => (count === 0 ? 0 : this.#delaySeconds(sampler.percentile(quantile * 100))));
    const sum = count === 0 ? 0 : this.#delaySeconds(sampler.mean) * count;
    const result: EventLoopDelay = {
      quantiles: QUANTILES.map((quantile, i) => ({ quantile, seconds: Math.max(now[i]!, this.#lastWindow[i]!) })),
      sum: this.#sumBefore + sum,
      count: this.#countBefore + count,
    };
    if (performance.now() - this.#windowStartMs > WINDOW_MS) {
      this.#windowStartMs = performance.now();
      this.#lastWindow = now;
      this.#sumBefore = result.sum;
      this.#countBefore = result.count;
      sampler.reset();
    }
    return result;
  }

  #delaySeconds(sampleMicros: number): number {
    return Math.max(0, sampleMicros - this.#intervalMs * MICROS_PER_MS) / MICROS_PER_SECOND;
  }
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, "latin1");
  } catch {
    // Not Linux, or not permitted: the value is omitted.
    return undefined;
  }
}

/** Counts the open file descriptors on Linux and macOS. Returns undefined on Windows, which has no /dev/fd. */
function countFds(): number | undefined {
  try {
    return readdirSync("/dev/fd").length;
  } catch {
    return undefined;
  }
}

/** Returns the soft limit called `name` from the text of /proc/self/limits. */
function limitOf(limits: string | undefined, name: string): number | undefined {
  const line = limits?.split("\n").find((candidate) => candidate.startsWith(name));
  const soft = line?.slice(name.length).trim().split(/\s+/)[0];
  return soft === undefined ? undefined : soft === "unlimited" ? UNLIMITED : Number(soft);
}

/** Returns the bytes received and the bytes sent, summed over all interfaces in procfs's `net/dev`. */
function networkBytes(text: string | undefined): readonly [number | undefined, number | undefined] {
  if (text === undefined) return [undefined, undefined];
  let received = 0;
  let sent = 0;
  for (const line of text.split("\n").slice(2)) {
    const columns = line
      .slice(line.indexOf(":") + 1)
      .trim()
      .split(/\s+/);
    if (columns.length < 9) continue;
    received += Number(columns[0]);
    sent += Number(columns[8]);
  }
  return [received, sent];
}
