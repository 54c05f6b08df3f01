/**
 * The worker processes of a campaign: gives each one task at a time, replaces those that die, and kills those that time
 * out. The campaign decides which task comes next.
 */
import { type ChildProcess, fork } from "node:child_process";
import { cpuSeconds } from "@quorate/testkit";
import type { Campaign, Task } from "./campaign/campaign.ts";
import type { Failure } from "./campaign/run-seed.ts";
import type { FailureFiles } from "./node-failure-files.ts";
import type { JobReport, JobTask } from "./node-sim-job.ts";
import type { PlanHint } from "./plan/plan-hint.ts";

/**
 * A run takes a few seconds, unless a bug makes it loop for ever. The limits count processor time, because a process at
 * a low priority can get as little as a hundredth of a core on a busy machine.
 */
const RUN_LIMIT_MS = 180_000;
const SHRINK_LIMIT_MS = 1_200_000;
/** After this many deaths without a finished task, starting more processes is pointless. */
const MAX_DEATHS_IN_A_ROW = 10;

export type PoolOptions = {
  readonly campaign: Campaign;
  readonly jobMain: string;
  readonly jobs: number;
  readonly hint: PlanHint;
  readonly out: string;
  /** For tests: the limit of a run. */
  readonly runLimitMs?: number;
};

export type PoolEvents = {
  readonly onFailure: (failure: Failure) => void;
  readonly onShrunk: (failure: Failure, files: FailureFiles) => void;
  readonly onNotShrunk: (failure: Failure, why: string) => void;
};

type Job = {
  readonly child: ChildProcess;
  task: Task | undefined;
  timer: NodeJS.Timeout | undefined;
  /** Set if the process was killed for exceeding its limit. */
  overrun?: string;
};

export class JobPool {
  readonly #options: PoolOptions;
  readonly #events: PoolEvents;
  readonly #jobs = new Set<Job>();
  readonly #over: PromiseWithResolvers<void> = Promise.withResolvers();
  #cpuMs = 0;
  #deathsInARow = 0;

  constructor(options: PoolOptions, events: PoolEvents) {
    this.#options = options;
    this.#events = events;
  }

  /** Processor time of all runs so far. */
  get cpuMs(): number {
    return this.#cpuMs;
  }

  /** Resolves when the campaign is over and every process has been signalled. */
  run(): Promise<void> {
    this.#fill();
    return this.#over.promise;
  }

  /** Stops at once, and discards the runs in progress. */
  abort(): void {
    this.#options.campaign.stop();
    for (const job of this.#jobs) this.#kill(job, "SIGKILL");
    this.#over.resolve();
  }

  #fill(): void {
    const { campaign, jobs } = this.#options;
    for (const job of this.#jobs) if (job.task === undefined) this.#assign(job, campaign.next());
    while (this.#jobs.size < jobs) {
      const task = campaign.next();
      if (task === undefined) break;
      this.#assign(this.#start(), task);
    }
    if (!campaign.isOver) return;
    for (const job of this.#jobs) this.#kill(job, "SIGTERM");
    this.#over.resolve();
  }

  #start(): Job {
    const child = fork(this.#options.jobMain, {
      serialization: "advanced",
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    const job: Job = { child, task: undefined, timer: undefined };
    this.#jobs.add(job);
    child.on("message", (report) => this.#reported(job, report as JobReport));
    child.on("exit", (code, signal) => this.#died(job, job.overrun ?? signal ?? `exit code ${code}`));
    // A process that could not be started has no exit.
    child.on("error", (error) => this.#died(job, error.message));
    return job;
  }

  #assign(job: Job, task: Task | undefined): void {
    job.task = task;
    if (task === undefined) return;
    const { hint, out, runLimitMs = RUN_LIMIT_MS } = this.#options;
    const message: JobTask =
      task.kind === "run" ? { ...task, hint } : { kind: "shrink", failure: task.failure, hint, out };
    killAfter(job, task.kind === "run" ? runLimitMs : SHRINK_LIMIT_MS);
    job.child.send(message, () => {
      // A failed send is handled by the exit event.
    });
  }

  #reported(job: Job, report: JobReport): void {
    if (!this.#jobs.has(job)) return;
    this.#deathsInARow = 0;
    clearTimeout(job.timer);
    job.task = undefined;
    if (report.kind === "finished") {
      this.#cpuMs += report.cpuMs;
      this.#options.campaign.finished(report.outcome);
      if (report.outcome.failure !== undefined) this.#events.onFailure(report.outcome.failure);
    } else {
      this.#options.campaign.shrunk(report.failure);
      if (report.kind === "shrunk") this.#events.onShrunk(report.failure, report.files);
      else this.#events.onNotShrunk(report.failure, report.why);
    }
    this.#fill();
  }

  #died(job: Job, how: string): void {
    if (!this.#jobs.delete(job)) return;
    if (++this.#deathsInARow >= MAX_DEATHS_IN_A_ROW) this.#options.campaign.stop();
    clearTimeout(job.timer);
    const { task } = job;
    if (task?.kind === "run") {
      const failure: Failure = { seed: task.seed, rule: "process", sentence: `the process of the run ended: ${how}` };
      this.#options.campaign.finished({ seed: task.seed, failure, counts: undefined });
      this.#events.onFailure(failure);
    } else if (task !== undefined) {
      this.#options.campaign.shrunk(task.failure);
      this.#events.onNotShrunk(task.failure, `the process that shrank it ended: ${how}`);
    }
    this.#fill();
  }

  #kill(job: Job, signal: "SIGTERM" | "SIGKILL"): void {
    this.#jobs.delete(job);
    clearTimeout(job.timer);
    job.child.kill(signal);
  }
}

/** Kills the job's process once it has used `limitMs` more processor time. Without /proc, elapsed time counts. */
function killAfter(job: Job, limitMs: number): void {
  const startMs = cpuMsOf(job.child) ?? 0;
  const check = (): void => {
    const leftMs = startMs + limitMs - (cpuMsOf(job.child) ?? Infinity);
    if (leftMs > 0) job.timer = setTimeout(check, leftMs);
    else {
      job.overrun = `it was killed after ${limitMs / 1000} s of processor time`;
      job.child.kill("SIGKILL");
    }
  };
  job.timer = setTimeout(check, limitMs);
}

function cpuMsOf({ pid }: ChildProcess): number | undefined {
  try {
    return pid === undefined ? undefined : cpuSeconds(pid) * 1000;
  } catch {
    return undefined;
  }
}
