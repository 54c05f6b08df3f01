/**
 * What happens in a simulated world, as a closed set of records: printed in fixed columns, hashed to compare two runs,
 * drawn as a timeline. Emitters check `active` first, so an untraced run pays nothing.
 */

/** Members are lanes "m1".."m9" by slot, clients "c1"..; "net", "sim" for the rest. */
export type Lane = string;

export type TraceKind =
  /** A peer message leaves, arrives, or is lost; `id` ties the three together. */
  | "send"
  | "arrive"
  | "lose"
  /** Raft: a role, a term, a vote, the commit index, the applied index. */
  | "role"
  | "commit"
  | "apply"
  /** Disk: entries that are durable, a snapshot that was installed, damage. */
  | "durable"
  | "install"
  | "damage"
  /** Processes. */
  | "start"
  | "crash"
  | "stop"
  | "pause"
  | "resume"
  | "clock"
  /** A member becomes slow, and recovers. */
  | "slow"
  | "fast"
  /** Network: faults and their end. */
  | "cut"
  | "join"
  | "clog"
  | "reset"
  /** Membership changes, and automatic transfers of the leadership. */
  | "member"
  /** Clients: a request, its answer, a watch's delivery. */
  | "call"
  | "return"
  | "watch"
  /** The world: its options, its phases, a broken rule. */
  | "phase"
  | "violation";

export type TraceEvent = {
  readonly ms: number;
  readonly lane: Lane;
  readonly kind: TraceKind;
  /** One line for people; everything that matters to the comparison of two runs is in it or in the fields. */
  readonly text: string;
  /** The other end of a message. */
  readonly to?: Lane;
  /** Links the events of one message or operation. */
  readonly id?: number;
  readonly term?: number;
  readonly index?: number;
  /** A message's raft type, a role, or a fault's kind. */
  readonly what?: string;
};

export interface TraceSink {
  readonly active: boolean;
  emit(event: TraceEvent): void;
}

/** A trace that nobody reads. */
export const silentTraceSink: TraceSink = { active: false, emit() {} };
