/**
 * Messages on their way to peers, of which one kind can wait: an append without entries only says how far the log is committed, and nobody waits
 * for that but who reads at the follower. The next append says it too. So it waits a moment for that one, which spares the follower two turns of
 * its event loop and the leader one for each lone put: the commit index is piggybacked. To raft, what is left out here got lost.
 */
import { type Message, MessageType } from "@quorate/proto";
import { type Effects, stepWithin } from "./events.ts";

/** How long a commit index waits for an append that says it too, by default. Followers show a write that much later. */
const DELAY_MS = 1;

type Deferred = { readonly message: Message; dueMs: number | undefined };

export class DeferredCommits {
  /** For each follower the newest. */
  readonly #deferred = new Map<bigint, Deferred>();
  /** Followers whose own clients wait until this index is applied there; it is not known before the entries leave. */
  readonly #awaited = new Map<bigint, number>();

  /** A follower has passed on proposals: it answers its clients once it hears that they are committed. */
  proposedBy(follower: bigint): void {
    this.#awaited.set(follower, Number.POSITIVE_INFINITY);
  }

  /** Puts a message among those that leave with this step, or keeps it for `release`. */
  post(message: Message, leaving: Message[]): void {
    const { to, type, entries } = message;
    const isAppend = type === MessageType.MsgApp;
    const deferred = this.#deferred.get(to);
    if (isAppend && entries.length === 0) {
      this.#deferred.set(to, { message, dueMs: deferred?.dueMs });
      return;
    }
    if (deferred !== undefined) {
      this.#deferred.delete(to);
      // Told up to where it may read, a follower waits until it hears that this much is committed.
      if (!isAppend) leaving.push(deferred.message);
    }
    if (isAppend && this.#awaited.get(to) === Number.POSITIVE_INFINITY) {
      this.#awaited.set(to, message.index + entries.length);
    }
    leaving.push(message);
  }

  /** Lets go of what has waited for long enough, and asks for another step where something has not. */
  release(nowMs: number, effects: Pick<Effects<never>, "messages" | "stepAgainMs">, delayMs: number = DELAY_MS): void {
    for (const [to, deferred] of this.#deferred) {
      deferred.dueMs ??= nowMs + delayMs;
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
