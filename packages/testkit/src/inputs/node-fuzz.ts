/**
 * A seeded mutation fuzzer for parsers. A parser must accept an input or refuse it with an error of its own, in memory
 * and time that are linear in the input. `npm test` runs a few cases and measures no time; `npm run suite -- fuzz` sets
 * FUZZ_CASES.
 */
import { getHeapStatistics } from "node:v8";
import type { Prng } from "@quorate/base";
import { withSeed } from "../seed.ts";
import { mutate, stretcher } from "./mutations.ts";

export type FuzzTarget = {
  /** Valid inputs. */
  readonly samples: readonly Uint8Array[];
  /** Inputs of about `size` bytes that repeating a part of a sample does not give, because of lengths or checksums. */
  readonly shapes?: readonly ((size: number) => Uint8Array)[];
  readonly parse: (input: Uint8Array) => void;
  /** Whether an exception is the parser's way to refuse an input. */
  readonly isRefusal: (error: unknown) => boolean;
};

const QUICK_CASES = 1_000;
const CASES_PER_STRETCH = 500;
const SMALL_BYTES = 256 * 1024;
const GROWTH = 4;
/** Between linear (4) and quadratic (16), with a margin for caches and garbage collection. */
const MAX_TIME_GROWTH = 9;
/** Shorter times are noise. */
const MIN_MEASURED_MS = 25;
const TIMINGS = 3;
/**
 * Two bytes of input may stand for a message with all its fields. The constant covers compiled code and pooled buffers.
 */
const MAX_MEMORY_PER_BYTE = 400;
const MEMORY_SLACK_BYTES = 16 * 1024 * 1024;
const SHOWN_BYTES = 200;

/**
 * @param file part of the test file's path, for the command that repeats a failure.
 * @throws Error with the seed and the input.
 */
export function fuzz(file: string, target: FuzzTarget): void {
  const wanted = Number(process.env["FUZZ_CASES"] ?? Number.NaN);
  const isFull = Number.isSafeInteger(wanted);
  const cases = isFull ? wanted : QUICK_CASES;
  withSeed(isFull ? `${file} --fuzz=${cases}` : file, ({ prng }) => {
    for (const sample of target.samples) target.parse(sample);
    for (let i = 0; i < cases; i++) run(target, mutate(prng, target.samples));
    for (const shape of shapesOf(prng, target, cases)) {
      if (isFull) checkTime(target, shape);
      else run(target, shape(SMALL_BYTES));
    }
  });
}

function shapesOf(prng: Prng, { samples, shapes = [] }: FuzzTarget, cases: number): ((size: number) => Uint8Array)[] {
  const stretched = Array.from({ length: cases / CASES_PER_STRETCH }, () =>
    stretcher(prng, prng.chance(0.5) ? prng.pick(samples) : mutate(prng, samples)),
  );
  return [...shapes, ...stretched];
}

/**
 * Fails only if each of two steps in size is too slow: one step may be slow because garbage starts to reach the old
 * generation.
 */
function checkTime(target: FuzzTarget, shape: (size: number) => Uint8Array): void {
  const large = shape(SMALL_BYTES * GROWTH);
  if (run(target, large) < MIN_MEASURED_MS) return;
  const best = (input: Uint8Array): number => Math.min(...Array.from({ length: TIMINGS }, () => run(target, input)));
  const times = [best(shape(SMALL_BYTES)), best(large)];
  if (times[1]! <= MAX_TIME_GROWTH * times[0]!) return;
  const largest = shape(SMALL_BYTES * GROWTH * GROWTH);
  times.push(best(largest));
  if (times[2]! <= MAX_TIME_GROWTH * times[1]!) return;
  throw new Error(
    `inputs that grow ${GROWTH} times each took ${times.join(", ")} ms; the last had ${describe(largest)}`,
  );
}

/** Returns the milliseconds of CPU time that the input took. */
function run({ parse, isRefusal }: FuzzTarget, input: Uint8Array): number {
  const [memory, cpu] = [usedBytes(), process.cpuUsage()];
  try {
    parse(input);
  } catch (cause) {
    if (!isRefusal(cause)) throw new Error(`the parser crashed on ${describe(input)}`, { cause });
  }
  const { user, system } = process.cpuUsage(cpu);
  const allocated = usedBytes() - memory;
  if (allocated > MEMORY_SLACK_BYTES + MAX_MEMORY_PER_BYTE * input.length)
    throw new Error(`the parser allocated ${allocated} bytes for ${describe(input)}`);
  return (user + system) / 1_000;
}

function usedBytes(): number {
  const heap = getHeapStatistics();
  return heap.used_heap_size + heap.external_memory;
}

function describe(input: Uint8Array): string {
  return `${input.length} bytes: ${input.subarray(0, SHOWN_BYTES).toHex()}${input.length > SHOWN_BYTES ? "..." : ""}`;
}
