/**
 * Lists and restores the backup on behalf of agreement.ts. Both operations can be slow, and the member must keep
 * polling its peers meanwhile. So `list` and `stage` never wait. They return the result if it is ready. Otherwise they
 * start the operation, and a later call returns the result. Only one operation runs at a time, and each failure is
 * followed by a longer pause.
 */
import { assert, idToHex } from "@quorate/base";
import type { Runtime } from "../ports.ts";
import { type BackupPoint, describePoint, type RestorePlan, type Staged } from "./plan.ts";
import type { Listing, Problem, RestoreReport } from "./report.ts";

const FIRST_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 30_000;

export type WorkResult<T> = { readonly value: T; readonly error?: undefined } | { readonly error: string };

export type WorkerDeps = Pick<Runtime, "now" | "logger"> & {
  /** A directory that an earlier process restored from the backup but did not start on, if any. */
  readonly staged: Staged | undefined;
  /** Finds the newest restorable point. The value is undefined only if the location is readable and has no backup. */
  readonly findLatest: (done: (result: WorkResult<BackupPoint | undefined>) => void) => void;
  /** Durably restores the plan into a directory that is not in use yet, and discards any earlier such directory. */
  readonly stage: (plan: RestorePlan, done: (result: WorkResult<Staged>) => void) => void;
};

export class RestoreWorker {
  readonly #deps: WorkerDeps;
  /** The result of the last successful listing of the backup, which may belong to an earlier restore attempt. */
  #listing: Listing | undefined;
  /** The restored directory that is ready for use. It is undefined from the start of a restore until that succeeds. */
  #staged: Staged | undefined;
  /** The last failure. The next success clears it. */
  #problem: Problem | undefined;
  /** Describes the work in progress, for the log. It is undefined exactly when there is none. */
  #doing: string | undefined;
  /** The pause after the next failure. It doubles up to `MAX_PAUSE_MS`, and never shrinks. */
  #pauseMs = FIRST_PAUSE_MS;
  /** The end of the pause after the last failure. No work starts before it. */
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(deps: WorkerDeps) {
    this.#deps = deps;
    this.#staged = deps.staged;
  }

  get staged(): Staged | undefined {
    return this.#staged;
  }

  get report(): Pick<RestoreReport, "listing" | "staged" | "problem"> {
    const staged = this.#staged && { planId: this.#staged.planId, clusterId: idToHex(this.#staged.clusterId) };
    return { listing: this.#listing, staged, problem: this.#problem };
  }

  /** A log message that says why `list` or `stage` has no result yet. */
  get status(): string {
    return `this member ${this.#problem?.text ?? this.#doing ?? "is not ready"}`;
  }

  /**
   * Returns what this attempt found in the backup. If that is not known yet, starts a listing and returns undefined.
   */
  list(attempt: string): Listing | undefined {
    if (this.#listing?.attempt === attempt) return this.#listing;
    if (!this.#begin("is listing the backup")) return undefined;
    this.#deps.findLatest((result) => {
      this.#end();
      if (result.error !== undefined) return this.fail(attempt, `cannot use the backup: ${result.error}`);
      this.#listing = { attempt, point: result.value };
      this.#problem = undefined;
    });
    return undefined;
  }

  /** Returns the directory restored for this plan. If there is none yet, starts the restore and returns undefined. */
  stage(attempt: string, plan: RestorePlan): Staged | undefined {
    if (this.#staged?.planId === plan.id) return this.#staged;
    if (!this.#begin(`is restoring ${describePoint(plan)}`)) return undefined;
    this.#staged = undefined;
    this.#deps.stage(plan, (result) => {
      this.#end();
      if (result.error !== undefined) return this.fail(attempt, `cannot restore the backup: ${result.error}`);
      this.#staged = result.value;
      this.#problem = undefined;
    });
    return undefined;
  }

  /**
   * Records a failure, and delays the next piece of work.
   * @param text A phrase that can follow "this member" in a message.
   */
  fail(attempt: string, text: string): void {
    this.#problem = { attempt, text };
    this.#notBeforeMs = this.#deps.now() + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
  }

  #begin(doing: string): boolean {
    if (this.#doing !== undefined || this.#deps.now() < this.#notBeforeMs) return false;
    this.#doing = doing;
    return true;
  }

  #end(): void {
    assert(this.#doing !== undefined, "only work in progress ends");
    this.#doing = undefined;
  }
}
