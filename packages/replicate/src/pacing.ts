/**
 * Decides when raft's messages leave. In a rapid series of commands, most of the time goes into waking the followers.
 * So a leader lets a new commit index wait for the next append, and batches the appends of a follower that the quorum
 * does not need. The server does the same, with the same classes. No message waits longer than a few milliseconds.
 *
 * This would harm a machine with slow commands, because the followers would run each one after the leader instead of
 * beside it. So nothing waits unless applying has been quick for a while.
 */
import type { Cancel } from "@quorate/base";
import { AppendPacer, DeferredCommits, PACE_MS } from "@quorate/member";
import type { Message } from "@quorate/proto";
import { type Node, ProgressState } from "@quorate/raft";
import type { Host } from "./ports.ts";

const QUICK_MS = 0.2;
const QUICK_SLICES = 16;

export type PacingDeps = {
  readonly memberId: bigint;
  readonly node: Node;
  readonly host: Pick<Host, "now" | "after">;
  readonly send: (messages: readonly Message[]) => void;
  readonly onFailed: (error: unknown) => void;
};

export class Pacing {
  readonly #deps: PacingDeps;
  readonly #commits = new DeferredCommits();
  readonly #appends = new AppendPacer();
  /** The one timer, which is set for the earliest message. It is not cancelled if that message leaves sooner. */
  #timer: { readonly dueMs: number; readonly cancel: Cancel } | undefined;
  /** The slices of applied entries in a row that took less than `QUICK_MS`. */
  #quickSlices = 0;

  constructor(deps: PacingDeps) {
    this.#deps = deps;
  }

  /** A caller on this follower waits for the commit, so nothing may be held back from it. */
  proposedBy(follower: bigint): void {
    this.#commits.proposedBy(follower);
    this.#appends.proposedBy(follower);
  }

  applied(sliceMs: number): void {
    this.#quickSlices = sliceMs < QUICK_MS ? this.#quickSlices + 1 : 0;
  }

  /** Marks the followers without which this leader has committed `index`. */
  committed(index: number, voters: number): void {
    let missing = Math.floor(voters / 2);
    this.#deps.node.withProgress((id, { match, state, isLearner }) => {
      if (id === this.#deps.memberId) return;
      const isNeeded = !isLearner && match >= index && missing-- > 0;
      this.#appends.setSpare(id, this.#isQuick && !isNeeded && state === ProgressState.Replicate);
    });
  }

  leaderChanged(): void {
    this.#appends.reset();
  }

  /** Sends the messages that cannot wait, and those that have waited long enough. */
  send(messages: readonly Message[]): void {
    const nowMs = this.#deps.host.now();
    const leaving: { messages: Message[]; stepAgainMs: number | undefined } = { messages: [], stepAgainMs: undefined };
    for (const message of messages) this.#commits.post(message, leaving.messages);
    this.#commits.release(nowMs, leaving, this.#commitDelayMs);
    this.#appends.pace(nowMs, leaving);
    if (leaving.stepAgainMs !== undefined) this.#wakeAfter(leaving.stepAgainMs, nowMs);
    if (leaving.messages.length > 0) this.#deps.send(leaving.messages);
  }

  /** Sends everything that is waiting. */
  flush(): void {
    const leaving: { messages: Message[]; stepAgainMs: undefined } = { messages: [], stepAgainMs: undefined };
    this.#appends.reset();
    this.#commits.release(Number.POSITIVE_INFINITY, leaving);
    this.#appends.pace(this.#deps.host.now(), leaving);
    if (leaving.messages.length > 0) this.#deps.send(leaving.messages);
  }

  /** Drops what is waiting, which raft tolerates like any lost message. */
  stop(): void {
    this.#timer?.cancel();
  }

  get #isQuick(): boolean {
    return this.#quickSlices >= QUICK_SLICES;
  }

  /** While an append waits, commit indexes wait as long, so that one timer serves both. */
  get #commitDelayMs(): number | undefined {
    if (!this.#isQuick) return 0;
    return this.#appends.isHolding ? PACE_MS : undefined;
  }

  #wakeAfter(delayMs: number, nowMs: number): void {
    const dueMs = nowMs + delayMs;
    if (this.#timer !== undefined && this.#timer.dueMs <= dueMs) return;
    this.#timer?.cancel();
    const cancel = this.#deps.host.after(Math.ceil(delayMs), () => {
      this.#timer = undefined;
      try {
        this.send([]);
      } catch (error) {
        this.#deps.onFailed(error);
      }
    });
    this.#timer = { dueMs, cancel };
  }
}
