/**
 * The two loads of replicas-main.ts. They run at the same time, each in its own process (loader-main.ts), so that
 * reading events and lists does not delay the timing of writes.
 */
import { cpus } from "node:os";
import { Prng } from "@quorate/base";
import {
  encodePutRequest,
  encodeWatchRequest,
  newPutRequest,
  newRangeRequest,
  newWatchCreateRequest,
} from "@quorate/proto";
import { cpuSeconds } from "@quorate/testkit";
import { percentile } from "../../measure.ts";
import { dueTimes, runAt } from "../schedule.ts";
import { WatchStream } from "../watch-stream.ts";
import { Connections, millisecondsOf, PUT, secondsSince } from "./connections.ts";
import { groupOf, keyOf, NAMESPACE_GROUPS, namespaceGroup } from "./keys.ts";
import { list } from "./list.ts";

const WATCHERS_PER_STREAM = 10;

/** `writes` and `lists` are rates per second. All numbers are whole. */
export type Mix = Readonly<
  Record<"keys" | "valueBytes" | "watchers" | "writes" | "lists" | "warmUpSeconds" | "seconds", number>
>;
type Job = Mix & { readonly ports: readonly number[] };

export type Written = Readonly<Record<"p50Ms" | "p99Ms" | "voterCores" | "idleCores" | "refused", number>>;
export type Read = Readonly<Record<"events" | "lists" | "fastestListMs" | "listP50Ms" | "refused", number>>;

/** Writes the keys in the order of their numbers. After the warm-up it suspends `frozenPid`, and starts to measure. */
export async function writeSteadily(
  job: Job & { voterPids: readonly number[]; frozenPid: number | undefined },
): Promise<Written> {
  const [connections, random, value] = [connectTo(job), new Prng(1), new Uint8Array(job.valueBytes)];
  let written = 0;
  const write = (seconds: number): Promise<number[]> =>
    runAt(dueTimes(job.writes, seconds, random), (n) => {
      const request = encodePutRequest(newPutRequest({ key: keyOf(written++ % job.keys), value }));
      return millisecondsOf(() => connections.call(n, PUT, request));
    });
  await write(job.warmUpSeconds);
  if (job.frozenPid !== undefined) process.kill(job.frozenPid, "SIGSTOP");
  const voterCores = rateOf(() => job.voterPids.reduce((sum, pid) => sum + cpuSeconds(pid), 0));
  const idleCores = rateOf(() => cpus().reduce((sum, { times }) => sum + times.idle / 1_000, 0));
  const latencies = await write(job.seconds);
  const [p50Ms, p99Ms] = [percentile(latencies, 0.5), percentile(latencies, 0.99)];
  return { p50Ms, p99Ms, voterCores: voterCores(), idleCores: idleCores(), refused: connections.refused };
}

/**
 * `startRevision` is that of the first write.
 * @throws Error unless all events and all listed keys arrive.
 */
export async function watchAndList(job: Job & { startRevision: number }): Promise<Read> {
  const seconds = job.warmUpSeconds + job.seconds;
  const [keysIn, writesIn] = [countByGroup(job.keys, job.keys), countByGroup(job.writes * seconds, job.keys)];
  const streams = Array.from({ length: Math.ceil(job.watchers / WATCHERS_PER_STREAM) }, (_, n) => ({
    stream: new WatchStream(job.ports[n % job.ports.length]!),
    expected: 0,
  }));
  for (let n = 0; n < job.watchers; n++) {
    const [owner, group] = [streams[Math.floor(n / WATCHERS_PER_STREAM)]!, n % NAMESPACE_GROUPS];
    const value = newWatchCreateRequest({ ...namespaceGroup(group), startRevision: job.startRevision });
    owner.stream.send(encodeWatchRequest({ requestUnion: { kind: "createRequest", value } }));
    owner.expected += writesIn[group]!;
  }
  const connections = connectTo(job);
  const listGroup = async (n: number): Promise<void> => {
    const group = n % NAMESPACE_GROUPS;
    const { keys, valueBytes } = await list(connections, n, newRangeRequest(namespaceGroup(group)));
    if (keys !== keysIn[group] || valueBytes !== keys * job.valueBytes) throw new Error("a list is incomplete");
  };
  const all = await runAt(dueTimes(job.lists, seconds, new Prng(2)), (n) => millisecondsOf(() => listGroup(n)));
  let events = 0;
  for (const { stream, expected } of streams) {
    await stream.until("events", expected);
    if (stream.tally.events > expected) throw new Error("a watch stream has too many events");
    events += stream.tally.events;
  }
  const listP50Ms = percentile(all.slice(job.lists * job.warmUpSeconds), 0.5);
  return { events, lists: all.length, fastestListMs: percentile(all, 0), listP50Ms, refused: connections.refused };
}

function connectTo({ ports }: Job): Connections {
  return new Connections({ port: ports[0]!, otherPorts: ports.slice(1), connections: ports.length });
}

/** Returns how many of the first `writes` go to each group of namespaces. */
function countByGroup(writes: number, keys: number): number[] {
  const counts = Array.from({ length: NAMESPACE_GROUPS }, () => 0);
  for (let n = 0; n < writes; n++) counts[groupOf(n % keys)]!++;
  return counts;
}

/** Returns a function that gives the counter's increase per second since this call. */
function rateOf(counter: () => number): () => number {
  const [before, startedAt] = [counter(), performance.now()];
  return () => (counter() - before) / secondsSince(startedAt);
}
