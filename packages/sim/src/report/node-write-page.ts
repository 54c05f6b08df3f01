/** Bundles the page's script, and writes the page of a run to disk. */
import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { assert } from "@quorate/base";
import { buildSync } from "esbuild";
import type { Attempt } from "../campaign/run-plan.ts";
import { describeRule } from "../check/rules.ts";
import type { Plan } from "../plan/plan.ts";
import type { TraceRecorder } from "../trace/recorder.ts";
import { type PageScript, timelinePage } from "./timeline-page.ts";

export type RunPage = {
  readonly file: string;
  readonly plan: Plan;
  readonly run: Attempt;
  readonly recorder: TraceRecorder;
  /** The command that shows the same run again. */
  readonly replay: string;
};

/** Writes the page to `file`, replacing any existing file. Throws the error of the file system. */
export function writePage({ file, plan, run, recorder, replay }: RunPage): void {
  const { violations, result } = run;
  const [first] = violations;
  const input = {
    title: first === undefined ? `Seed ${plan.seed}` : `Seed ${plan.seed}: ${describeRule(first.rule)}`,
    plan,
    events: recorder.events(),
    violations,
    history: result?.history ?? { operations: [], watches: [], holds: [] },
    replay,
    dropped: recorder.dropped,
  };
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, timelinePage(input, readPageScript()));
}

/** The script of every page: a classic one, so that the page needs no server and no loader. */
export function readPageScript(): PageScript {
  const { outputFiles } = buildSync({
    entryPoints: [join(import.meta.dirname, "browser/timeline-main.ts")],
    bundle: true,
    format: "iife",
    write: false,
  });
  const text = outputFiles[0]?.text;
  assert(text !== undefined, "one entry gives one file");
  return { text, sha256: createHash("sha256").update(text).digest("base64") };
}
