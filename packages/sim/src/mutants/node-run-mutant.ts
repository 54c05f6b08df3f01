/** Runs one mutant: a child process runs seeds with the mutant enabled, until one fails or all have passed. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { EXIT_SEED_FAILED, type Finding, findingOf, isBrokenPatch } from "./arena-command.ts";
import type { Mutant } from "./mutant.ts";
import { findingAt } from "./node-arenas.ts";

export type MutantRunOptions = {
  readonly from: number;
  /** The maximum number of seeds. */
  readonly seeds: number;
  /** The timeout for all seeds together. */
  readonly timeoutSeconds: number;
};

export type Verdict =
  | { readonly kind: "found"; readonly finding: Finding; readonly seeds: number }
  | { readonly kind: "survived"; readonly seeds: number }
  /** The run gave no verdict; `problem` says why. */
  | { readonly kind: "broken"; readonly problem: string };

export type MutantResult = { readonly verdict: Verdict; readonly seconds: number };

const REGISTER = new URL("./node-register-mutant.ts", import.meta.url);
const MAIN = fileURLToPath(new URL("./node-arena-main.ts", import.meta.url));
/** How much of a process's last output is kept, to explain a broken run. */
const MAX_KEPT_CHARACTERS = 2_000;
const MS = 1_000;

type Ended = { readonly code: number | null; readonly findings: readonly Finding[]; readonly output: string };

export async function runMutant(mutant: Mutant, options: MutantRunOptions): Promise<MutantResult> {
  const startedMs = performance.now();
  const verdict = verdictOf(await runArena(mutant, options), options);
  const problem = verdict.kind === "found" ? await controlProblem(mutant, verdict.finding) : undefined;
  const seconds = (performance.now() - startedMs) / MS;
  return { verdict: problem === undefined ? verdict : { kind: "broken", problem }, seconds };
}

/** A seed counts only if it passes without the mutant, as in this process. No other suite runs it with this hint. */
async function controlProblem(mutant: Mutant, { seed }: Finding): Promise<string | undefined> {
  const finding = await findingAt(seed, mutant);
  return finding && `seed ${seed} also fails without the mutant: ${finding.sentence}`;
}

function verdictOf({ code, findings, output }: Ended, { from, seeds }: MutantRunOptions): Verdict {
  const finding = findings[0];
  if (code === 0 && finding === undefined) return { kind: "survived", seeds };
  if (code !== EXIT_SEED_FAILED || finding === undefined)
    return { kind: "broken", problem: `the process exited with ${code ?? "a signal"}: ${output.trim()}` };
  if (isBrokenPatch(finding)) return { kind: "broken", problem: `seed ${finding.seed}: ${finding.sentence}` };
  return { kind: "found", finding, seeds: finding.seed - from + 1 };
}

function runArena({ name }: Mutant, { from, seeds, timeoutSeconds }: MutantRunOptions): Promise<Ended> {
  const child = spawn(process.execPath, ["--import", REGISTER.href, MAIN, `${from}`, `${seeds}`], {
    env: { ...process.env, MUTANT: name },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const findings: Finding[] = [];
  let output = "";
  const keep = (text: string): void => {
    output = `${output}${text}\n`.slice(-MAX_KEPT_CHARACTERS);
  };
  createInterface({ input: child.stdout }).on("line", (line) => {
    const finding = findingOf(line);
    if (finding !== undefined) findings.push(finding);
    else keep(line);
  });
  createInterface({ input: child.stderr }).on("line", keep);
  const timer = setTimeout(() => {
    keep(`timed out after ${timeoutSeconds} s`);
    child.kill("SIGKILL");
  }, timeoutSeconds * MS);
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      clearTimeout(timer);
      resolve({ code, findings, output });
    });
  });
}
