/** Tracks a requested leadership transfer: its target, waiter and deadline. Raft performs it. */
import type { Answers } from "../answers.ts";
import type { FailureCode } from "../errors.ts";

type Transfer<W> = { readonly target: bigint; readonly waiter: W; readonly deadlineMs: number };

export class LeaderTransfer<W> {
  readonly #answers: Answers<W>;
  #transfer: Transfer<W> | undefined;

  constructor(answers: Answers<W>) {
    this.#answers = answers;
  }

  /** A later transfer replaces an earlier one. */
  begin(transfer: Transfer<W>): void {
    this.end("TimeoutLeaderTransfer");
    this.#transfer = transfer;
  }

  ledBy(lead: bigint): void {
    if (this.#transfer?.target === lead) this.end(undefined);
  }

  tick(nowMs: number): void {
    if (this.#transfer !== undefined && this.#transfer.deadlineMs <= nowMs) this.end("TimeoutLeaderTransfer");
  }

  /**
   * Ends the transfer, and responds to its waiter.
   * @param code the reason for the failure, or undefined if the target has become the leader.
   */
  end(code: FailureCode | undefined): void {
    const transfer = this.#transfer;
    if (transfer === undefined) return;
    this.#transfer = undefined;
    this.#answers.end(transfer.waiter, code);
  }
}
