/**
 * Decides when the leader sends messages to read replicas, so that a distant replica costs the leader little. No commit
 * waits for a replica, and a replica can apply only committed entries. So the appends for a replica are merged, and
 * held until they contain a committed entry. The merged append is then sent once the replica has acknowledged the
 * previous append, or after `FEED_MS`. A nearby replica thus gets each write as soon as it commits, and a distant
 * replica gets one batch per interval.
 */
import type { Cluster } from "@quorate/machine";
import { type Message, MessageType } from "@quorate/proto";
import { payloadsSize } from "@quorate/raft";
import { type Effects, stepWithin } from "../events.ts";
import { CLIENT_ACTIVITY_MS } from "./append-pacer.ts";

/** The longest time that a committed entry is held while the replica has not acknowledged the previous append. */
export const FEED_MS = 50;
/** An append of this size is sent to a read replica at once. */
const MAX_HELD_BYTES = 64 * 1024;

type Replica = {
  held: Message | undefined;
  heldBytes: number;
  sentIndex: number;
  ackedIndex: number;
  /** When to stop waiting for an acknowledgement: `FEED_MS` after the last append was sent. */
  dueMs: number;
  hasClientsUntilMs: number;
  isHeartbeatDue: boolean;
};

export class ReplicaFeed {
  readonly #replicas = new Map<bigint, Replica>();
  #nowMs = 0;

  has(id: bigint): boolean {
    return this.#replicas.size > 0 && this.#replicas.has(id);
  }

  /** Returns true if `m` is the acknowledgement that a held append is waiting for. */
  awaits(m: Message): boolean {
    const replica = this.#replicas.get(m.from);
    return replica?.held !== undefined && isAck(m) && m.index >= replica.sentIndex;
  }

  /** Takes note of a message from any peer. */
  received(m: Message): void {
    const replica = this.#replicas.size === 0 ? undefined : this.#replicas.get(m.from);
    if (replica === undefined) return;
    if (isAck(m)) replica.ackedIndex = m.index;
    else if (m.type === MessageType.MsgProp) replica.hasClientsUntilMs = this.#nowMs + CLIENT_ACTIVITY_MS;
  }

  tick(): void {
    for (const replica of this.#replicas.values()) replica.isHeartbeatDue = true;
  }

  /** Drops the held appends when the leader changes. Raft treats them as lost messages. */
  reset(): void {
    this.#replicas.clear();
  }

  /**
   * Called at the end of a leader's step. Removes the messages to delay from `effects`, and adds those that are due.
   */
  pace(nowMs: number, cluster: Cluster, effects: Pick<Effects<never>, "messages" | "stepAgainMs">): void {
    if (cluster.replicaCount === 0 && this.#replicas.size === 0) return;
    this.#nowMs = nowMs;
    const { messages } = effects;
    for (const message of messages.splice(0)) {
      const replica = this.#replicas.get(message.to) ?? (cluster.isReplica(message.to) ? this.#add(message.to) : null);
      if (replica === null) messages.push(message);
      else this.#post(replica, message, messages);
    }
    for (const [id, replica] of this.#replicas) {
      const isRemoved = !cluster.isReplica(id);
      const waitMs = isRemoved ? 0 : this.#waitMs(replica);
      if (waitMs <= 0) this.#flush(replica, messages);
      else if (waitMs <= FEED_MS) stepWithin(effects, waitMs);
      if (isRemoved) this.#replicas.delete(id);
    }
  }

  #add(id: bigint): Replica {
    const times = { dueMs: 0, hasClientsUntilMs: 0, isHeartbeatDue: true };
    const replica = { held: undefined, heldBytes: 0, sentIndex: 0, ackedIndex: 0, ...times };
    this.#replicas.set(id, replica);
    return replica;
  }

  #post(replica: Replica, message: Message, leaving: Message[]): void {
    if (message.type === MessageType.MsgApp) return this.#hold(replica, message, leaving);
    if (message.type === MessageType.MsgHeartbeat) {
      // Send a replica only one heartbeat per tick. The leader's additional heartbeats confirm linearizable reads, and
      // a replica's response does not count towards that confirmation.
      if (!replica.isHeartbeatDue) return;
      replica.isHeartbeatDue = false;
    }
    // Send the held append first. The message may be a read index, and the replica then needs the entries up to it.
    this.#flush(replica, leaving);
    leaving.push(message);
  }

  #hold(replica: Replica, append: Message, leaving: Message[]): void {
    const bytes = payloadsSize(append.entries);
    const { held } = replica;
    if (held !== undefined && continues(append, held) && replica.heldBytes + bytes < MAX_HELD_BYTES) {
      for (const entry of append.entries) held.entries.push(entry);
      held.commit = append.commit;
    } else {
      this.#flush(replica, leaving);
      replica.held = { ...append, entries: [...append.entries] };
    }
    replica.heldBytes += bytes;
  }

  /**
   * Returns how much longer to hold the append. Infinity means that no append is held, or that none of its entries is
   * committed yet.
   */
  #waitMs({ held, heldBytes, sentIndex, ackedIndex, dueMs, hasClientsUntilMs }: Replica): number {
    if (held === undefined) return Number.POSITIVE_INFINITY;
    if (heldBytes >= MAX_HELD_BYTES || this.#nowMs < hasClientsUntilMs) return 0;
    if (held.entries.length > 0 && held.commit <= held.index) return Number.POSITIVE_INFINITY;
    return ackedIndex >= sentIndex ? 0 : Math.min(dueMs - this.#nowMs, FEED_MS);
  }

  #flush(replica: Replica, leaving: Message[]): void {
    const { held } = replica;
    if (held === undefined) return;
    leaving.push(held);
    replica.held = undefined;
    replica.heldBytes = 0;
    replica.sentIndex = lastIndexOf(held);
    replica.dueMs = this.#nowMs + FEED_MS;
  }
}

function isAck({ type, reject }: Message): boolean {
  return type === MessageType.MsgAppResp && !reject;
}

function continues(append: Message, earlier: Message): boolean {
  return append.term === earlier.term && append.index === lastIndexOf(earlier);
}

function lastIndexOf({ index, entries }: Message): number {
  return index + entries.length;
}
