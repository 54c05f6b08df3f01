/**
 * Reduces the followers' writes and syncs during a rapid stream of small appends.
 *
 * A commit needs only a quorum. A follower is called "spare" if the last commit was reached without it. The leader
 * holds the appends for a spare follower, and sends them together once per `PACE_MS`. The follower can then store them
 * with one sync. The other followers get each append at once.
 *
 * If a follower in the quorum stalls, the commit waits up to `PACE_MS` for a spare follower. The stalled follower then
 * becomes spare. Messages are only delayed, never dropped or reordered.
 */
import { type Message, MessageType } from "@quorate/proto";
import { payloadsSize } from "@quorate/raft";
import { type Effects, stepWithin } from "../events.ts";

/** Pacing at 10 ms doubles the followers' lag, and lowers the peak rate. */
export const PACE_MS = 5;
/** Once the appends that are held for a follower reach this size, they are sent at once. */
const MAX_HELD_BYTES = 8 * 1024;
/**
 * When a follower forwards a proposal, a client on that follower is waiting for the commit. So the leader stops
 * delaying that follower's appends, and resumes this long after the last forwarded proposal.
 */
export const CLIENT_ACTIVITY_MS = 1_000;

type Follower = {
  readonly id: bigint;
  isSpare: boolean;
  hasClientsUntilMs: number;
  /** When the held appends must be sent: `PACE_MS` after the last append was sent. */
  dueMs: number;
  held: Message[];
  heldBytes: number;
};

export class AppendPacer {
  #followers: Follower[] = [];
  #nowMs = 0;

  get isHolding(): boolean {
    return this.#followers.some(({ held }) => held.length > 0);
  }

  /** Records whether the latest commit was reached without this follower. */
  setSpare(id: bigint, isSpare: boolean): void {
    const follower = this.#find(id);
    if (follower !== undefined) follower.isSpare = isSpare;
    else this.#followers.push({ id, isSpare, hasClientsUntilMs: 0, dueMs: 0, held: [], heldBytes: 0 });
  }

  proposedBy(id: bigint): void {
    const follower = this.#find(id);
    if (follower !== undefined) follower.hasClientsUntilMs = this.#nowMs + CLIENT_ACTIVITY_MS;
  }

  /** Stops delaying appends. After a change of leader or membership, the next commit may need any follower. */
  reset(): void {
    this.#followers = this.#followers.filter(({ held }) => held.length > 0);
    for (const follower of this.#followers) follower.isSpare = false;
  }

  /**
   * Called at the end of a step. Removes the appends to delay from `effects`, and adds the held appends that are due.
   */
  pace(nowMs: number, effects: Pick<Effects<never>, "messages" | "stepAgainMs">): void {
    this.#nowMs = nowMs;
    if (this.#followers.length === 0) return;
    const { messages } = effects;
    for (const message of messages.splice(0)) this.#post(message, messages);
    for (const follower of this.#followers) {
      if (follower.held.length === 0) continue;
      if (this.#mayWait(follower)) stepWithin(effects, follower.dueMs - nowMs);
      else this.#flush(follower, messages);
    }
  }

  #post(message: Message, leaving: Message[]): void {
    const follower = this.#find(message.to);
    if (follower !== undefined && message.type === MessageType.MsgApp && message.entries.length > 0) {
      follower.held.push(message);
      follower.heldBytes += payloadsSize(message.entries);
      return;
    }
    if (follower !== undefined && follower.held.length > 0) this.#flush(follower, leaving);
    leaving.push(message);
  }

  #mayWait({ isSpare, dueMs, hasClientsUntilMs, heldBytes }: Follower): boolean {
    return isSpare && this.#nowMs < dueMs && this.#nowMs >= hasClientsUntilMs && heldBytes < MAX_HELD_BYTES;
  }

  #flush(follower: Follower, leaving: Message[]): void {
    for (const message of follower.held) leaving.push(message);
    follower.held = [];
    follower.heldBytes = 0;
    follower.dueMs = this.#nowMs + PACE_MS;
  }

  #find(id: bigint): Follower | undefined {
    return this.#followers.find((follower) => follower.id === id);
  }
}
