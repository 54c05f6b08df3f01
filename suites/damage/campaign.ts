/**
 * Damages copies of data directories at random, and starts a member on each. It must serve the right data, or name the
 * file and the remedy.
 */
import { type ChildProcess, fork } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Prng } from "@quorate/base";
import { drawDamage } from "./damage-kinds.ts";
import { makeSamples, type Sample, type Served, writeFiles } from "./samples.ts";

const TRIAL_MS = 180_000;
/** Failed members leak memory. */
const TRIALS_PER_PROCESS = 100;
const REMEDY = /replace this member|restore/;

export type Trial = { readonly dir: string; readonly served: Served };
export type Outcome = {
  readonly kind: "intact" | "wrong" | "refused" | "stopped" | "crashed";
  readonly message: string;
};
export type Verdict =
  | "harmless"
  | "refused at the start"
  | "found while running"
  | "explained at the next start"
  | "silent"
  | "unexplained";
export type Result = { readonly index: number; readonly verdict: Verdict; readonly details: string };

export type CampaignOptions = {
  readonly seed: number;
  readonly indexes: readonly number[];
  readonly jobs: number;
  readonly keepsDirectories: boolean;
  readonly report: (result: Result) => void;
};

export function isFailure({ verdict }: Result): boolean {
  return verdict === "silent" || verdict === "unexplained";
}

export async function runCampaign({ seed, indexes, jobs, keepsDirectories, report }: CampaignOptions): Promise<void> {
  const samples = await makeSamples();
  const waiting = indexes.values();
  const work = async (): Promise<void> => {
    const runner = new TrialRunner();
    for (const index of waiting) {
      const dir = mkdtempSync(join(tmpdir(), "quorate-damage-"));
      const { served, description } = writeDamaged(dir, samples, new Prng(`${seed}/${index}`));
      const [verdict, message] = await verdictOf({ dir, served }, runner);
      report({ index, verdict, details: `${description}: ${message}` });
      if (!keepsDirectories) rmSync(dir, { recursive: true });
    }
    runner.close();
  };
  await Promise.all(Array.from({ length: jobs }, work));
}

function writeDamaged(dir: string, samples: readonly Sample[], prng: Prng): { served: Served; description: string } {
  const { name, files, served } = prng.pick(samples);
  const names = [...files].filter(([, { bytes }]) => bytes.length > 0).map(([file]) => file);
  const file = prng.pick(prng.chance(0.75) ? names.filter((other) => other.endsWith(".lmdb")) : names);
  const { description, content } = drawDamage(prng, file, files.get(file)!);
  writeFiles(dir, new Map([...files, [file, content] as const]));
  return { served, description: `${name} store, ${join(dir, file)}, ${description}` };
}

async function verdictOf(trial: Trial, runner: TrialRunner): Promise<[Verdict, string]> {
  const explains = ({ kind, message }: Outcome): boolean =>
    (kind === "refused" || kind === "stopped") && message.includes(trial.dir) && REMEDY.test(message);
  const first = await runner.run(trial);
  if (first.kind === "intact") return ["harmless", "intact"];
  if (first.kind === "wrong") return ["silent", first.message];
  if (explains(first))
    return [first.kind === "refused" ? "refused at the start" : "found while running", first.message];
  const second = await runner.run(trial);
  const message = `${first.kind}: ${first.message}; then ${second.kind}: ${second.message}`;
  return [explains(second) ? "explained at the next start" : "unexplained", message];
}

/** One process serves many trials, because starting Node takes longer than a trial. */
class TrialRunner {
  #child: ChildProcess | undefined;
  #trials = 0;

  run(trial: Trial): Promise<Outcome> {
    if (++this.#trials % TRIALS_PER_PROCESS === 0) this.close();
    this.#child ??= fork(join(import.meta.dirname, "damage-trial-main.ts"), { execArgv: [], stdio: "pipe" });
    const child = this.#child;
    let output = "";
    const collect = (text: Buffer): void => {
      output = `${output}${text}`.slice(-1_000);
    };
    const timer = setTimeout(() => child.kill("SIGKILL"), TRIAL_MS);
    return new Promise<Outcome>((resolve) => {
      child.stderr?.on("data", collect);
      child.once("message", resolve);
      child.once("close", (code, signal) => {
        this.#child = undefined;
        resolve({ kind: code === 1 ? "stopped" : "crashed", message: `${signal ?? code} ${output}` });
      });
      child.send(trial);
    }).finally(() => {
      clearTimeout(timer);
      child.removeAllListeners("close").removeAllListeners("message").stderr?.off("data", collect);
    });
  }

  close(): void {
    this.#child?.disconnect();
    this.#child = undefined;
  }
}
