/** Measures the delay of a member's event loop, with the sampler in loop-delay-main.ts. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { waitUntil } from "@quorate/testkit";
import type { Cluster } from "./cluster.ts";
import type { RowName } from "./rows.ts";
import type { Turn } from "./turn.ts";

const REPORT_WITHIN_MS = 60_000;

export function isNodeProgram({ system }: Turn): boolean {
  return system.command === process.execPath;
}

/** Returns a copy of the turn whose members preload the event-loop sampler. */
export function withLoopSampler(turn: Turn): Turn {
  if (!isNodeProgram(turn)) return turn;
  const preload = pathToFileURL(join(import.meta.dirname, "loop-delay-main.ts"));
  preload.search = encodeURIComponent(turn.folder);
  return { ...turn, system: { ...turn.system, args: ["--import", preload.href, ...turn.system.args] } };
}

/** Runs `load` and records the leader's p99.9 during it. The cluster must have been started with `withLoopSampler`. */
export async function recordLoopDelay<T>(
  turn: Turn,
  cluster: Cluster,
  row: RowName,
  load: () => Promise<T>,
): Promise<T> {
  if (!isNodeProgram(turn)) return await load();
  process.kill(cluster.leaderPid, "SIGUSR2");
  const result = await load();
  process.kill(cluster.leaderPid, "SIGUSR2");
  const path = join(turn.folder, `loop-${cluster.leaderPid}`);
  const read = async (): Promise<string | undefined> => (existsSync(path) && readFileSync(path, "utf8")) || undefined;
  const [p999, longest] = JSON.parse(await waitUntil("the sampler reports", REPORT_WITHIN_MS, read)) as [
    number,
    number,
  ];
  turn.record(row, p999);
  turn.log(`    the longest delay was ${longest.toFixed(0)} ms`);
  return result;
}
