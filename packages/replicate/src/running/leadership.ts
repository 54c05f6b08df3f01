/**
 * Tells the program who leads, and runs its leader task. A replica that was just elected may not have applied the
 * commands of earlier leaders yet. So it counts as the leader only once it has applied an entry of its own term.
 */
import { type Logger, messageOf } from "@quorate/base";
import { NONE } from "@quorate/raft";
import type { Host } from "../ports.ts";
import type { LeaderChange } from "../replica.ts";

/** A task that has failed is started again after this long. */
const RESTART_MS = 1_000;
/** How long the status shows a failure of the leader task. Otherwise one failure would show until the term ends. */
const REPORT_MS = 300_000;
/** How long an aborted task is awaited. There is a limit because a task may ignore its signal, or await `stop()`. */
const SETTLE_MS = 5_000;

/** One call of the task. `settled` never rejects. */
type Run = { readonly controller: AbortController; readonly settled: Promise<unknown> };

export type LeadershipDeps = {
  readonly id: bigint;
  readonly host: Pick<Host, "now" | "nextTurn" | "after">;
  /** Returns raft's current view, or undefined once raft has stopped. */
  readonly current: () => { readonly leader: bigint; readonly term: number } | undefined;
  readonly appliedTerm: () => number;
  readonly isStopping: () => boolean;
  readonly onChange: ((event: LeaderChange) => void) | undefined;
  readonly task: ((term: number, signal: AbortSignal) => unknown) | undefined;
  /** Fails the pending commands of the task, whose signal has just been aborted. */
  readonly onTaskEnded: () => void;
  readonly logger: Logger;
};

export class Leadership {
  readonly #deps: LeadershipDeps;
  #state: "starting" | "running" | "stopped" = "starting";
  #reported = { leader: NONE, term: 0 };
  /** The term in which this replica was elected. It is cleared once the replica has applied an entry of that term. */
  #awaitedTerm: number | undefined;
  /** The running leader task, which belongs to the term in `#reported`. */
  #run: Run | undefined;
  /** Set while an aborted task is awaited. No other task starts meanwhile. */
  #settling: Promise<void> | undefined;
  #failure: { readonly message: string; readonly atMs: number } | undefined;

  constructor(deps: LeadershipDeps) {
    this.#deps = deps;
  }

  /** The last exception of the task in the current term, if it is recent. */
  get taskError(): string | undefined {
    const failure = this.#failure;
    return failure && this.#deps.host.now() - failure.atMs < REPORT_MS ? failure.message : undefined;
  }

  /** Starts reporting leader changes. Call it in the same turn of the event loop in which `startReplica` resolves. */
  start(): void {
    if (this.#state === "starting") this.#state = "running";
    this.update();
  }

  stop(): void {
    this.#state = "stopped";
    this.#report(NONE, this.#deps.current()?.term ?? this.#reported.term);
  }

  /** Resolves once the aborted task, if any, has settled or is no longer awaited. */
  async taskSettled(): Promise<void> {
    await this.#settling;
  }

  /** Called after each entry is applied. */
  applied(): void {
    if (this.#awaitedTerm !== undefined && this.#deps.appliedTerm() >= this.#awaitedTerm) this.update();
  }

  /**
   * Reports any change of leader, and starts or ends the user's `leaderTask`. Raft normally announces a new leader in a
   * Ready, but no Ready is delivered while this replica's disk hangs. So this method is also called at each tick.
   */
  update(): void {
    const { id, current, appliedTerm, isStopping, host } = this.#deps;
    const view = this.#state === "running" ? current() : undefined;
    if (view === undefined) return;
    const isBehind = view.leader === id && appliedTerm() < view.term;
    this.#awaitedTerm = isBehind ? view.term : undefined;
    this.#report(isBehind ? NONE : view.leader, view.term);
    if (isStopping()) return this.#endTask();
    const isPaused = this.#failure !== undefined && host.now() - this.#failure.atMs < RESTART_MS;
    if (this.#reported.leader === id && this.#run === undefined && !isPaused) this.#startTask(view.term);
  }

  /** Reports a change of leader. The listener runs in a later turn of the event loop, so it cannot disturb raft. */
  #report(leader: bigint, term: number): void {
    const { id, onChange, host } = this.#deps;
    if (leader === this.#reported.leader && (leader === NONE || term === this.#reported.term)) return;
    this.#reported = { leader, term };
    this.#failure = undefined;
    const event = { leader: leader === NONE ? undefined : Number(leader), isLeader: leader === id, term };
    if (onChange) host.nextTurn(() => onChange(event));
    this.#endTask();
  }

  #startTask(term: number): void {
    const { task, host } = this.#deps;
    if (!task || this.#settling !== undefined) return;
    const controller = new AbortController();
    const { signal } = controller;
    const run = async (): Promise<unknown> => (signal.aborted ? undefined : task(term, signal));
    const running = new Promise((resolve) => host.nextTurn(() => resolve(run())));
    this.#run = { controller, settled: running.catch((error: unknown) => this.#taskFailed(signal, error)) };
  }

  #taskFailed(signal: AbortSignal, error: unknown): void {
    this.update();
    // Tasks commonly throw when their signal is aborted, so that does not count as a failure.
    if (signal.aborted) return;
    this.#failure = { message: messageOf(error), atMs: this.#deps.host.now() };
    this.#deps.logger.error(`the leader task failed, and will be started again: ${this.#failure.message}`);
    this.#endTask();
  }

  #endTask(): void {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    this.#settling = this.#waitFor(run).then(() => {
      this.#settling = undefined;
    });
    run.controller.abort();
    this.#deps.onTaskEnded();
  }

  #waitFor({ settled }: Run): Promise<void> {
    const { host, logger } = this.#deps;
    return new Promise((done) => {
      const cancel = host.after(SETTLE_MS, () => {
        logger.warn(
          `the leader task still runs ${SETTLE_MS} ms after its signal was aborted, and is no longer awaited`,
        );
        done();
      });
      void settled.then(cancel).then(done);
    });
  }
}
