/**
 * `npm run bench -- client [--rounds N --calls N]`: the calls per CPU second of the client's process, for
 * `quorate/client` and for npm's `etcd3`, against one member. The two take turns, each time in a new process.
 *
 * Each client has its default options. A load is run twice, and the second run is measured: the user and system time of
 * all threads of the client's process. There are 100 keys with values of 256 bytes. Gets are linearizable, and decoded
 * to a string. The target is three times the calls of `etcd3`.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { parseArgs } from "node:util";
import type * as Library from "@quorate/client";
import { LabCluster } from "@quorate/harness";
import { endWithTest } from "@quorate/testkit";
import { median } from "./etcd/figures.ts";

type Calls = {
  get(key: string): Promise<string | null | undefined>;
  put(key: string): Promise<unknown>;
  close(): unknown;
};

const VALUE = "v".repeat(256);
const KEYS = Array.from({ length: 100 }, (_, i) => `bench/key-${i}`);
/** The puts come first, and create the keys. */
const LOADS = [
  { call: "put", atOnce: 64 },
  { call: "put", atOnce: 1 },
  { call: "get", atOnce: 64 },
  { call: "get", atOnce: 1 },
] as const;

const CLIENTS: Readonly<Record<string, (endpoint: string) => Promise<Calls>>> = {
  "quorate/client": async (endpoint) => {
    // The bundle that users install.
    const { connect } = (await import(new URL("../dist/client.js", import.meta.url).href)) as typeof Library;
    const db = await connect({ endpoints: [endpoint] });
    return {
      get: async (key) => (await db.get(key))?.text(),
      put: (key) => db.put(key, VALUE),
      close: () => db.close(),
    };
  },
  etcd3: async (endpoint) => {
    const db = new (await import("etcd3")).Etcd3({ hosts: endpoint });
    return {
      get: (key) => db.get(key).string(),
      put: (key) => db.put(key).value(VALUE).exec(),
      close: () => db.close(),
    };
  },
};

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    calls: { type: "string", default: "10000" },
    client: { type: "string" },
    endpoint: { type: "string", default: "" },
  },
});
const [rounds, calls] = [Number(values.rounds), Number(values.calls)];
if (!(rounds >= 1 && calls >= KEYS.length)) throw new Error(`it needs 1 round and ${KEYS.length} calls at least`);

async function load(client: Calls, { call, atOnce }: (typeof LOADS)[number]): Promise<void> {
  let started = 0;
  const lane = async (): Promise<void> => {
    while (started < calls) {
      const result = await client[call](KEYS[started++ % KEYS.length]!);
      if (call === "get" && result !== VALUE) throw new Error("a get has returned a wrong value");
    }
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
}

/** The calls per CPU second of each load, after the same load as a warm-up. All threads count, and the kernel. */
async function measure(client: Calls): Promise<number[]> {
  const rates: number[] = [];
  for (const one of LOADS) {
    await load(client, one);
    const before = process.cpuUsage();
    await load(client, one);
    const { user, system } = process.cpuUsage(before);
    rates.push((calls * 1e6) / (user + system));
  }
  await client.close();
  return rates;
}

async function measureInChild(name: string, endpoint: string): Promise<number[]> {
  const child = fork(import.meta.filename, ["--client", name, "--endpoint", endpoint, "--calls", values.calls]);
  endWithTest(child);
  let rates: number[] | undefined;
  child.once("message", (message: number[]) => {
    rates = message;
  });
  await once(child, "close");
  if (rates === undefined) throw new Error(`the process of ${name} has failed`);
  return rates;
}

async function compare(endpoint: string): Promise<string[]> {
  const [ours, theirs]: [number[][], number[][]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    const turns = [["quorate/client", ours] as const, ["etcd3", theirs] as const];
    for (const [name, results] of round % 2 === 0 ? turns : turns.toReversed())
      results.push(await measureInChild(name, endpoint));
  }
  const rows = LOADS.map(({ call, atOnce }, i) => {
    const rates = [ours, theirs].map((all) => Math.round(median(all.map((round) => round[i]!))!).toLocaleString("en"));
    const ratios = ours.map((round, n) => round[i]! / theirs[n]![i]!);
    const [middle, least, most] = [median(ratios)!, Math.min(...ratios), Math.max(...ratios)].map((x) => x.toFixed(1));
    return `| ${call}, ${atOnce} at a time | ${rates.join(" | ")} | ${middle} (${least} to ${most}) |`;
  });
  return ["| calls per CPU second | `quorate/client` | `etcd3` | ratio |", "|---|---|---|---|", ...rows];
}

if (values.client === undefined) {
  // The disk would only make the run longer: the member's time is not measured.
  const cluster = await LabCluster.start({ mode: "spawned", size: 1, flags: ["--unsafe-no-fsync"] });
  try {
    const table = await compare(cluster.members[0]!.clientUrl);
    process.stdout.write(`Node.js ${process.versions.node}, ${rounds} rounds\n${table.join("\n")}\n`);
  } finally {
    await cluster.stop();
  }
} else process.send?.(await measure(await CLIENTS[values.client]!(values.endpoint)), () => process.disconnect?.());
