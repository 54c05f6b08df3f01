/**
 * `npm run bench -- profile NAME [--seconds N] [--keys N] [--top N]`: runs Quorate under the load of one row, with
 * Node's profiler in every member. Writes .cpuprofile files (for Chrome's DevTools or speedscope) and prints each
 * thread's top functions.
 *
 * `LOADS` has the names, and the files go to a new directory under bench/results. Idle time is left out, but a thread
 * that sleeps in `Atomics.wait`, as the storage thread does, appears under the waiting function. `(program)` is native
 * code and system calls. To profile one package, run `node --cpu-prof` around bench/micro-main.ts.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { removeFolder } from "@quorate/testkit";
import { Cluster, LARGE_QUOTA } from "./cluster.ts";
import { selfTimes } from "./cpu-profile.ts";
import { runLoad } from "./loader.ts";
import { QUICK } from "./scale.ts";
import {
  CONNECTIONS,
  fillLoad,
  getLoad,
  lonePuts,
  putLoad,
  STREAMS,
  scanLoad,
  watchLoad,
  writtenOnce,
} from "./scenarios.ts";
import { findH2load, findSubject, PlainError } from "./systems.ts";
import type { LoadTurn } from "./turn.ts";
import { kubernetesLoad } from "./workloads/kubernetes.ts";
import { filledAndStopped, writtenTwice } from "./workloads/large-store.ts";
import { PUT_1M, PUT_10K } from "./workloads/long-values.ts";

const DEFAULT_SECONDS = 10;
const DEFAULT_TOP = 25;
const DEFAULT_KEYS = 1_000_000;
const WATCHED_EVENTS = 1_000;
const KEYS = 100_000;
/** Kept out of the repository. */
const RESULTS = resolve(import.meta.dirname, "../results");

type Load = { readonly members: 1 | 3; readonly run: (turn: LoadTurn, cluster: Cluster) => Promise<unknown> };

/** The loads by row name. "start" has no load. */
const LOADS: Readonly<Record<string, Load>> = {
  put3: { members: 3, run: putLoad },
  kube: { members: 3, run: kubernetesLoad },
  fill: { members: 1, run: (turn, cluster) => fillLoad(turn, cluster, writtenTwice(keys)) },
  lat3: { members: 3, run: lonePuts },
  put10k: { members: 3, run: (turn, cluster) => putLoad(turn, cluster, PUT_10K) },
  put1m: { members: 3, run: (turn, cluster) => putLoad(turn, cluster, PUT_1M) },
  keys3: { members: 3, run: putKeys },
  get3: { members: 3, run: (turn, cluster) => getLoad(turn, cluster, false) },
  sget3: { members: 3, run: (turn, cluster) => getLoad(turn, cluster, true) },
  sget1: { members: 1, run: (turn, cluster) => getLoad(turn, cluster, true) },
  put1: { members: 1, run: putLoad },
  watch: { members: 1, run: watchers },
  range: { members: 1, run: (turn, cluster) => scanLoad(turn, cluster, turn.scale.seconds) },
};
const NAMES = [...Object.keys(LOADS), "start"].join(", ");

function putKeys(turn: LoadTurn, cluster: Cluster): Promise<void> {
  const target = { port: cluster.leaderPort, connections: CONNECTIONS };
  return again(turn, () => runLoad(turn, "put", { ...target, streams: STREAMS, count: KEYS, keys: KEYS }));
}

function watchers(turn: LoadTurn, cluster: Cluster): Promise<void> {
  return again(turn, () => watchLoad(turn, cluster.leaderPort, WATCHED_EVENTS));
}

/** Repeats a load of a fixed size until the time is up. */
async function again({ scale }: LoadTurn, load: () => Promise<unknown>): Promise<void> {
  for (const endsAt = performance.now() + scale.seconds * 1_000; performance.now() < endsAt;) await load();
}

