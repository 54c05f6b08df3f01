/**
 * Piggybacks the commit index. An append without entries only carries the commit index, which only readers at the
 * follower wait for, and the next append carries it too. So it waits briefly for that one, which saves the follower a
 * turn of its event loop for each lone put. If writes are further apart, waiting would only cost the leader a timer. To
 * raft, an omitted message was lost.
 */
import { type Message, MessageType } from "@quorate/proto";
import { type Effects, stepWithin } from "./events.ts";

/** How long a commit index waits for the next append, by default. Followers show a write that much later. */
const DELAY_MS = 1;

type Deferred = { readonly message: Message; dueMs: number | undefined };

export class DeferredCommits {
  /** For each follower the newest. */
  readonly #deferred = new Map<bigint, Deferred>();
  /** Followers whose own clients wait until this index is applied there; it is not known before the entries leave. */
  readonly #awaited = new Map<bigint, number>();
  /** What this step has posted. */
  #hasCommit = false;
  #hasEntries = false;
  #lastCommitMs = Number.NEGATIVE_INFINITY;
  /** The last append followed the commit before it so soon that waiting for it paid off, or would have. */
  #isRapid = true;

  /** A follower has forwarded proposals: it responds to its clients once it learns that they are committed. */
  proposedBy(follower: bigint): void {
    this.#awaited.set(follower, Number.POSITIVE_INFINITY);
  }

  /** Sends a message with this step, or keeps it for `release`. */
  post(message: Message, leaving: Message[]): void {
    const { to, type, entries } = message;
    const isAppend = type === MessageType.MsgApp;
    const deferred = this.#deferred.get(to);
    if (isAppend && entries.length === 0) {
      this.#deferred.set(to, { message, dueMs: deferred?.dueMs });
      this.#hasCommit = true;
      return;
    }
    this.#hasEntries ||= isAppend;
    if (deferred !== undefined) {
      this.#deferred.delete(to);
      // A follower that gets a read index waits until it learns that this index is committed.
      if (!isAppend) leaving.push(deferred.message);
    }
    if (isAppend && this.#awaited.get(to) === Number.POSITIVE_INFINITY) {
      this.#awaited.set(to, message.index + entries.length);
    }
    leaving.push(message);
  }

  /** Sends the messages that have waited long enough, and schedules another step for the rest. */
  release(nowMs: number, effects: Pick<Effects<never>, "messages" | "stepAgainMs">, delayMs: number = DELAY_MS): void {
    if (this.#hasCommit) this.#lastCommitMs = nowMs;
    if (this.#hasEntries) this.#isRapid = nowMs - this.#lastCommitMs <= delayMs;
    this.#hasCommit = false;
    this.#hasEntries = false;
    if (this.#deferred.size === 0) return;
    for (const [to, deferred] of this.#deferred) {
      deferred.dueMs ??= this.#isRapid ? nowMs + delayMs : nowMs;
      const awaited = this.#awaited.get(to);
      if (awaited === undefined && deferred.dueMs > nowMs) {
        stepWithin(effects, deferred.dueMs - nowMs);
        continue;
      }
      this.#deferred.delete(to);
      effects.messages.push(deferred.message);
      if (awaited !== undefined && deferred.message.commit >= awaited) this.#awaited.delete(to);
    }
  }
}
