/**
 * The part "clientv3": etcd's Go client runs ordinary and heavy workloads on both servers. The scenarios are the Go
 * files here; this file builds that program, starts the servers, and compares the reports.
 */
import { devNull } from "node:os";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { commandOutput, tempFolder } from "@quorate/testkit";
import { allEnded } from "../../common/all-ended.ts";
import { type Difference, differenceOf, type Part, type PartResult } from "../../common/part.ts";
import { deathsOf, type System, withSystems } from "../../common/system.ts";
import { freeze } from "./frozen-watchers.ts";
import { type Asked, type Report, runProgram } from "./program.ts";

const SOURCE = import.meta.dirname;
/** Compiling has no limit: at a low priority it may take any time. */
const DOWNLOAD_MS = 600_000;
/**
 * Lets requests that queue behind 200 MB finish on a slow machine too: their timeout is 5 s plus two election timeouts.
 */
const PATIENT = ["--heartbeat-interval=1000", "--election-timeout=10000"];

/** Groups of scenarios that run one after the other on the same servers. */
type Stage = {
  readonly groups: readonly string[];
  readonly members: number;
  readonly args: readonly string[];
  /** One server at a time, since each needs the whole machine. */
  readonly isInTurns: boolean;
};

/** It takes a minute but little CPU, since its watcher is mostly frozen, so it runs in parallel with the others. */
const QUIET: Stage = { groups: ["ordinary", "frozen"], members: 1, args: [], isInTurns: false };
const LOADS: Stage = { groups: ["loads"], members: 1, args: PATIENT, isInTurns: true };
/** A short lifetime of auth tokens, in seconds. */
const CLUSTER: Stage = {
  groups: ["cluster"],
  members: 3,
  args: ["--auth-token-ttl=5", "--bcrypt-cost=4"],
  isInTurns: false,
};

export async function testClientv3(part: Part): Promise<PartResult> {
  const program = join(tempFolder(), "clientv3");
  const missing = await buildClientv3(program);
  if (missing !== undefined) return { count: 0, unit: "scenarios", failures: [], skipped: missing };
  const perform = (stage: Stage): Promise<Pair[]> => runStage(part, program, stage);
  const busy = async (): Promise<Pair[]> => [...(await perform(LOADS)), ...(await perform(CLUSTER))];
  return resultOf((await allEnded([busy(), perform(QUIET)])).flat());
}

/** Fills Go's caches. */
export function prepareClientv3(): Promise<string | undefined> {
  return buildClientv3(devNull);
}

/**
 * @returns the reason if the program is unavailable.
 * @throws if it does not compile.
 */
export async function buildClientv3(program: string, client: "3.5" | "3.7" = "3.5"): Promise<string | undefined> {
  const [modules, tags] = client === "3.5" ? [[], []] : [["-modfile=client37.mod"], ["-tags=client37"]];
  try {
    await commandOutput("go", ["mod", "download", ...modules], { cwd: SOURCE, timeoutMs: DOWNLOAD_MS });
  } catch (error) {
    return `no Go here, or no modules for it (${messageOf(error).split("\n")[0]})`;
  }
  await commandOutput("go", ["build", ...modules, ...tags, "-o", program, "."], { cwd: SOURCE, timeoutMs: 0 });
  return undefined;
}

/** Both reports of a scenario. */
type Pair = { readonly expected: Report; readonly actual: Report };

/** Starts the stage's servers and runs its groups on both. */
function runStage(part: Part, program: string, { groups, members, args, isInTurns }: Stage): Promise<Pair[]> {
  const runOn = async (system: System): Promise<Report[]> => {
    const { endpoints } = system;
    const onAsk = (asked: Asked): Promise<void> => change(part, system, asked);
    const reports: Report[] = [];
    for (const group of groups) reports.push(...(await runProgram({ program, endpoints, group, onAsk })));
    return reports;
  };
  return withSystems(part.recipes, { size: members, args }, async (systems) => {
    const first = runOn(systems[0]);
    if (isInTurns) await first;
    const [expected, actual] = await allEnded([first, runOn(systems[1])]);
    const deaths = deathsOf(systems);
    if (deaths !== "") throw new Error(deaths);
    return expected!.map((report, i) => ({ expected: report, actual: actual![i]! }));
  });
}

function resultOf(pairs: readonly Pair[]): PartResult {
  const failures: Difference[] = [];
  for (const { expected, actual } of pairs) {
    const [a, b] = [textOf(expected), textOf(actual)];
    if (expected.failed !== undefined) failures.push(differenceOf(`${expected.name}, on the reference`, "to hold", a));
    if (a !== b) failures.push(differenceOf(expected.name, a, b));
  }
  const slowest = (side: keyof Pair): number => Math.max(...pairs.map((pair) => pair[side].slowestMs ?? 0));
  const note = `, the slowest put beside a load ${slowest("actual")} ms (reference ${slowest("expected")} ms)`;
  return { count: pairs.length, unit: "scenarios", failures, note };
}

function textOf({ saw, failed }: Report): string {
  return failed === undefined ? `saw ${JSON.stringify(saw)}` : `failed: ${failed}`;
}

/** Does what a scenario asks for. */
async function change(part: Part, system: System, asked: Asked): Promise<void> {
  const [verb, member = ""] = asked.what.split(" ");
  if (verb === "freeze") await freeze(part, system, asked);
  else if (verb === "restart") await system.restart(member);
  else if (verb === "pause") system.signal(member, "SIGSTOP");
  else if (verb === "resume") system.signal(member, "SIGCONT");
  else throw new Error(`unknown action: ${asked.what}`);
}
