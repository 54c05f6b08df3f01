/**
 * Runs a program under a lock, and waits until the program and its descendants have exited. A descendant that has
 * started its own session counts as a daemon. We wait for daemons only if the program was told to stop.
 */
import { adoptOrphans, confirmed, isMarked, listProcesses, MARK_VARIABLE, pause, stopAll } from "./node-processes.ts";
import { Program, type ProgramOptions, withSignals } from "./node-program.ts";
import { startWatchdog, type Watchdog } from "./node-watchdog.ts";
import type { ProcessRow } from "./process-tree.ts";

export type LockedOptions = Pick<ProgramOptions, "env"> & {
  /** Fires when the lock is lost. The program and its descendants then get SIGTERM, and SIGKILL after `graceMs`. */
  readonly loss: AbortSignal;
  readonly graceMs: number;
  /** Called once, if descendants keep running after the program. */
  readonly onWaiting: (pids: readonly number[]) => void;
};

const STOP_SIGNALS: readonly NodeJS.Signals[] = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"];
/** The interval for polling the process list starts at `first`, and doubles up to `last`. */
const POLL_MS = { first: 5, last: 320 };
const REAP_DELAY_MS = 100;

/** Resolves to the program's exit code. */
export async function runLocked(words: readonly string[], options: LockedOptions): Promise<number> {
  const mark = process.getBuiltinModule("node:crypto").randomBytes(12).toString("hex");
  const watchdog = startWatchdog(mark, options.graceMs);
  const run = new LockedRun(options, mark, watchdog);
  try {
    return await withSignals(run.onSignal, () => run.toEnd(words));
  } finally {
    await watchdog.dismiss();
  }
}

class LockedRun {
  readonly #options: LockedOptions;
  readonly #mark: string;
  readonly #watchdog: Watchdog;
  readonly #reap = adoptOrphans();
  readonly #self = listProcesses(process.pid)[0];
  readonly #received = new Set<NodeJS.Signals>();
  #program: Program | undefined;
  /**
   * The program's start time. A process that started earlier cannot descend from the program. The check is needed
   * because `quorate lock` can have unrelated children, such as `tee` in `quorate lock ... > >(tee log)`.
   */
  #startedAt = 0;
  #reapTimer: NodeJS.Timeout | undefined;

  constructor(options: LockedOptions, mark: string, watchdog: Watchdog) {
    this.#options = options;
    this.#mark = mark;
    this.#watchdog = watchdog;
  }

  readonly onSignal = (signal: NodeJS.Signals): void => {
    // A shell's background jobs ignore SIGINT, and would keep the lock. So once the program itself has exited, a
    // repeated SIGINT is forwarded as SIGTERM.
    const isRepeated = signal === "SIGINT" && this.#received.has(signal) && this.#program?.pid === undefined;
    this.#received.add(signal);
    this.#program?.forward(isRepeated ? "SIGTERM" : signal);
  };

  async toEnd(words: readonly string[]): Promise<number> {
    const { env, loss, graceMs } = this.#options;
    const marks = `${process.env[MARK_VARIABLE] ?? ""} ${this.#mark}`.trim();
    const program = new Program(words, { env: { ...env, [MARK_VARIABLE]: marks } }, (row) => this.#isOrphan(row));
    this.#program = program;
    if (program.pid !== undefined) {
      this.#watchdog.watch(program.pid);
      this.#startedAt = listProcesses(program.pid)[0]?.startedAt ?? 0;
    }
    let onLoss = (): void => {};
    const stopped = new Promise<void>((resolve) => {
      onLoss = () => resolve(stopAll(() => confirmed(() => program.pids()), graceMs));
    });
    loss.addEventListener("abort", onLoss);
    if (this.#reap !== undefined) process.on("SIGCHLD", this.#reapSoon);
    try {
      // The program may survive every attempt to kill it. Stop waiting then, so that the lost lock is still reported.
      const exitCode = await Promise.race([program.exited, stopped.then(() => 1)]);
      await this.#awaitDescendants(program);
      if (loss.aborted) await stopped;
      return exitCode;
    } finally {
      loss.removeEventListener("abort", onLoss);
      process.off("SIGCHLD", this.#reapSoon);
      clearTimeout(this.#reapTimer);
    }
  }

  async #awaitDescendants(program: Program): Promise<void> {
    const { loss, onWaiting } = this.#options;
    for (let pauseMs = POLL_MS.first; !loss.aborted; pauseMs *= 2) {
      const isStopping = STOP_SIGNALS.some((signal) => this.#received.has(signal));
      const left = confirmed(() =>
        program.members().filter((row) => isStopping || row.session === this.#self?.session),
      );
      if (left.length === 0) return;
      if (pauseMs === POLL_MS.last) onWaiting(left.map(({ pid }) => pid));
      await pause(Math.min(pauseMs, POLL_MS.last));
    }
  }

  #isOrphan(row: ProcessRow): boolean {
    if (row.startedAt < this.#startedAt || row.pid === this.#watchdog.pid) return false;
    return this.#reap === undefined ? isMarked(row.pid, this.#mark) : row.parent === process.pid;
  }

  /** Reaps adopted orphans that have exited. Node reaps only the children that it has started. */
  readonly #reapSoon = (): void => {
    this.#reapTimer ??= setTimeout(() => {
      this.#reapTimer = undefined;
      const own = [this.#program?.pid, this.#watchdog.pid];
      for (const { pid, parent, isZombie } of listProcesses())
        if (isZombie && parent === process.pid && !own.includes(pid)) this.#reap?.(pid);
    }, REAP_DELAY_MS);
  };
}