function memberFolder(folder: string, member: number): string {
  return join(folder, `member-${member + 1}`);
}

/** Starts Quorate with the profiler, runs `work`, and stops it. Each member writes its profiles at exit. */
async function profiled(
  options: { readonly members: number; readonly data: string; readonly folder: string },
  work: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const { members, data, folder } = options;
  const command = (member: number): ReturnType<typeof findSubject> =>
    findSubject(["--cpu-prof", `--cpu-prof-dir=${memberFolder(folder, member)}`]);
  const cluster = await Cluster.start({ system: command(0), members, folder: data, command, flags: LARGE_QUOTA });
  try {
    await work(cluster);
  } finally {
    await cluster.stop();
  }
  for (let member = 0; member < members; member++) {
    const role = members === 1 ? "member" : member === cluster.leader ? "leader" : "follower";
    // The profile of one follower is enough.
    if (role === "follower" && member !== (cluster.leader === 0 ? 1 : 0)) continue;
    printMember(role, memberFolder(folder, member));
  }
}

function printMember(role: string, folder: string): void {
  const files = listProfiles(folder);
  if (files.length === 0) throw new Error(`no profile in ${folder}: the member did not exit in good order`);
  for (const file of files) {
    const path = join(folder, file);
    const times = selfTimes(readFileSync(path, "utf8"));
    const busyMs = times.reduce((sum, { ms }) => sum + ms, 0);
    print(`\n${role}, ${threadOf(file)}: ${(busyMs / 1_000).toFixed(1)} s busy, ${path}\n`);
    for (const { place, ms, share } of times.slice(0, top))
      print(`${(share * 100).toFixed(1).padStart(6)} %  ${ms.toFixed(0).padStart(7)} ms  ${place}`);
  }
}

function listProfiles(folder: string): string[] {
  try {
    return readdirSync(folder).filter((name) => name.endsWith(".cpuprofile"));
  } catch {
    return [];
  }
}

/** Files are named CPU.date.time.pid.thread.sequence.cpuprofile; thread 0 is the main one. */
function threadOf(file: string): string {
  const thread = file.split(".")[4];
  return thread === "0" ? "main thread" : `thread ${thread}`;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function main(name: string | undefined): Promise<void> {
  const load = LOADS[name ?? ""];
  if (load === undefined && name !== "start") throw new PlainError(`which load? one of ${NAMES}`);
  const data = mkdtempSync(join(tmpdir(), "quorate-profile-data-"));
  // Named by the second, so that earlier profiles are kept for comparison.
  const folder = join(RESULTS, `${name}-${new Date().toISOString().slice(0, 19).replaceAll(/[-:]/g, "")}`);
  process.on("exit", () => removeFolder(data));
  if (load === undefined) {
    await filledAndStopped({ log: print, system: findSubject(), folder: data }, writtenOnce(keys));
    return await profiled({ members: 1, data, folder }, async () => {});
  }
  const h2load = findH2load();
  const loadFiles = join(data, "load");
  mkdirSync(loadFiles);
  const turn = { scale: { ...QUICK, seconds }, h2load, folder: loadFiles, log: print };
  await profiled({ members: load.members, data, folder }, async (cluster) => {
    const found = await load.run(turn, cluster);
    if (found !== undefined) print(`under the profiler: ${JSON.stringify(found)}`);
  });
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string", default: String(DEFAULT_SECONDS) },
    keys: { type: "string", default: String(DEFAULT_KEYS) },
    top: { type: "string", default: String(DEFAULT_TOP) },
  },
});
const seconds = Number(values.seconds);
const keys = Number(values.keys);
const top = Number(values.top);
// Exit explicitly, so that the exit handlers run.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => process.exit(1));
try {
  await main(positionals[0]);
  process.exit(0);
} catch (error) {
  process.stderr.write(`${error instanceof PlainError ? error.message : (error as Error).stack}\n`);
  process.exit(1);
}
