/**
 * Piggybacks the commit index on the next append. Raft announces each new commit index with an empty MsgApp. That
 * message is rarely urgent, because only readers on the follower wait for it. The next MsgApp with entries carries the
 * commit index too.
 *
 * So the leader holds the empty MsgApp briefly, and drops it if a MsgApp with entries follows. Raft tolerates this like
 * any lost message. In a rapid series of puts, the follower saves one turn of its event loop per put.
 *
 * If writes are infrequent, the empty MsgApp is sent at once, because holding it would only cost the leader a timer.
 */
import { type Message, MessageType } from "@quorate/proto";
import { type Effects, stepWithin } from "../events.ts";

/** How long an empty MsgApp is held by default. A write can become visible on the followers this much later. */
const DELAY_MS = 1;

type Deferred = { readonly message: Message; dueMs: number | undefined };

export class DeferredCommits {
  /** The newest empty MsgApp that is held for each follower. */
  readonly #deferred = new Map<bigint, Deferred>();
  /**
   * Maps each follower that has forwarded proposals to the log index that the follower's clients wait for. The index is
   * Infinity until the leader has sent the proposed entries to that follower. An empty MsgApp to a follower in this map
   * is never delayed.
   */
  readonly #awaited = new Map<bigint, number>();
  /** Whether the current step has posted an empty MsgApp, and whether it has posted a MsgApp with entries. */
  #hasCommit = false;
  #hasEntries = false;
  #lastCommitMs = Number.NEGATIVE_INFINITY;
  /**
   * True if writes are frequent enough to make holding an empty MsgApp worthwhile. That is the case if the last MsgApp
   * with entries came at most `delayMs` after an empty MsgApp.
   */
  #isRapid = true;

  /** A follower has forwarded proposals: it responds to its clients once it learns that they are committed. */
  proposedBy(follower: bigint): void {
    this.#awaited.set(follower, Number.POSITIVE_INFINITY);
  }

  /** Adds a message to `leaving`, to be sent now. An empty MsgApp is held instead, until `release` finds it due. */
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
      // An append carries the commit index, so it makes the held empty MsgApp unnecessary. Other messages do not: a
      // follower that gets a read index, for example, still needs to learn that this index is committed.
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
