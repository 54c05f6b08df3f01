/**
 * What simulated clients see of the world: time, members to talk to, and a place to record what happened. Clients never touch a member.
 */
import type { Prng } from "@quorate/base";
import type { MethodDescriptor, StatusCode } from "@quorate/grpc";
import type { LockHold, Moment, Operation, WatchRecord } from "../history/history.ts";
import type { ServiceCall } from "../history/service-call.ts";
import type { TraceSink } from "../trace/trace-event.ts";
import type { Timeline } from "../world/event-queue.ts";

/** How a call ended. A connection that was lost, or that could not be made, ends calls with Unavailable and a text of the transport. */
export type CallEnd<Res> =
  | { readonly kind: "ok"; readonly response: Res }
  | { readonly kind: "failed"; readonly code: StatusCode; readonly message: string };

/** A call under way. The world fills `proposals` with the request ids under which the member proposed it. */
export type UnaryCall = { readonly proposals: readonly bigint[] };

export interface SimStream<Req> {
  send(request: Req): void;
  /** The client leaves. */
  cancel(): void;
}

export type StreamHandlers<Res> = {
  readonly onMessage: (response: Res) => void;
  /** Called once, unless the client cancelled: the server ended the stream, or the connection was lost. */
  readonly onEnd: (code: StatusCode, message: string) => void;
};

/** A connection to one member, dialled when first used and again after it was lost. A call without a token is root's. */
export interface Connection {
  readonly member: bigint;
  /** `done` is called exactly once, never before `unary` has returned; after the timeout with DeadlineExceeded. */
  unary<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    request: Req,
    timeoutMs: number,
    done: (end: CallEnd<Res>) => void,
    token?: string,
  ): UnaryCall;
  stream<Req, Res>(method: MethodDescriptor<Req, Res>, handlers: StreamHandlers<Res>, token?: string): SimStream<Req>;
}

/** Where clients record what they saw. */
export interface HistoryRecorder {
  /** A new moment: strictly after every earlier one. */
  now(): Moment;
  operation(operation: Operation): number;
  watch(record: WatchRecord): number;
  hold(hold: LockHold): number;
  serviceCall(call: ServiceCall): void;
}

export interface ClientWorld extends Timeline {
  /** A stream of its own for one client. */
  random(client: number): Prng;
  /** Ids of members that clients may be told of now, in a fixed order: an operator keeps their list up to date. */
  members(): readonly bigint[];
  connect(member: bigint): Connection;
  readonly history: HistoryRecorder;
  readonly trace: TraceSink;
}

/** The clients of one run, driven by the world's timeline. */
export interface Workload {
  /** Begins to ask; everything else happens by itself. */
  start(): void;
  /** Takes no new work: what is pending goes on. */
  stop(): void;
  /** From now on every operation should end: retries go on until they have an answer. True once nothing is pending. */
  readonly isIdle: boolean;
  /** Whether who watches everything on this member has not come to `revision`. */
  isWatchBehind(member: bigint, revision: number): boolean;
  /** Operations that were begun and answered, for the ledger and for the liveness phase. */
  readonly counts: { readonly called: number; readonly answered: number; readonly unknown: number };
}
