/** Runs one load of the group `deployed` beside health probes and scrapes, and measures its latencies and the members' CPU. */
import { Agent } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import { Prng } from "@quorate/base";
import { cpuSeconds, request } from "@quorate/testkit";
import { percentile } from "../../measure.ts";
import { singleGet, singlePut, VALUE_BYTES } from "../messages.ts";
import type { Scale } from "../scale.ts";
import { dueTimes, runAt } from "../schedule.ts";
import { Connections, millisecondsOf, PUT, RANGE, runWorkers, type Target } from "./connections.ts";

const PROBE_EVERY_SECONDS = 10;
/** A whole page of a list fits into this window, so flow control does not pace the member. */
const WINDOW = { streamWindowBytes: 4 * 2 ** 20 };
/** A load fails if a response or an event is still missing so long after its end. */
const GIVE_UP_MS = 60_000;

export type Deployment = Required<Omit<Target, "connections">> & {
  /** These ports serve /health and /metrics without TLS. */
  readonly probedPorts: readonly number[];
  readonly pids: readonly number[];
  readonly scale: Scale;
  /** All systems get the same seed in a round, and so the same schedule. */
  readonly seed: number;
};

/** A repeated request. Its calls are numbered from the start of the warm-up. */
type Activity = { readonly perSecond: number; readonly call: (n: number) => Promise<unknown> };
type Latency = { readonly p50Ms: number; readonly p99Ms: number };

export type Measured<Name extends string> = {
  /** This is the CPU of all members together, as a percentage of one core. */
  readonly cpuPercent: number;
  readonly latencies: Readonly<Record<Name, Latency>>;
  readonly refused: number;
};

export class Phase {
  readonly #job: Deployment;
  readonly #opened: Connections[] = [];
  readonly #calls = new Map<Activity, number>();
  readonly #random: Prng;

  constructor(job: Deployment) {
    this.#job = job;
    this.#random = new Prng(job.seed);
  }

  /** Connects to the members in turn, by default once to each, and waits for the handshakes. */
  async connect(count: number = this.#job.pids.length): Promise<Connections> {
    const connections = new Connections({ ...this.#job, connections: count }, WINDOW);
    this.#opened.push(connections);
    await runWorkers(count, (worker) => connections.call(worker, RANGE, singleGet(true)));
    return connections;
  }

  /** Returns the activities of a client that writes and reads one small key on these connections. */
  async smallClient(connections: Connections): Promise<Record<"put" | "get", Activity>> {
    const put = (n: number): Promise<unknown> => connections.call(n, PUT, singlePut());
    const get = async (n: number): Promise<void> => {
      const response = await connections.call(n, RANGE, singleGet(false));
      if (response.length < VALUE_BYTES) throw new Error("a get returned no value");
    };
    await put(0);
    return { put: { perSecond: 5, call: put }, get: { perSecond: 30, call: get } };
  }

  async measure<Name extends string>(activities: Record<Name, Activity>): Promise<Measured<Name>> {
    const { pids, scale, probedPorts } = this.#job;
    const all = { ...activities, ...probesOf(probedPorts) };
    const cpu = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
    await this.#run(all, scale.deployedWarmUpSeconds);
    const before = cpu();
    const latencies = (await this.#run(all, scale.deployedSeconds)) as Record<Name, Latency>;
    const cpuPercent = (100 * (cpu() - before)) / scale.deployedSeconds;
    return { cpuPercent, latencies, refused: this.#opened.reduce((sum, { refused }) => sum + refused, 0) };
  }

  async #run(activities: Record<string, Activity>, seconds: number): Promise<Record<string, Latency>> {
    const giveUp = (): never => {
      throw new Error("a response or an event is missing");
    };
    const timer = setTimeout(giveUp, seconds * 1_000 + GIVE_UP_MS);
    const runs = Object.entries(activities).map(async ([name, one]) => [name, await this.#repeat(one, seconds)]);
    const [latencies] = await Promise.all([Promise.all(runs), delay(seconds * 1_000)]);
    clearTimeout(timer);
    return Object.fromEntries(latencies);
  }

  async #repeat(activity: Activity, seconds: number): Promise<Latency> {
    const times = dueTimes(activity.perSecond, seconds, this.#random);
    const first = this.#calls.get(activity) ?? 0;
    this.#calls.set(activity, first + times.length);
    const latencies = await runAt(times, (n) => millisecondsOf(() => activity.call(first + n)));
    return { p50Ms: percentile(latencies, 0.5), p99Ms: percentile(latencies, 0.99) };
  }
}

/** A health probe opens a new connection, as the kubelet does. A scrape reuses its connection, as Prometheus does. */
function probesOf(ports: readonly number[]): Record<"health" | "metrics", Activity> {
  const probe = (path: string, options: Parameters<typeof request>[3]): Activity => ({
    perSecond: ports.length / PROBE_EVERY_SECONDS,
    call: async (n) => {
      const { status } = await request(ports[n % ports.length] as number, "GET", path, options);
      if (status !== 200) throw new Error(`${path} responded with ${status}`);
    },
  });
  const scrape = { agent: new Agent({ keepAlive: true }), headers: { "accept-encoding": "gzip" } };
  return { health: probe("/health", {}), metrics: probe("/metrics", scrape) };
}
