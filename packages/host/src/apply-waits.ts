/** Lets callers wait until a given log index is applied. `settle` must be called with each new applied index. */
import type { FailureCode } from "@quorate/member";

/** The result of a wait: undefined on success. */
export type Confirmed = (failure: FailureCode | undefined) => void;

type ApplyWait = { readonly index: number; readonly deadlineMs: number; readonly confirmed: Confirmed };

export class ApplyWaits {
  #waits: ApplyWait[] = [];
  #isStopped = false;

  add(wait: ApplyWait): void {
    if (this.#isStopped) wait.confirmed("Stopped");
    else this.#waits.push(wait);
  }

  /** After a step: completes the waits that have succeeded or timed out. */
  settle(appliedIndex: number, nowMs: number): void {
    if (this.#waits.length === 0) return;
    const waits = this.#waits;
    this.#waits = [];
    for (const wait of waits) {
      if (appliedIndex >= wait.index) wait.confirmed(undefined);
      else if (wait.deadlineMs <= nowMs) wait.confirmed("TimeoutWaitAppliedIndex");
      else this.#waits.push(wait);
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const { confirmed } of this.#waits.splice(0)) confirmed("Stopped");
  }
}
