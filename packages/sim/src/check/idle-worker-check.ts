/**
 * Rule C39: a worker with a free slot soon gets the oldest waiting job that is not suspect, unless another one takes
 * it. Time counts only while the worker's calls succeed promptly, and its watch has every change of the queue.
 */
import { latin1FromBytes } from "@quorate/base";
import type { History, Violation } from "../history/history.ts";
import { callsOf, WORKER } from "../history/recipe-call.ts";
import { Findings } from "./findings.ts";
import { changesUnder, type Replay } from "./replay.ts";
import { revisionBefore } from "./service-findings.ts";

const PREFIX = `${WORKER.queue}/`;
const DUE = "timers/0000000000000000/";
/** The last consumer of the wait list leaves a job to the others for 1.5 s. */
const MAX_IDLE_MS = 2_500;

/** The keys of the queue, without its prefix. */
type Keys = Map<string, { readonly value: Uint8Array; readonly modRevision: number }>;

export function checkIdleWorkers(history: History, replay: Replay): Violation[] {
  const findings = new Findings("C39", history);
  const changes = [...changesUnder(replay, PREFIX)];
  const keys: Keys = new Map();
  const idleMs = new Map<string, number>();
  let applied = 0;
  for (const { client, revision, sinceMs, called } of callsOf(history, "idle")) {
    const latest = revisionBefore(replay, called);
    for (; applied < changes.length && changes[applied]!.revision <= latest; applied++) {
      const { key, kv } = changes[applied]!;
      if (kv === undefined) keys.delete(key.slice(PREFIX.length));
      else keys.set(key.slice(PREFIX.length), kv);
    }
    const job = revision < (changes[applied - 1]?.revision ?? 0) ? undefined : oldestOrdinaryJob(keys);
    if (job === undefined) continue;
    const wait = `${client} ${sinceMs} ${job}`;
    idleMs.set(wait, (idleMs.get(wait) ?? 0) + WORKER.probeMs);
    if (idleMs.get(wait) === MAX_IDLE_MS)
      findings.add("idle worker", `client ${client} had a free slot for ${MAX_IDLE_MS} ms beside ${job}`, [], called);
  }
  return findings.violations;
}

/** The description changes with each claim of the job. */
function oldestOrdinaryJob(keys: Keys): string | undefined {
  const jobs = [...keys].flatMap(([key, row]) => {
    const [name, isDue] = [key.slice(key.lastIndexOf("/") + 1), key.startsWith(DUE)];
    if (!(isDue || key.startsWith("jobs/")) || keys.has(`claims/${name}`)) return [];
    const count = isDue ? row : keys.get(`tries/${name}`);
    const text = count === undefined ? "0" : latin1FromBytes(count.value);
    const unfinished = isDue ? ((JSON.parse(text) as { unfinished?: number }).unfinished ?? 0) : Number(text);
    return unfinished < 2 ? `job ${name} of revision ${(count ?? row).modRevision}` : [];
  });
  return jobs.sort()[0];
}
