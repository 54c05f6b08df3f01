/**
 * A server may limit the number of streams on a connection. This file therefore opens several connections to one
 * server, and makes them look like a single connection. It uses no sockets.
 *
 * Calls use the main connection while it has a free stream. Further calls are sorted into classes, called lanes. Each
 * lane has its own queue and opens its own extra connections, so a call never waits for the calls of another lane.
 *
 * When the main connection runs low on stream IDs, a new connection replaces it. The old connection still finishes its
 * open calls. If any connection is lost, the group closes all the others, because the server may have been replaced.
 */
import { RingQueue } from "@quorate/base";
import type { CallListener, ClientCall } from "./client-call.ts";
import type { CallOptions, ClientConnection, UnaryCallback } from "./client-connection.ts";
import { MAX_STREAM_ID } from "./http2/frame.ts";
import { NO_METADATA } from "./metadata.ts";
import type { MethodDescriptor } from "./method.ts";
import { Silence } from "./silence.ts";
import { type Status, StatusCode } from "./status.ts";

/**
 * A lane is a class of calls that has its own queue and connections, so that its calls never wait for those of another
 * class. For example, watches use the "long" lane, because they may occupy their streams forever.
 */
export type Lane = "urgent" | "long" | "short" | "overtaking";

/** A connection with its socket. */
export interface GroupConnection {
  readonly core: ClientConnection;
  /** Closes the connection after its last call has ended. */
  drain(): void;
  /** Closes the connection with a GOAWAY. */
  close(): void;
  /** Closes the socket without waiting for the server. */
  destroy(why: string): void;
}

export type GroupDeps = {
  /**
   * Opens a connection, or throws. `onClosed` is called when its socket has closed. Neither callback is called
   * synchronously.
   */
  readonly dial: (onChange: () => void, onClosed: () => void) => GroupConnection;
  /** Chooses the lane (the class of calls) in whose queue a call waits. `request` is undefined for a streaming call. */
  readonly laneOf: (path: string, request: unknown) => Lane;
  /** Calls `tick` after about half a second. */
  readonly afterTick: (tick: () => void) => void;
  /** Called when a call is queued. It must start the timer that enforces the deadlines of calls. */
  readonly wake: () => void;
  /** Called once, when all sockets have closed. */
  readonly onClosed: (why: string) => void;
  readonly maxConnections?: Partial<Record<Lane, number>> | undefined;
};

type Call = ClientCall<never, unknown>;

type Member = {
  readonly connection: GroupConnection;
  readonly core: ClientConnection;
  readonly silence: Silence;
  /** When the connection reaches this stream ID, it counts as running out of IDs. */
  readonly lowStreamId: number;
  /**
   * What the connection is used for. Calls prefer the "main" connection, and overflow to the connections of their lane.
   * When the main connection runs low on stream IDs, a "successor" is opened to replace it. A "retired" connection only
   * finishes its open calls.
   */
  role: Lane | "main" | "successor" | "retired";
  /** We have closed the connection or are draining it, so its end is not a failure. */
  isDismissed: boolean;
  idleTicks: number;
};

/** When the main connection has free streams, it serves the queues of the lanes in this order. */
const LANES: readonly Lane[] = ["urgent", "long", "short", "overtaking"];
/**
 * The limit on the extra connections of each lane. If a lane is at its limit and has no free stream, a new call waits.
 * The "long" lane fails the call instead, because its streams, such as watches, may never become free.
 */
const MAX_CONNECTIONS: Readonly<Record<Lane, number>> = { urgent: 8, long: 1_000, short: 4, overtaking: 1 };
const MAX_HANDSHAKES_PER_LANE = 16;
const MAX_WAITING_CALLS = 200_000;
/** The replacement of the main connection is opened when only this fraction of its stream IDs is left. */
const SPARE_IDS = 1 / 16;
const IDLE_TICKS = 20;
const REDIAL_TICKS = 2;
/**
 * A connection is probed after this many timer ticks without input, to see if it is alive. The longer interval is for
 * connections with only long-lived calls, such as watches. The other connections may carry lease renewals, so their
 * failure must be noticed sooner.
 */
const LONG_QUIET_TICKS = 10;
const QUIET_TICKS = 2;
const TOO_MANY_WAIT: Status = { code: StatusCode.ResourceExhausted, message: "grpc: too many calls wait" };

