/**
 * The load of a Kubernetes cluster on an ordinary day, then a quiet period, and what each costs the members. It runs in
 * its own process (loader-main.ts).
 */
import { setTimeout as delay } from "node:timers/promises";
import { Prng } from "@quorate/base";
import { encodeCompactionRequest, encodeRangeRequest, newRangeRequest } from "@quorate/proto";
import { cpuSeconds } from "@quorate/testkit";
import { percentile } from "../../measure.ts";
import { bytesWritten } from "../block-device.ts";
import { Objects } from "../objects.ts";
import { memoryOf } from "../process-figures.ts";
import { dueTimes, runAt } from "../schedule.ts";
import { COMPACT, millisecondsOf, RANGE, type Target } from "./connections.ts";
import { keyOf } from "./keys.ts";

const OBJECTS = { objects: 5_000, valueBytes: [4_096, 4_096], hasRandomValues: true, watchers: 1 } as const;
const WRITES_PER_SECOND = 150;
const GETS_PER_SECOND = 25;
const QUIET_WRITES_PER_SECOND = 1 / 3;
const COMPACT_EVERY_SECONDS = 30;
/** A short load compacts more often, so that it still includes this many. */
const LEAST_COMPACTIONS = 2;
const KEPT_REVISIONS = 500;
const VALUE_BYTES = OBJECTS.valueBytes[0];

type Job = Omit<Target, "connections"> & {
  readonly pids: readonly number[];
  readonly statsFile: string | undefined;
  readonly warmUpSeconds: number;
  readonly loadSeconds: number;
  readonly quietSeconds: number;
};

/** A cost is the sum over all members. */
type Cost = { readonly cpuSeconds: number; readonly writtenBytes: number | undefined };
type Busy = { readonly writes: number; readonly p50Ms: number; readonly p99Ms: number; readonly anonymousMb: number };

export async function everydayLoad(job: Job): Promise<{ load: Cost & Busy; quiet: Cost; refused: number }> {
  const objects = await Objects.create({ ...job, ...OBJECTS, connections: job.pids.length });
  const day = new Day(job, objects);
  await day.busy(job.warmUpSeconds);
  const load = await withCost(job, () => day.busy(job.loadSeconds));
  const quiet = await withCost(job, () => day.quiet(job.quietSeconds));
  return { load, quiet, refused: objects.connections.refused };
}

async function withCost<T>({ pids, statsFile }: Job, phase: () => Promise<T>): Promise<T & Cost> {
  const cpu = (): number => sum(pids.map(cpuSeconds));
  const written = (): number => (statsFile === undefined ? 0 : bytesWritten(statsFile));
  const [cpuBefore, writtenBefore] = [cpu(), written()];
  const result = await phase();
  const writtenBytes = statsFile === undefined ? undefined : written() - writtenBefore;
  return { ...result, cpuSeconds: cpu() - cpuBefore, writtenBytes };
}

class Day {
  readonly #job: Job;
  readonly #objects: Objects;
  /** A fixed seed: both systems get their requests at the same times. */
  readonly #random = new Prng(1);

  constructor(job: Job, objects: Objects) {
    this.#job = job;
    this.#objects = objects;
  }

  async busy(seconds: number): Promise<Busy> {
    const compactEvery = Math.min(COMPACT_EVERY_SECONDS, this.#job.loadSeconds / LEAST_COMPACTIONS);
    const [latencies, memory] = await Promise.all([
      this.#write(WRITES_PER_SECOND, seconds),
      runAt(dueTimes(1, seconds), () => sum(this.#job.pids.map((pid) => memoryOf(pid).anonymousMb))),
      runAt(dueTimes(GETS_PER_SECOND, seconds, this.#random), (n) => this.#get(n)),
      runAt(dueTimes(1 / compactEvery, seconds), () => this.#compact()),
    ]);
    const [p50Ms, p99Ms] = [percentile(latencies, 0.5), percentile(latencies, 0.99)];
    return { writes: latencies.length, p50Ms, p99Ms, anonymousMb: sum(memory) / memory.length };
  }

  async quiet(seconds: number): Promise<{ writes: number }> {
    return { writes: (await this.#write(QUIET_WRITES_PER_SECOND, seconds)).length };
  }

  /** Lasts all of `seconds`, and until the watcher has every event. Returns the latencies in milliseconds. */
  async #write(perSecond: number, seconds: number): Promise<number[]> {
    const writes = runAt(dueTimes(perSecond, seconds, this.#random), () =>
      millisecondsOf(() => this.#objects.updateNext()),
    );
    const [latencies] = await Promise.all([writes, delay(seconds * 1_000)]);
    await this.#objects.allWatched();
    return latencies;
  }

  async #get(connection: number): Promise<void> {
    const request = encodeRangeRequest(newRangeRequest({ key: keyOf(this.#random.below(OBJECTS.objects)) }));
    const response = await this.#objects.connections.call(connection, RANGE, request);
    if (response.length < VALUE_BYTES) throw new Error("a get returned no object");
  }

  async #compact(): Promise<void> {
    const revision = this.#objects.watchedRevision - KEPT_REVISIONS;
    await this.#objects.connections.call(0, COMPACT, encodeCompactionRequest({ revision, physical: false }));
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}
