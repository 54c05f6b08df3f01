/**
 * The status that replicas send each other at every tick, beside raft's messages. It is a message of a type that raft
 * ignores, so any transport can carry it, and a "legacy" replica, one of release 0.1.1, drops it.
 */
import { type Message, MessageType, newMessage } from "@quorate/proto";
import { fromJson, toJson } from "../json.ts";
import type { Digest } from "./digests.ts";
import type { LineageStatus } from "./lineage.ts";
import type { OutcomeReport } from "./outcomes.ts";

const STATUS_TYPE = 100 as MessageType;

/** Raft does not use `rejectHint` in these messages. Only a legacy replica leaves it at zero. */
const MARKED_TYPES: ReadonlySet<MessageType> = new Set([
  MessageType.MsgHeartbeat,
  MessageType.MsgHeartbeatResp,
  MessageType.MsgPreVote,
  MessageType.MsgPreVoteResp,
  MessageType.MsgVote,
  MessageType.MsgVoteResp,
]);

/** What is remembered about another replica. */
export type PeerRecord = {
  /**
   * The random id of its storage. Empty if it has data but has not reported the id; missing if it may never have run.
   */
  readonly disk?: string | undefined;
  /** The version of its state machine, or 0. */
  readonly version: number;
  readonly isLegacy: boolean;
};

/** The sender's verdict on whether one run (one start) of a replica may take part. */
export type StartCheck = {
  readonly run: string;
  readonly problem?: "lostData" | "mustJoin" | undefined;
  /** What the sender had received from that replica before this run, as a `PeerProgressReport`. */
  readonly report: string;
};

/** Member ids are decimal strings. */
export type PeerStatus = LineageStatus & {
  /** Random for each start. */
  readonly run: string;
  readonly disk: string;
  /** The storage was empty when it got that id. */
  readonly startedEmpty: boolean;
  /** False while a restart would look like a wiped storage. */
  readonly isDurable: boolean;
  /** The sender is bootstrapping: it is about to write the first entries of a new cluster. */
  readonly isFounding: boolean;
  /** The initial members that it is about to write, or has written, formatted by `listOf`. Missing if unknown. */
  readonly firstMembers?: string | undefined;
  readonly version: number;
  readonly applied: number;
  readonly acceptsStreams: boolean;
  readonly records: readonly (readonly [string, PeerRecord])[];
  /** The time since the sender's last contact with each peer. Legacy followers talk only to the leader. */
  readonly silentMs: readonly (readonly [string, number])[];
  readonly startCheck?: StartCheck | undefined;
  /** The index up to which the sender has compared the recipient's outcomes. */
  readonly compared: number;
  readonly outcomes?: OutcomeReport | undefined;
  /** The sender's newest digest at an index that the recipient has applied. */
  readonly digest?: Digest | undefined;
};

export function statusMessage(from: bigint, to: bigint, status: PeerStatus): Message {
  return newMessage({ type: STATUS_TYPE, from, to, context: toJson(status) });
}

/** Returns undefined for a message of raft. Throws for a status that cannot be read. */
export function statusIn({ type, context }: Message): PeerStatus | undefined {
  if (type !== STATUS_TYPE) return undefined;
  const status = fromJson(context) as PeerStatus;
  if (typeof status.run === "string" && Array.isArray(status.records) && Array.isArray(status.silentMs)) return status;
  throw new TypeError("the status of a replica is malformed");
}

/** Marks an outgoing message as coming from a replica that is not legacy. */
export function mark(message: Message): void {
  if (MARKED_TYPES.has(message.type)) message.rejectHint = 1;
}

export function isFromLegacy({ type, rejectHint }: Message): boolean {
  return rejectHint === 0 && MARKED_TYPES.has(type);
}
