/**
 * `npm run bench -- library` runs the same service on quorate/replicate and on hashicorp/raft, in alternating rounds.
 *
 * Each command of 128 bytes sets one of 10,000 rows of a map. Three processes sync their logs, and the callers are in
 * the leader's process. Quorate has its default options, and so takes snapshots during the run. hashicorp/raft uses
 * raft-wal, its fastest log, batches up to 512 entries, and takes no snapshots.
 *
 * Each load warms up, and is then measured for three seconds, in three rounds. The CPU time is that of all three
 * processes, and the memory is anonymous memory.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { endWithTest, freePort, removeFolder, tempFolder } from "@quorate/testkit";
import { median } from "../etcd/figures.ts";
import { memoryOf, threadNanoseconds } from "../etcd/process-figures.ts";
import type { Load } from "./replica-main.ts";

const ROUNDS = 3;
const SECONDS = 3;
/** V8 compiles by the number of calls, so the warm-up lasts until there have been this many commands. */
const LOADS = [
  { inFlight: 256, warmUp: 80_000 },
  { inFlight: 1, warmUp: 20_000 },
];

type Figures = Map<string, number>;
type Replica = { readonly pid: number; load(inFlight: number): Promise<Load>; stop(): Promise<unknown> };

async function start([program = "", ...args]: readonly string[]): Promise<Replica> {
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  endWithTest(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const reply = async (): Promise<Load> => {
    const { done, value } = await lines.next();
    if (done) throw new Error(`${program} has exited`);
    return JSON.parse(value) as Load;
  };
  await reply();
  return {
    pid: child.pid!,
    load(inFlight) {
      child.stdin.write(`${inFlight} ${SECONDS}\n`);
      return reply();
    },
    stop() {
      if (!child.kill("SIGKILL")) throw new Error(`${program} has exited`);
      return once(child, "close");
    },
  };
}

async function measure(program: readonly string[]): Promise<Figures> {
  const [folder, ids] = [tempFolder(), ["1", "2", "3"]];
  const addresses = await Promise.all(ids.map(async () => `127.0.0.1:${await freePort()}`));
  const replicas = await Promise.all(ids.map((id) => start([...program, id, join(folder, id), ...addresses])));
  const leader = replicas[0]!;
  const cpuNs = (): number =>
    replicas.flatMap(({ pid }) => [...threadNanoseconds(pid).values()]).reduce((a, b) => a + b);
  const figures: Figures = new Map();
  for (const { inFlight, warmUp } of LOADS) {
    for (let done = 0; done < warmUp;) done += (await leader.load(inFlight)).commands;
    const beforeNs = cpuNs();
    const { commands, seconds, p99 } = await leader.load(inFlight);
    figures.set(`${inFlight} in flight: commands a second`, commands / seconds);
    figures.set(`${inFlight} in flight: CPU for each, us`, (cpuNs() - beforeNs) / 1000 / commands);
    figures.set(`${inFlight} in flight: p99, ms`, p99);
    figures.set(`${inFlight} in flight: the leader's memory, MiB`, memoryOf(leader.pid).anonymousMb);
  }
  await Promise.all(replicas.map((replica) => replica.stop()));
  removeFolder(folder);
  return figures;
}

const hashicorp = join(tempFolder(), "hashicorp");
const cwd = join(import.meta.dirname, "../library/hashicorp");
execFileSync("go", ["build", "-buildvcs=false", "-o", hashicorp, "."], { cwd, stdio: "inherit" });
const ours: Figures[] = [];
const theirs: Figures[] = [];
for (let round = 0; round < ROUNDS; round++) {
  ours.push(await measure([process.execPath, join(import.meta.dirname, "replica-main.ts")]));
  theirs.push(await measure([hashicorp]));
}
console.log("| | quorate/replicate | hashicorp/raft | ratio (range of the rounds) |\n|---|---|---|---|");
for (const name of ours[0]!.keys()) {
  const [a = 0, b = 0] = [ours, theirs].map((rounds) => median(rounds.map((figures) => figures.get(name)!)));
  const ratios = ours.map((figures, round) => figures.get(name)! / theirs[round]!.get(name)!);
  const [ratio, low, high] = [a / b, Math.min(...ratios), Math.max(...ratios)].map((one) => one.toFixed(2));
  const shown = [a, b].map((one) => one.toLocaleString("en", { maximumSignificantDigits: 3 }));
  console.log(`| ${name} | ${shown.join(" | ")} | ${ratio} (${low} to ${high}) |`);
}
