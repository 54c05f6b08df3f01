/**
 * Hunts one mutant: a process of its own runs seed after seed with the mutant in its code, until one fails or all have passed. It
 * ends no process but that one.
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { arenaArguments, EXIT_SEED_FAILED, type Finding, findingOf, isBrokenPatch } from "./arena-command.ts";
import type { Arena, Mutant } from "./mutant.ts";

export type HuntOptions = {
  readonly from: number;
  /** No more than so many. */
  readonly seeds: number;
  /** Whole seconds for all of them. */
  readonly patienceSeconds: number;
};

export type Verdict =
  | { readonly kind: "found"; readonly finding: Finding; readonly seeds: number }
  | { readonly kind: "survived"; readonly seeds: number }
  /** Nothing can be said of the mutant: `problem` is for people. */
  | { readonly kind: "broken"; readonly problem: string };

export type Hunted = { readonly verdict: Verdict; readonly seconds: number };

const REGISTER = new URL("./node-register-mutant.js", import.meta.url);
const MAIN: Readonly<Record<Arena, URL>> = {
  cluster: new URL("../sim-main.js", import.meta.url),
  raft: new URL("./node-raft-arena-main.js", import.meta.url),
};
/** Of what a process said last, for a verdict that is none. */
const MAX_KEPT_CHARACTERS = 2_000;
const MS = 1_000;

type Ended = { readonly code: number | null; readonly findings: readonly Finding[]; readonly said: string };

export async function hunt(mutant: Mutant, options: HuntOptions): Promise<Hunted> {
  const startedMs = performance.now();
  const verdict = verdictOf(await runArena(mutant, options, ["--import", REGISTER.href]), options);
  const problem = verdict.kind === "found" ? await controlProblem(mutant, verdict.finding, options) : undefined;
  const seconds = (performance.now() - startedMs) / MS;
  return { verdict: problem === undefined ? verdict : { kind: "broken", problem }, seconds };
}

/** A seed counts only if it passes without the mutant. With a hint it is a run that no other suite makes. */
async function controlProblem(mutant: Mutant, { seed }: Finding, options: HuntOptions): Promise<string | undefined> {
  const { code, findings, said } = await runArena(mutant, { ...options, from: seed, seeds: 1 }, []);
  return code === 0 ? undefined : `seed ${seed} also fails without the mutant: ${findings[0]?.sentence ?? said.trim()}`;
}

function verdictOf({ code, findings, said }: Ended, { from, seeds }: HuntOptions): Verdict {
  const finding = findings[0];
  if (code === 0 && finding === undefined) return { kind: "survived", seeds };
  if (code !== EXIT_SEED_FAILED || finding === undefined)
    return { kind: "broken", problem: `the process ended with ${code ?? "a signal"}: ${said.trim()}` };
  if (isBrokenPatch(finding)) return { kind: "broken", problem: `seed ${finding.seed}: ${finding.sentence}` };
  return { kind: "found", finding, seeds: finding.seed - from + 1 };
}

function runArena(
  { name, arena = "cluster", hint }: Mutant,
  { from, seeds, patienceSeconds }: HuntOptions,
  nodeFlags: readonly string[],
): Promise<Ended> {
  const main = fileURLToPath(MAIN[arena]);
  const child = spawn(
    process.execPath,
    [...nodeFlags, main, ...arenaArguments({ from, seeds, hint: arena === "cluster" ? hint : undefined })],
    { env: { ...process.env, MUTANT: name }, stdio: ["ignore", "pipe", "pipe"] },
  );
  const findings: Finding[] = [];
  let said = "";
  const keep = (text: string): void => {
    said = `${said}${text}\n`.slice(-MAX_KEPT_CHARACTERS);
  };
  createInterface({ input: child.stdout }).on("line", (line) => {
    const finding = findingOf(line);
    if (finding !== undefined) findings.push(finding);
    else keep(line);
  });
  createInterface({ input: child.stderr }).on("line", keep);
  const timer = setTimeout(() => {
    keep(`it had not ended after ${patienceSeconds} s`);
    child.kill("SIGKILL");
  }, patienceSeconds * MS);
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      clearTimeout(timer);
      resolve({ code, findings, said });
    });
  });
}