export class ConnectionGroup {
  readonly #deps: GroupDeps;
  readonly #maxConnections: Readonly<Record<Lane, number>>;
  /** The connections that have not ended. */
  readonly #members = new Set<Member>();
  readonly #waiting: Readonly<Record<Lane, RingQueue<Call>>> = {
    urgent: new RingQueue(MAX_WAITING_CALLS),
    long: new RingQueue(MAX_WAITING_CALLS),
    short: new RingQueue(MAX_WAITING_CALLS),
    overtaking: new RingQueue(MAX_WAITING_CALLS),
  };
  /**
   * The calls that were made before the server announced its stream limit. They start in their original order if all of
   * them fit on the main connection.
   */
  #early: RingQueue<readonly [Call, Lane]> | undefined = new RingQueue(MAX_WAITING_CALLS);
  #main: Member;
  #sockets = 0;
  /**
   * True once a main connection has been replaced because it ran low on stream IDs. A replaced connection stays open
   * until its last call ends, so from then on long-lived calls, such as watches, avoid the main connection.
   */
  #hasRolledOver = false;
  #redialTicks = 0;
  #isTicking = false;
  /** Why no more calls are accepted. */
  #end: string | undefined;

  constructor(deps: GroupDeps) {
    this.#deps = deps;
    this.#maxConnections = { ...MAX_CONNECTIONS, ...deps.maxConnections };
    this.#main = this.#dial("main");
  }

  /** Whether the group accepts no more calls. The caller must then create a new group. */
  get isClosing(): boolean {
    return this.#end !== undefined || this.#mainFailure !== undefined;
  }

  /**
   * A counter that changes whenever a connection transfers data. It ignores the connection that `overtake` uses.
   * Otherwise that connection's traffic would make a hung main connection look alive.
   */
  get progress(): number {
    let sum = 0;
    for (const { core, role } of this.#members) if (role !== "overtaking") sum += core.connection.intake.progress;
    return sum;
  }

  /** A unary call. `callback` is called exactly once, and synchronously only if the call is refused. */
  unary<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    request: Req,
    options: CallOptions,
    callback: UnaryCallback<Res>,
  ): ClientCall<Req, Res> {
    const { core } = this.#main;
    if (this.#isMainFree) return core.unary(descriptor, request, options, callback);
    const call = core.newUnary(descriptor, request, options, callback);
    this.#place(call as unknown as Call, this.#deps.laneOf(descriptor.path, request));
    return call;
  }

  /** Like `unary`, but avoids the main connection, where the call could be stuck behind the data of other calls. */
  overtake<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    request: Req,
    options: CallOptions,
    callback: UnaryCallback<Res>,
  ): ClientCall<Req, Res> {
    const call = this.#main.core.newUnary(descriptor, request, options, callback);
    this.#place(call as unknown as Call, "overtaking");
    return call;
  }

  /** A call in which either side may stream. */
  stream<Req, Res>(
    descriptor: MethodDescriptor<Req, Res>,
    options: CallOptions,
    listener: CallListener<Res>,
  ): ClientCall<Req, Res> {
    const { core } = this.#main;
    if (this.#isMainFree && !(this.#hasRolledOver && this.#deps.laneOf(descriptor.path, undefined) === "long"))
      return core.stream(descriptor, options, listener);
    const call = core.newCall(descriptor, options, listener);
    this.#place(call as unknown as Call, this.#deps.laneOf(descriptor.path, undefined));
    return call;
  }

  /**
   * Checks that the server is alive by sending an empty SETTINGS frame. The acknowledgement changes `progress`.
   * SETTINGS suit this purpose because they need no stream, and because etcd limits the rate of PING frames.
   */
  ping(): void {
    for (const { core } of this.#members) if (core.isReady) core.connection.intake.sendEmptySettings(true);
  }

  /** Closes each connection after its last open call. Queued calls fail with Unavailable, without being sent. */
  drain(): void {
    this.#drain("drained");
  }

  /** Ends all connections at once; open calls end with Unavailable. */
  close(): void {
    this.#stop("", (connection) => connection.close());
  }

  get #isMainFree(): boolean {
    const { core, lowStreamId } = this.#main;
    return this.#end === undefined && core.connection.hasCapacity && core.connection.nextStreamId < lowStreamId;
  }

  /**
   * Why the main connection failed, if it has. `#end` may not be set yet: a connection fails its calls before it
   * notifies the group, and their callbacks may make new calls at once.
   */
  get #mainFailure(): string | undefined {
    const { core } = this.#main;
    return core.connection.reason?.message ?? core.goaway;
  }

  #place(call: Call, lane: Lane): void {
    const end = this.#end ?? this.#mainFailure;
    if (end !== undefined) return call.settle(lost(end), NO_METADATA);
    const queue = this.#waiting[lane];
    if (!(this.#early?.push([call, lane]) ?? queue.push(call))) return call.settle(TOO_MANY_WAIT, NO_METADATA);
    this.#deps.wake();
    if (this.#early !== undefined) return;
    // If earlier calls are still queued, no stream is free. So search only if this call is alone in its queue.
    if (queue.length === 1) for (const member of this.#members) if (this.#fill(member, lane)) break;
    this.#replaceMainIfLow();
    this.#grow(lane);
  }

  /** Starts the queued calls of `lane` on a connection that may carry them. Returns true if that empties the queue. */
  #fill(member: Member, lane: Lane): boolean {
    const { role, core } = member;
    const queue = this.#waiting[lane];
    const avoidsMain = lane === "overtaking" || (lane === "long" && this.#hasRolledOver);
    if (role !== lane && (role !== "main" || avoidsMain)) return false;
    while (queue.length > 0 && core.connection.hasCapacity) {
      const call = queue.shift()!;
      member.idleTicks = 0;
      if (!call.isSettled) core.open(call);
    }
    if (role === lane && core.isExhausted) member.role = "retired";
    return queue.length === 0;
  }

  /** Opens enough extra connections for the calls that are queued in `lane`, up to that lane's limit. */
  #grow(lane: Lane): void {
    const queue = this.#waiting[lane];
    while (queue.peek()?.isSettled === true) queue.shift();
    if (queue.length === 0 || this.#end !== undefined) return;
    this.#keepTicking();
    const streams = this.#main.core.connection.sender.peer.maxConcurrentStreams;
    if (this.#redialTicks > 0 || streams === 0) return;
    const max = this.#maxConnections[lane];
    let { all, pending } = this.#count(lane);
    if (lane === "long") all += this.#count("retired").all;
    if (lane === "long" && all >= max && pending === 0) return this.#fail(lane, tooManyStreams(streams, all));
    const needed = Math.min(Math.max(1, Math.ceil(queue.length / streams)), MAX_HANDSHAKES_PER_LANE);
    for (; pending < needed && all < max; pending++, all++) if (!this.#tryDial(lane)) return;
  }

  /** Counts the connections with a role. `pending` counts those that have no stream yet, as during the handshake. */
  #count(role: Member["role"]): { all: number; pending: number } {
    const count = { all: 0, pending: 0 };
    for (const { role: other, core } of this.#members) {
      if (other !== role) continue;
      count.all++;
      if (core.connection.streams.size === 0) count.pending++;
    }
    return count;
  }

  #replaceMainIfLow(): void {
    const { core, lowStreamId } = this.#main;
    if (core.connection.nextStreamId < lowStreamId || this.#redialTicks > 0 || this.#end !== undefined) return;
    if (this.#count("successor").all === 0) this.#tryDial("successor");
  }

  #tryDial(role: Member["role"]): boolean {
    this.#keepTicking();
    try {
      this.#dial(role);
      return true;
    } catch (error) {
      this.#onDialFailed(role, error instanceof Error ? error.message : String(error));
      return false;
    }
  }

  #dial(role: Member["role"]): Member {
    const connection = this.#deps.dial(
      () => this.#onChange(member),
      () => {
        if (--this.#sockets === 0) this.#deps.onClosed(this.#end ?? "");
      },
    );
    const { core } = connection;
    const lowStreamId = MAX_STREAM_ID - Math.floor((MAX_STREAM_ID - core.connection.nextStreamId) * SPARE_IDS);
    const silence = new Silence(core.connection);
    const member: Member = { connection, core, silence, lowStreamId, role, isDismissed: false, idleTicks: 0 };
    this.#sockets++;
    this.#members.add(member);
    return member;
  }

  /**
   * Handles a failure to open an extra connection. The existing connections stay in use. Queued long-lived calls, such
   * as watches, fail instead of waiting for the next attempt, so that their callers can try another server.
   */
  #onDialFailed(role: Member["role"], why: string): void {
    const message = `cannot open another connection: ${why}`;
    this.#redialTicks = REDIAL_TICKS;
    if (role === "long") this.#fail(role, { code: StatusCode.Unavailable, message });
    else if (role === "successor" && this.#main.core.isExhausted) this.#drain(message);
  }

  #onChange(member: Member): void {
    const { connection, goaway } = member.core;
    if (connection.reason !== undefined) return this.#onEnded(member, connection.reason.message);
    if (this.#end !== undefined) return;
    if (goaway !== undefined && member === this.#main) return this.#drain(goaway);
    if (this.#early !== undefined) return this.#placeEarly(this.#early);
    const { role } = member;
    // A GOAWAY on an extra connection retires only that connection, because proxies also close idle or old connections
    // this way. If the server is stopping, the main connection receives its own GOAWAY.
    if (goaway !== undefined) member.role = "retired";
    else if (role === "successor") this.#promote(member);
    const { urgent, long, short, overtaking } = this.#waiting;
    if (urgent.length + long.length + short.length + overtaking.length === 0) return;
    for (const lane of LANES) if (!this.#fill(member, lane) && role === lane) this.#grow(lane);
    this.#replaceMainIfLow();
  }

  #placeEarly(early: RingQueue<readonly [Call, Lane]>): void {
    this.#early = undefined;
    for (const [call, lane] of early.drain()) this.#place(call, lane);
  }

  #promote(successor: Member): void {
    this.#main.role = "retired";
    this.#main = successor;
    successor.role = "main";
    this.#hasRolledOver = true;
    this.#closeUnused();
  }

  #onEnded(member: Member, why: string): void {
    this.#members.delete(member);
    const { role, core, isDismissed } = member;
    if (isDismissed || (core.goaway !== undefined && role !== "main")) return;
    if (core.isReady || role === "main") this.#abort(why);
    else this.#onDialFailed(role, why);
  }

  #drain(why: string): void {
    this.#stop(why, (connection) => connection.drain());
  }

  #abort(why: string): void {
    this.#stop(why, (connection) => connection.destroy(why));
  }

  #stop(why: string, end: (connection: GroupConnection) => void): void {
    this.#end ??= why;
    const members = [...this.#members];
    for (const member of members) member.isDismissed = true;
    for (const { core, connection } of members) {
      if (core.isReady || core === this.#main.core) end(connection);
      else connection.destroy(why);
    }
    for (const [call] of this.#early?.drain() ?? []) call.settle(lost(why), NO_METADATA);
    for (const lane of LANES) this.#fail(lane, lost(why));
  }

  #fail(lane: Lane, status: Status): void {
    for (const call of this.#waiting[lane].drain()) call.settle(status, NO_METADATA);
  }

  /** Starts the tick timer, which runs only while there are extra connections or a dial must be retried. */
  #keepTicking(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.#deps.afterTick(() => {
      this.#isTicking = false;
      this.#tick();
      if (this.#members.size > 1 || this.#redialTicks > 0) this.#keepTicking();
    });
  }

  #tick(): void {
    if (this.#redialTicks > 0) this.#redialTicks--;
    const ready = [...this.#members].filter(({ core }) => core.isReady);
    const checks = ready.map(({ silence, role }) => [silence, quietTicksOf(role)] as const);
    if (ready.length > 1 && Silence.tick(checks)) return this.#abort("one of its connections does not respond");
    for (const member of ready) member.idleTicks = member.core.connection.streams.size > 0 ? 0 : member.idleTicks + 1;
    this.#closeUnused();
    this.#replaceMainIfLow();
    for (const lane of LANES) {
      const queue = this.#waiting[lane];
      for (const call of queue.drain()) if (!call.isSettled) queue.push(call);
      this.#grow(lane);
    }
  }

  #closeUnused(): void {
    for (const member of this.#members) {
      const { role, core, idleTicks } = member;
      const isUnused = role === "retired" ? core.connection.streams.size === 0 : idleTicks >= IDLE_TICKS;
      if (!isUnused || role === "main") continue;
      member.isDismissed = true;
      member.connection.close();
    }
  }
}

function quietTicksOf(role: Member["role"]): number {
  return role === "long" || role === "retired" ? LONG_QUIET_TICKS : QUIET_TICKS;
}

function lost(why: string): Status {
  return { code: StatusCode.Unavailable, message: `connection lost: ${why}` };
}

/**
 * Returns the error for a long-lived call, such as a watch, when all connections are full. The code is not
 * ResourceExhausted, because callers would silently retry that.
 */
function tooManyStreams(streams: number, connections: number): Status {
  const cause = `the server allows ${streams} on a connection (--max-concurrent-streams)`;
  const message = `too many open streams: ${cause}, and ${connections} further connections are full`;
  return { code: StatusCode.FailedPrecondition, message };
}
