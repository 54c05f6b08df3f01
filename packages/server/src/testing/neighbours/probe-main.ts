/**
 * Measures the process into which `--import` loads it, and knows nothing of the program, so it also fits a release.
 * It listens on the Unix socket that its URL names, and responds to each line with a `Reading`.
 */
import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { PerformanceObserver } from "node:perf_hooks";
import { createInterface } from "node:readline";
import { getHeapStatistics } from "node:v8";
import { isMainThread } from "node:worker_threads";

/** "collect" runs a full collection first. "restart" forgets the turns and peaks so far, and calibrates. */
export type ProbeCommand = "read" | "collect" | "restart";

export type Reading = {
  readonly heapBytes: number;
  /** Buffers, and strings outside the heap. */
  readonly bufferBytes: number;
  readonly anonymousBytes: number;
  readonly descriptors: number;
  /** The peaks include garbage. */
  readonly peakHeapBytes: number;
  readonly peakAnonymousBytes: number;
  /** The CPU time of all threads. */
  readonly cpuMs: number;
  /** The main thread's CPU time in the longest turn of the event loop, without garbage collection. */
  readonly longestTurnMs: number;
  /** The CPU time of a fixed piece of work, which is about 10 ms on the machine for which the rules were written. */
  readonly unitMs: number;
};

type Span = { readonly startMs: number; readonly endMs: number };

/** Shorter turns are not recorded. */
const MIN_TURN_MS = 10;
const PEAK_INTERVAL_MS = 2;
const UNIT_STEPS = 250_000;

let turns: (Span & { readonly cpuMs: number })[] = [];
let collections: Span[] = [];
let turnStart = { atMs: 0, cpuMs: 0 };
let peaks = { atMs: 0, heapBytes: 0, anonymousBytes: 0 };
let unitMs = 0;

const millisOf = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1_000;
const threadCpuMs = (): number => millisOf(process.threadCpuUsage());

function anonymousBytes(): number {
  return 1_024 * Number(/RssAnon:\s*(\d+)/.exec(readFileSync("/proc/self/status", "latin1"))?.[1]);
}

function samplePeaks(): void {
  peaks = {
    atMs: performance.now(),
    heapBytes: Math.max(peaks.heapBytes, getHeapStatistics().used_heap_size),
    anonymousBytes: Math.max(peaks.anonymousBytes, anonymousBytes()),
  };
}

function startTurn(): void {
  turnStart = { atMs: performance.now(), cpuMs: threadCpuMs() };
}

function endTurn(): void {
  const [endMs, cpuMs] = [performance.now(), threadCpuMs() - turnStart.cpuMs];
  if (cpuMs >= MIN_TURN_MS) turns.push({ startMs: turnStart.atMs, endMs, cpuMs });
  if (endMs - peaks.atMs >= PEAK_INTERVAL_MS) samplePeaks();
}

/** An immediate without a reference runs once in every turn, but does not keep the loop from sleeping. */
function onTurn(): void {
  endTurn();
  startTurn();
  setImmediate(onTurn).unref();
}

/** Node reports a collection in elapsed time, so on a busy machine this subtracts too much, and never too little. */
function longestTurnMs(): number {
  const collectingMs = ({ startMs, endMs }: Span): number =>
    collections.reduce((sum, gc) => sum + Math.max(0, Math.min(endMs, gc.endMs) - Math.max(startMs, gc.startMs)), 0);
  return turns.reduce((longest, turn) => Math.max(longest, turn.cpuMs - collectingMs(turn)), 0);
}

function timeUnit(): number {
  const [startMs, table] = [threadCpuMs(), new Map<number, number[]>()];
  for (let i = 0; i < UNIT_STEPS; i++) table.set(Math.imul(i, 0x9e3779b1) >>> 22, [i, table.size]);
  return threadCpuMs() - startMs;
}

function restart(): void {
  unitMs = Array.from({ length: 7 }, timeUnit).sort((a, b) => a - b)[3]!;
  [turns, collections] = [[], []];
  peaks = { atMs: 0, heapBytes: 0, anonymousBytes: 0 };
}

/** The second collection completes the release of the buffers that the first one has found. */
function collect(): void {
  gc!();
  gc!();
}

function respond(command: ProbeCommand): Reading {
  endTurn();
  if (command === "restart") restart();
  if (command !== "read") collect();
  samplePeaks();
  const { heapUsed, external, arrayBuffers } = process.memoryUsage();
  const reading = {
    heapBytes: heapUsed,
    bufferBytes: Math.max(external, arrayBuffers),
    anonymousBytes: anonymousBytes(),
    descriptors: readdirSync("/proc/self/fd").length,
    peakHeapBytes: peaks.heapBytes,
    peakAnonymousBytes: peaks.anonymousBytes,
    cpuMs: millisOf(process.cpuUsage()),
    longestTurnMs: longestTurnMs(),
    unitMs,
  };
  // The probe's own work is not part of a turn.
  startTurn();
  return reading;
}

function listen(path: string): void {
  const server = createServer((socket) => {
    const lines = createInterface(socket.unref()).on("error", () => {});
    // Node reports a collection up to two turns late, and its turn would look long without that report.
    const later = (line: string): unknown =>
      setImmediate(() => setImmediate(() => socket.write(`${JSON.stringify(respond(line as ProbeCommand))}\n`)));
    lines.on("line", later);
  });
  server.listen(path).unref();
}

if (isMainThread) {
  new PerformanceObserver((list) => {
    for (const { startTime, duration } of list.getEntries())
      collections.push({ startMs: startTime, endMs: startTime + duration });
  }).observe({ entryTypes: ["gc"] });
  listen(new URL(import.meta.url).searchParams.get("socket")!);
  onTurn();
}
