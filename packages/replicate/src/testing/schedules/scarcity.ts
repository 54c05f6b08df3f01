/**
 * Draws which resources a seed has too little of, and how hard its callers press on them.
 *
 * Real megabytes would make a schedule slow. So each byte of a command counts as `SCALE` bytes on a link, and the
 * replica's limits in bytes shrink by the same factor.
 */
import type { Prng } from "@quorate/base";
import { LIMITS, type Limits } from "../../limits.ts";

export const SCALE = 100;
/** The size of a command in the log without its padding, roughly. */
export const PLAIN_BYTES = 75;
export const LARGEST_BYTES: number = 1_500_000 / SCALE;

export type Links = {
  /** The rate of the slowest link. */
  readonly bytesPerMs: number;
  /** The messages that one connection can queue. */
  readonly queue: number;
  /** How long everything waits in a router's queue while the link is busy. */
  readonly routerMs: number;
};

export type Demand = {
  /** The offered load, as a multiple of what the slowest resource allows. */
  readonly factor: number;
  /** True if a fixed number of callers each wait for their call. Otherwise calls arrive whatever happens to others. */
  readonly isClosed: boolean;
  /** Callers give up after this long. Without it, they wait for the replica's timeout. */
  readonly abortMs: number | undefined;
  readonly atAllReplicas: boolean;
  /** The delay of every link while the cluster is checked under this load. */
  readonly delayMs: number;
};

/** What is undefined is plentiful. */
export type Scarcity = {
  readonly links: Links | undefined;
  /** The size of each disk, and the bytes that the machine adds to its state. */
  readonly disks: { readonly bytes: number; readonly ballast: number } | undefined;
  /** The mean time of `apply` on the slowest replica. The fastest needs `1 / spread` of it. */
  readonly cpu: { readonly applyMs: number; readonly spread: number } | undefined;
  /** The mean size of the commands of the load. */
  readonly commandBytes: number;
  readonly demand: Demand | undefined;
  /** How often an operator starts a new replica before it is added. */
  readonly earlyStartRate: number;
};

export function drawScarcity(prng: Prng): Scarcity {
  const maybe = <T>(chance: number, value: T): T | undefined => (prng.chance(chance) ? value : undefined);
  const abortMs = prng.pick([undefined, undefined, 1_500, 3_000]);
  // The README promises nothing for a command that takes a large part of its caller's time.
  const drawCostMs = (): number => (abortMs ?? 7_000) / prng.pick([40, 60, 100]);
  const bytesPerMs = prng.pick([500, 500, 1_000, 4_000]);
  const links = maybe(0.12, { bytesPerMs, queue: prng.pick([16, 4_096]), routerMs: prng.pick([0, 20]) });
  const cpu = maybe(0.12, { applyMs: drawCostMs(), spread: prng.pick([1, 1, 1.3, 3]) });
  const bytes = prng.pick([8_000, 16_000, 40_000]);
  const demand = {
    factor: prng.pick([1.2, 2, 3, 3]),
    isClosed: prng.chance(0.4),
    abortMs,
    atAllReplicas: prng.chance(0.5),
    delayMs: prng.pick([0, 0, 10, (abortMs ?? 7_000) / 50]),
  };
  return {
    links,
    disks: maybe(0.12, { bytes, ballast: bytes * prng.pick([0, 0.2, 0.35, 0.6]) }),
    cpu,
    commandBytes: Math.max(PLAIN_BYTES, links ? (bytesPerMs * drawCostMs()) / SCALE : 0),
    demand: maybe(links || cpu ? 0.5 : 0, demand),
    earlyStartRate: prng.pick([0, 0, 0, 0.5]),
  };
}

/** Returns the limits that replace the drawn ones. Under load, those that bound the rate have their real values. */
export function limitsFor({ links, disks, demand }: Scarcity, prng: Prng): Partial<Limits> {
  const { pendingCommands, inflightMessages, uncommittedBytes, snapshotEntries, blockBytes, resultsLength } = LIMITS;
  const scaled = (...names: (keyof Limits)[]) => Object.fromEntries(names.map((name) => [name, LIMITS[name] / SCALE]));
  return {
    ...(links && scaled("slowBytesPerMs", "forwardBytes")),
    ...(disks && { blockBytes: disks.bytes / 16, logReserveBytes: 1_000 }),
    ...(demand && { pendingCommands, inflightMessages, uncommittedBytes, snapshotEntries }),
    ...(demand && { resultsLength, resultLength: LIMITS.resultLength }),
    ...(demand && scaled("messageBytes", "probeBytes", "appliedBytes")),
    ...(demand && !disks && { blockBytes }),
    ...(!demand && prng.chance(0.1) && { pendingBytes: 300 }),
  };
}
