/** Stops and kills the suite's child processes with their descendants, and waits until every thread has obeyed. */
import { readdirSync, readFileSync } from "node:fs";
import { hasCode } from "@quorate/base";
import { waitUntil } from "@quorate/testkit";
import { WITHIN_MS } from "./programs.ts";

/** Stops the processes and their descendants, and returns the IDs of all. One that has exited is ignored. */
export async function freeze(pids: readonly number[]): Promise<number[]> {
  // The ID of a child that has exited may belong to another process by now.
  let generation = pids.filter((pid) => statusOf(`${pid}`)?.parent === process.pid);
  const frozen: number[] = [];
  while (generation.length > 0) {
    await signalAll(generation, "SIGSTOP", isHalted);
    frozen.push(...generation);
    generation = childrenOf(generation);
  }
  return frozen;
}

/** Kills what `freeze` has returned. The first thread remains as a zombie, which holds no file. */
export function killFrozen(pids: readonly number[]): Promise<void> {
  return signalAll(pids.toReversed(), "SIGKILL", (pid) => /^Z?$/.test(threadStates(pid)));
}

/** Whether the process is stopped or has exited. */
export function isHalted(pid: number): boolean {
  return /^[TZ]*$/.test(threadStates(pid));
}

async function signalAll(pids: readonly number[], signal: string, isDone: (pid: number) => boolean): Promise<void> {
  for (const pid of pids) unlessGone(() => process.kill(pid, signal));
  await waitUntil(`${signal} has reached ${pids.join(", ")}`, WITHIN_MS, () => pids.every(isDone) || undefined);
}

function childrenOf(parents: readonly number[]): number[] {
  const all = readdirSync("/proc").map(Number).filter(Number.isInteger);
  return all.filter((pid) => parents.includes(statusOf(`${pid}`)?.parent ?? -1));
}

/** One letter for each thread, as in proc(5). */
function threadStates(pid: number): string {
  const threads = unlessGone(() => readdirSync(`/proc/${pid}/task`)) ?? [];
  return threads.map((thread) => statusOf(`${pid}/task/${thread}`)?.state ?? "").join("");
}

function statusOf(task: string): { readonly state: string; readonly parent: number } | undefined {
  const text = unlessGone(() => readFileSync(`/proc/${task}/stat`, "latin1"));
  if (text === undefined) return undefined;
  const [state = "", parent] = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return { state, parent: Number(parent) };
}

function unlessGone<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (hasCode(error, "ENOENT") || hasCode(error, "ESRCH")) return undefined;
    throw error;
  }
}
