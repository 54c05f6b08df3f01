/**
 * `check perf` writes keys under an unused prefix, at one of etcdctl's rates. It deletes the keys afterwards, even if
 * the user presses Ctrl-C.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "@quorate/client";
import { KVService } from "@quorate/proto";
import type { Flag } from "../values.ts";
import { ETCDCTL_EXIT, Exit, reasonOf } from "./exit.ts";
import { percentQ } from "./go-format.ts";
import { defrag } from "./node-endpoint.ts";
import { PerfTally } from "./perf-tally.ts";
import type { Runner } from "./print.ts";

type PerfFlags = {
  load: Flag<string | undefined>;
  prefix: Flag<string | undefined>;
  duration: Flag<number | undefined>;
  autoCompact: Flag<boolean>;
  autoDefrag: Flag<boolean>;
};
type Load = { readonly names: readonly string[]; readonly rate: number; readonly writers: number };
type Run = Load & { readonly prefix: string; readonly durationMs: number; readonly signal: AbortSignal };

const LOADS: readonly Load[] = [
  { names: ["s", "small"], rate: 150, writers: 50 },
  { names: ["m", "medium"], rate: 1_000, writers: 200 },
  { names: ["l", "large"], rate: 8_000, writers: 500 },
  { names: ["xl", "xLarge"], rate: 15_000, writers: 1_000 },
];
const KEY_BYTES = 256;
const VALUE_BYTES = 1_024;
const CLEANUP = { timeoutMs: 60_000 };

export const checkPerf: Runner<PerfFlags> = async (context, args, flags, runOwn) => {
  const { load: name = "s", prefix = "/etcdctl-check-perf/", duration: durationMs = 60_000 } = flags;
  const load = LOADS.find(({ names }) => names.includes(name));
  if (load === undefined) throw new Exit(`unknown load option ${name}`, ETCDCTL_EXIT.badFeature);
  if (prefix === "") throw new Exit("--prefix must not be empty", ETCDCTL_EXIT.invalidInput);
  const db = await context.connect();
  if ((await db.range({ prefix, limit: 1 })).count > 0)
    throw new Exit(`prefix ${percentQ(prefix)} has keys; delete them, or set --prefix`, ETCDCTL_EXIT.invalidInput);
  const signal = context.interruption();
  context.out.note(`Writing ${load.rate} keys a second for ${durationMs / 1_000} s.`);
  const report = await measure(db, { ...load, prefix, durationMs, signal });
  try {
    const { revision } = await db.delete({ prefix }, CLEANUP);
    signal.throwIfAborted();
    if (flags.autoCompact) await db.call(KVService.compact, { revision, physical: true }, CLEANUP);
    if (flags.autoDefrag && (await defrag(context, args, { cluster: false }, runOwn)) !== 0) return ETCDCTL_EXIT.error;
  } finally {
    if (!signal.aborted) for (const line of report) context.out.line(line);
  }
  return report.at(-1) === "PASS" ? 0 : ETCDCTL_EXIT.error;
};

/**
 * Runs the load. The writers share one schedule, and each waits for its response before it takes the next write. A slow
 * cluster therefore lowers the rate, and requests do not pile up.
 */
async function measure(db: Client, { rate, writers, prefix, durationMs, signal }: Run): Promise<string[]> {
  const tally = new PerfTally();
  const value = new Uint8Array(VALUE_BYTES);
  const startMs = performance.now();
  const elapsedMs = (): number => performance.now() - startMs;
  let next = 0;
  const write = async (): Promise<void> => {
    while (!signal.aborted) {
      const dueMs = (next++ * 1_000) / rate;
      const nowMs = elapsedMs();
      if (Math.max(dueMs, nowMs) >= durationMs) return;
      if (dueMs > nowMs) await sleep(dueMs - nowMs);
      const key = prefix + crypto.randomUUID().padEnd(KEY_BYTES, "0");
      const sentMs = elapsedMs();
      await db.put(key, value).then(
        () => tally.addSuccess((elapsedMs() - sentMs) / 1_000),
        (error: unknown) => tally.addFailure(reasonOf(error)),
      );
    }
  };
  await Promise.all(Array.from({ length: writers }, write));
  return tally.report(rate, Math.max(durationMs, elapsedMs()) / 1_000);
}
