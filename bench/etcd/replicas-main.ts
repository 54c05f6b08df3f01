/**
 * `npm run bench -- replicas` measures what two distant read replicas save the voters, and what a frozen one costs the
 * writes.
 *
 * The voters' CPU should fall by half, and a frozen replica should leave the writes' p99 within 1.2 times. Each key of
 * `DEFAULTS` is a flag. The keys have 1 KiB, under 100 prefixes. The voters get puts at random times. The watchers
 * share 500 connections and watch one prefix each, and each linearizable list reads one prefix. The saving depends on
 * this mix, because the voters keep the cost of the writes. The phases differ in who serves the watchers and lists:
 *
 * - voters: the voters, in a cluster without replicas.
 * - replicas: two replicas that have just joined. Relays delay their peer traffic by 50 ms in each direction. Their
 *   clients are not delayed.
 * - frozen: one of them, as after a failover. The other gets SIGSTOP when the measurement begins.
 *
 * After one unmeasured phase, each round runs all three on the same voters, with `voters` first and last in turn. All
 * processes share the machine, so latencies include waiting for a core. The run fails on a wrong number of events or
 * listed keys, a refused call, an election, or a replica's list that is faster than its link.
 */
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { LabClient } from "@quorate/harness";
import { removeFolder, tempFolder } from "@quorate/testkit";
import { Cluster, pidOf } from "./cluster.ts";
import { median } from "./figures.ts";
import { runLoad } from "./loader.ts";
import { findSubject, PlainError } from "./systems.ts";
import { ONE_WAY_MS, withDistantReplicas } from "./workloads/distant-replicas.ts";
import { revisionOf } from "./workloads/queries.ts";
import type { Mix, Read, Written } from "./workloads/replica-loads.ts";

const DEFAULTS = { rounds: 3, "warm-up": 8, seconds: 20, keys: 50_000, watchers: 5_000, writes: 50, lists: 50 };
const PHASES = ["voters", "replicas", "frozen"] as const;
const COLUMNS = ["voterCores", "p50Ms", "p99Ms", "listP50Ms", "idleCores"] as const;

type Phase = (typeof PHASES)[number];
type Measured = Written & Read;
type Round = Readonly<Record<Phase, Measured>>;

const { values } = parseArgs({
  options: Object.fromEntries(Object.keys(DEFAULTS).map((name) => [name, { type: "string" } as const])),
});
const roundCount = option("rounds");
const mix: Mix = {
  keys: option("keys"),
  valueBytes: 1_024,
  watchers: option("watchers"),
  writes: option("writes"),
  lists: option("lists"),
  warmUpSeconds: option("warm-up"),
  seconds: option("seconds"),
};

function option(name: keyof typeof DEFAULTS): number {
  const value = Number(values[name] ?? DEFAULTS[name]);
  if (!Number.isInteger(value) || value < 1) throw new PlainError(`--${name} takes a whole number of at least 1`);
  return value;
}

function log(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** The watchers and lists go to `replicaPorts`, or without those to the voters. */
async function measure(cluster: Cluster, phase: Phase, replicaPorts?: number[], frozenPid?: number): Promise<Measured> {
  const ports = [cluster.leaderPort, ...cluster.followerPorts];
  const [term, revision] = [await cluster.term(), await LabClient.with(cluster.leaderPort, revisionOf)];
  const [written, read] = await Promise.all([
    runLoad({ log }, "writeSteadily", { ...mix, ports, voterPids: cluster.pids, frozenPid }),
    runLoad({ log }, "watchAndList", { ...mix, ports: replicaPorts ?? ports, startRevision: revision + 1 }),
  ]);
  if (written.refused + read.refused > 0) throw new Error("calls were refused");
  if ((await cluster.term()) !== term) throw new Error("there was an election");
  if (replicaPorts !== undefined && read.fastestListMs < 2 * ONE_WAY_MS)
    throw new Error(`a list took ${read.fastestListMs} ms, so a replica's link is not delayed in both directions`);
  const measured = { ...written, ...read };
  const figures = COLUMNS.map((column) => `${column} ${measured[column].toFixed(2)}`);
  log(`${phase}: ${read.events} events, ${read.lists} lists, ${figures.join(", ")}`);
  return measured;
}

async function runRound(cluster: Cluster, areVotersFirst: boolean): Promise<Round> {
  const voters = areVotersFirst ? await measure(cluster, "voters") : undefined;
  const others = await withDistantReplicas(cluster, async (first, second) => ({
    replicas: await measure(cluster, "replicas", [first.place.clientPort, second.place.clientPort]),
    frozen: await measure(cluster, "frozen", [first.place.clientPort], pidOf(second)),
  }));
  return { ...others, voters: voters ?? (await measure(cluster, "voters")) };
}

function report(rounds: readonly Round[]): string[] {
  const cell = (figureOf: (round: Round) => number): string => {
    const all = rounds.map(figureOf);
    return `${median(all)?.toFixed(2)} (${Math.min(...all).toFixed(2)} to ${Math.max(...all).toFixed(2)})`;
  };
  const cellsOf = (phase: Phase): string[] => COLUMNS.map((column) => cell((round) => round[phase][column]));
  const ratio = (column: keyof Measured, above: Phase, below: Phase): string =>
    `\`${above}\` to \`${below}\` | ${cell((round) => round[above][column] / round[below][column])}`;
  return [
    `On ${availableParallelism()} cores with Node.js ${process.versions.node}:`,
    "",
    "| phase | voters' CPU, cores | write p50, ms | write p99, ms | list p50, ms | idle cores |",
    "|---|---|---|---|---|---|",
    ...PHASES.map((phase) => `| \`${phase}\` | ${cellsOf(phase).join(" | ")} |`),
    "",
    "| figure | phases | ratio | target |",
    "|---|---|---|---|",
    `| voters' CPU | ${ratio("voterCores", "replicas", "voters")} | at most 0.5 |`,
    `| write p99 | ${ratio("p99Ms", "frozen", "replicas")} | at most 1.2 |`,
    `| write p99 | ${ratio("p99Ms", "frozen", "voters")} | at most 1.2 |`,
  ];
}

const folder = tempFolder();
const cluster = await Cluster.start({ system: findSubject(), members: 3, folder });
try {
  await runLoad({ log }, "fill", { ...mix, port: cluster.leaderPort, connections: 1, passes: 1 });
  log("warm-up");
  await measure(cluster, "voters");
  const rounds: Round[] = [];
  for (let round = 0; round < roundCount; round++) {
    log(`round ${round + 1}`);
    // The order alternates, so that a trend does not always favour the same phase.
    rounds.push(await runRound(cluster, round % 2 === 0));
  }
  process.stdout.write(`${report(rounds).join("\n")}\n`);
} finally {
  await cluster.kill();
  removeFolder(folder);
}
