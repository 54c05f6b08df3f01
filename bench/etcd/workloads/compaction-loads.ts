/** The loads that time physical compactions beside writes. Each runs in its own process (loader-main.ts). */
import { setTimeout as delay } from "node:timers/promises";
import { messageOf, Prng } from "@quorate/base";
import { LabClient, put } from "@quorate/harness";
import { encodePutRequest, KVService, newPutRequest } from "@quorate/proto";
import { percentile } from "../../measure.ts";
import { PutBatches, VALUE_BYTES } from "../messages.ts";
import { dueTimes, runAt } from "../schedule.ts";
import { Connections, millisecondsOf, PUT, type Target, TXN } from "./connections.ts";
import { keyOf } from "./keys.ts";
import { BRIEF, LONG, revisionOf } from "./queries.ts";

/** With its key, a value of this size fills one page of either backend, so that a gigabyte fits the default quota. */
export const OBJECT_BYTES = 3_900;
const REMOVED_ROWS = 1_000;
const TXN_PUTS = 10;
const BACKGROUND_WRITES_PER_SECOND = 100;
/** The writes run for this long before the measured compaction. */
const LEAD_IN_MS = 2_000;
const ENDURANCE_WRITES_PER_SECOND = 150;

/** Compacts to the current revision. Returns the milliseconds until the member has removed the rows. */
export async function compactAll(client: LabClient): Promise<number> {
  const revision = await revisionOf(client);
  return millisecondsOf(() => client.ok(KVService.compact, { revision, physical: true }, LONG));
}

/** Overwrites keys all over the store, and times the compaction that removes their old rows and the writes beside it. */
export async function compactAgain(
  job: Target & { keys: number; round: number },
): Promise<{ elapsedMs: number; p99Ms: number; refused: number }> {
  const { keys, round } = job;
  const connections = new Connections(job);
  const requests = new PutBatches(OBJECT_BYTES);
  const step = Math.max(1, Math.floor(keys / REMOVED_ROWS));
  const overwritten = Array.from({ length: REMOVED_ROWS }, (_, i) => (i * step + round) % keys);
  while (overwritten.length > 0) await connections.call(0, TXN, requests.request(overwritten.splice(0, TXN_PUTS)));
  // Each background write creates a key, so that it leaves no row for a compaction to remove.
  const create = (n: number): Promise<unknown> =>
    connections.call(0, PUT, encodePutRequest(put(`/created/${round}/${n}`, "x".repeat(VALUE_BYTES))));
  return { ...(await compactBesideWrites(job.port, create)), refused: connections.refused };
}

/** Times a compaction, and the writes that are sent at a fixed rate while it runs. */
export async function compactBesideWrites(
  port: number,
  write: (n: number) => Promise<unknown>,
): Promise<{ elapsedMs: number; p99Ms: number }> {
  const writes: Promise<number>[] = [];
  const timer = setInterval(() => {
    writes.push(millisecondsOf(() => write(writes.length)));
  }, 1_000 / BACKGROUND_WRITES_PER_SECOND);
  await delay(LEAD_IN_MS);
  // The last earlier write counts too, so that even the shortest compaction has one.
  const firstMeasured = writes.length - 1;
  const elapsedMs = await LabClient.with(port, compactAll);
  clearInterval(timer);
  const latencies = (await Promise.all(writes)).slice(firstMeasured);
  return { elapsedMs, p99Ms: percentile(latencies, 0.99) };
}

type EnduranceJob = {
  /** The writes use these ports in turn, and the compactions use the first. */
  readonly ports: readonly number[];
  readonly keys: number;
  readonly valueBytes: number;
  readonly seconds: number;
  readonly compactSeconds: number;
};
type Failures = { refused: number; firstError?: string };

/** Overwrites random keys and compacts at fixed rates. A failed call is counted, and never retried. */
export async function endure(
  job: EnduranceJob,
): Promise<Failures & { writes: number; p99Ms: number; longestMs: number; compactionsMs: number[] }> {
  const clients = job.ports.map((port) => new LabClient(port));
  const random = new Prng(1);
  const value = new Uint8Array(job.valueBytes).fill(1);
  const failures: Failures = { refused: 0 };
  const countFailure = (error: unknown): number[] => {
    failures.refused++;
    failures.firstError ??= `${messageOf(error)}, after ${process.uptime().toFixed(0)} s`;
    return [];
  };
  const write = (n: number): Promise<number> => {
    const request = newPutRequest({ key: keyOf(random.below(job.keys)), value });
    return millisecondsOf(() => (clients[n % clients.length] as LabClient).ok(KVService.put, request, BRIEF));
  };
  const timeAll = async (times: number[], call: (n: number) => Promise<number>): Promise<number[]> =>
    (await runAt(times, (n) => call(n).catch(countFailure))).flat();
  const [latencies, compactionsMs] = await Promise.all([
    timeAll(dueTimes(ENDURANCE_WRITES_PER_SECOND, job.seconds, random), write),
    timeAll(dueTimes(1 / job.compactSeconds, job.seconds), () => compactAll(clients[0] as LabClient)),
  ]);
  if (latencies.length === 0) throw new Error(`every write failed, the first with ${failures.firstError}`);
  const [p99Ms, longestMs] = [percentile(latencies, 0.99), percentile(latencies, 1)];
  return { ...failures, writes: latencies.length, p99Ms, longestMs, compactionsMs };
}
