/**
 * The clients' view of the world: time, connections to members, and the history recorder. Clients never access a member
 * directly.
 */

import type { Cancel, Prng } from "@quorate/base";
import type { CallHeaders, RpcMethod, UnaryEnd } from "@quorate/client";
import type { Listing, LockHold, Moment, Operation, UserCall, WatchRecord } from "../history/history.ts";
import type { RecipeCall } from "../history/recipe-call.ts";
import type { ServiceCall } from "../history/service-call.ts";
import type { TraceSink } from "../trace/trace-event.ts";
import type { Bandwidth } from "../world/bandwidth.ts";
import type { Timeline } from "../world/event-queue.ts";

/** A call in progress. The world fills `proposals` with the request ids under which the member proposed it. */
export type UnaryCall = { readonly proposals: readonly bigint[]; readonly cancel: Cancel };

export interface SimStream<Req> {
  send(request: Req): void;
  cancel(): void;
}

export type StreamHandlers<Res> = {
  readonly onMessage: (response: Res) => void;
  /** Called once, unless the client cancelled: the server ended the stream, or the connection was lost. */
  readonly onEnd: (code: number, message: string) => void;
};

/**
 * A connection to one member, dialled when first used and again after it was lost. A call without a token is root's.
 * Losing the connection, or failing to make it, ends its calls with Unavailable.
 */
export interface Connection {
  readonly member: bigint;
  /** Counts the parts of large messages that have crossed a slow link. */
  readonly progress?: number;
  /**
   * `done` is called once unless the call is cancelled, and never synchronously; after the timeout with
   * DeadlineExceeded. A streaming method ends with its first response.
   */
  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    timeoutMs: number,
    done: (end: UnaryEnd<Res>) => void,
    headers?: CallHeaders,
  ): UnaryCall;
  stream<Req, Res>(method: RpcMethod<Req, Res>, handlers: StreamHandlers<Res>, headers?: CallHeaders): SimStream<Req>;
  /** Changes `progress` after a round trip, if the connection is alive. */
  ping?(): void;
  close(): void;
}

/** Faults of a client's own network, on all its connections. The client sets them; real networks ignore them. */
export type ClientLink = {
  /** Responses take this much longer. */
  lagMs: number;
  /** Messages that are sent before this time do not arrive before it. */
  stalledUntilMs: number;
  /** The one-way delay of a distant client, and the rate that its connections share in each direction. */
  distant?: { readonly delayMs: number; readonly up: Bandwidth; readonly down: Bandwidth };
};

export type ConnectOptions = {
  readonly link?: ClientLink;
  /** The client has noticed that the connection was lost, or could not be made. */
  readonly onLost?: (why: string) => void;
};

/** Records what clients observe. */
export interface HistoryRecorder {
  /** Returns a moment that is strictly after all earlier ones. */
  now(): Moment;
  operation(operation: Operation): number;
  watch(record: WatchRecord): number;
  hold(hold: LockHold): number;
  serviceCall(call: ServiceCall): void;
  userCall(call: UserCall): void;
  listing(listing: Listing): void;
  recipeCall(call: RecipeCall): void;
}

export interface ClientWorld extends Timeline {
  /** A separate random stream for one client. */
  random(client: number): Prng;
  /** The members that the protocol-level watchers use, in a fixed order. While healing, only the healthy ones. */
  members(): readonly bigint[];
  /** The client URLs of all members, healthy or not, as an operator would configure them now. */
  endpoints(): readonly string[];
  memberAt(url: string): bigint | undefined;
  connect(member: bigint, options?: ConnectOptions): Connection;
  /** Connections may die silently in this run. */
  readonly forgetsConnections?: boolean;
  readonly history: HistoryRecorder;
  readonly trace: TraceSink;
}

/** The clients of one run, driven by the world's timeline. */
export interface Workload {
  /** Starts all clients. */
  start(): void;
  /** Starts no new work. Pending operations continue. */
  stop(): void;
  /** True once nothing is pending. */
  readonly isIdle: boolean;
  /** Whether the watcher of all keys on this member has not reached `revision`. */
  isWatchBehind(member: bigint, revision: number): boolean;
  /**
   * Names a client that has not made progress since the first call of this: each must get a response to a new
   * linearizable read, and its watches and views must reach `revision`.
   */
  findStuck(revision: number): string | undefined;
  /** Operation counts, for the ledger and the recovery phase. */
  readonly counts: { readonly called: number; readonly answered: number; readonly unknown: number };
}
