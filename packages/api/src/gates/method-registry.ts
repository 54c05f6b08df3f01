/**
 * The registry of all served methods. Services register their methods here, and transports look the methods up here. So
 * every call passes the same checks, which are called gates:
 * - If the call may stay open, its client must not hold too much memory.
 * - The member's data must be current.
 * - If the member is a learner, the method must be allowed on learners.
 * - The client's API version must be valid.
 * - There must be a leader, if the client requires one.
 *
 * Each request of the call then passes the further gates in request-gates.ts.
 */
import { assert } from "@quorate/base";
import type { Method } from "@quorate/proto";
import type { Call, Client } from "../call/call.ts";
import { failCall, failCallAs } from "../call/statuses.ts";
import { AccountedCall } from "../call-record/accounted-call.ts";
import type { CallDeps } from "../call-record/forwarding-call.ts";
import type { AccountUsers } from "../call-record/ports.ts";
import type { HeldKind } from "../client-memory/costs.ts";
import { holdCall } from "../client-memory/held-call.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { Needs } from "../methods.ts";
import { GatedStream, type PendingRequest, type StreamCall } from "./gated-stream.ts";
import { Identities, keepLoggedIn } from "./identities.ts";
import { LeaderGate } from "./leader-gate.ts";
import { OpenStreams } from "./open-streams.ts";
import { QuotaGate } from "./quota-gate.ts";
import { type GateDeps, RequestGates } from "./request-gates.ts";
import { ServingGate } from "./serving-gate.ts";

/** The method types, as metric labels. */
export type MethodType = "unary" | "server_stream" | "client_stream" | "bidi_stream";

/** A method as metrics name it: "etcdserverpb.KV" and "Put". */
export type MethodName = { readonly service: string; readonly name: string; readonly type: MethodType };

/** The parts of a gRPC method's definition that a server needs. */
export type MethodDefinition<Req, Res> = Pick<
  Method<Req, Res>,
  "path" | "isClientStreaming" | "isServerStreaming" | "decodeRequest" | "encodeResponse"
>;

/**
 * Handles the single request of a call, and responds through `call`, now or later. It throws only if the member must
 * stop. Bytes in the request may be views of the input, so copy what you keep.
 */
export type RequestHandler<Req, Res> = (request: Req, call: Call<Req, Res>) => void;
/** Handles a client-streaming call. It must set `onMessage`, `onEnd` and `onCancel` before it returns. */
export type StreamHandler<Req, Res> = (call: StreamCall<Req, Res>) => void;
type CallHandler<Req, Res> = (call: Call<Req, Res>) => void;

/** A method whose handler includes the admission checks. Exactly one of `onRequest` and `onCall` is defined. */
export type ServedMethod = {
  readonly definition: MethodDefinition<unknown, unknown>;
  readonly onRequest: RequestHandler<unknown, unknown> | undefined;
  readonly onCall: CallHandler<unknown, unknown> | undefined;
};

/**
 * Counts each call that this member may serve.
 * @param clientVersion untrusted text from the client.
 */
export type OnRequested = (isStream: boolean, clientVersion: string) => void;

export class MethodRegistry {
  readonly identities: Identities;
  readonly leaderGate: LeaderGate;
  readonly #server: EtcdServer;
  readonly #servingGate: ServingGate;
  readonly #gateDeps: GateDeps;
  readonly #onRequested: OnRequested;
  readonly #methods = new Map<string, ServedMethod>();
  /** The streams that clients may keep open indefinitely. */
  readonly #streams = new OpenStreams();
  /**
   * The lease keep-alive streams. They are separate from `#streams` because they may stay open while the member lags.
   */
  readonly #renewalStreams = new OpenStreams();

  constructor(server: EtcdServer, onRequested: OnRequested = () => {}, users: AccountUsers = {}) {
    this.#server = server;
    this.identities = new Identities(server);
    this.leaderGate = new LeaderGate(server);
    this.#servingGate = new ServingGate(server, this.leaderGate);
    const { load, limiter, auditor } = users;
    this.#gateDeps = { load, limiter, auditor, server, identities: this.identities, quota: new QuotaGate(server) };
    this.#onRequested = onRequested;
  }

  /** All methods, in the order in which they were registered. */
  get methods(): readonly MethodName[] {
    return Array.from(this.#methods.values(), ({ definition }) => nameOf(definition));
  }

  /** Looks up a method by its path, "/package.Service/Method". */
  find(path: string): ServedMethod | undefined {
    return this.#methods.get(path);
  }

  /**
   * Registers a method with one request, and one response (`call.respond`) or a stream of them (`call.write`,
   * `call.end`).
   */
  unary<Req, Res>(definition: MethodDefinition<Req, Res>, needs: Needs<Req>, handle: RequestHandler<Req, Res>): this {
    const { onLearner, withoutData } = needs;
    const isStream = definition.isServerStreaming;
    const method = { name: shortNameOf(definition), needs, isClientStreaming: false, serve: handle };
    const gates = new RequestGates(method, this.#gateDeps);
    const deps = this.#callDepsOf(definition);
    const hold: RequestHandler<Req, Res> = (request, call) =>
      this.#servingGate.hold(call, withoutData, () => onRequest(request, call));
    const onRequest: RequestHandler<Req, Res> = (request, received) => {
      if (!this.#isServed(needs, request, received.client)) return hold(request, received);
      const account = gates.openAccount(request, received);
      const call = account === undefined ? received : new AccountedCall(received, account, deps);
      if (isPlainLearner(this.#server) && !(onLearner?.(request) ?? false))
        failCallAs(this.#server.version, call, "NotSupportedForLearner");
      else if (!this.#admit(call, isStream)) return;
      else if (call.client.wantsLeader) this.leaderGate.admit(call, isStream, () => gates.admit(request, call));
      else gates.admit(request, call);
    };
    const kind = needs.holds;
    const onHeld: RequestHandler<Req, Res> = (request, call) => {
      if (this.#holds(call, kind!)) onRequest(request, call);
    };
    return this.#add(definition, { onRequest: kind === undefined ? onRequest : onHeld, onCall: undefined });
  }

  /** Registers a client-streaming method. `handle` receives only the requests that pass the admission checks. */
  stream<Req, Res>(definition: MethodDefinition<Req, Res>, needs: Needs<Req>, handle: StreamHandler<Req, Res>): this {
    const serve = (_request: Req, pending: PendingRequest): void => pending.pass();
    const method = { name: shortNameOf(definition), needs, isClientStreaming: true, serve };
    const gates = new RequestGates(method, this.#gateDeps);
    const deps = this.#callDepsOf(definition);
    const open: CallHandler<Req, Res> = (call) => {
      (needs.whileBehind === undefined ? this.#streams : this.#renewalStreams).add(call);
      handle(new GatedStream(call, gates, deps));
    };
    const admit = (call: Call<Req, Res>, start: () => void): void => {
      if (isPlainLearner(this.#server) && needs.onLearner === undefined)
        failCallAs(this.#server.version, call, "NotSupportedForLearner");
      else if (!this.#admit(call, true)) return;
      else if (call.client.wantsLeader) this.leaderGate.admit(call, true, start);
      else start();
    };
    const onCall: CallHandler<Req, Res> = (call) => {
      if (!this.#holds(call, needs.holds ?? "streams")) return;
      const passes = this.#isServed(needs, undefined, call.client);
      if (passes && !call.client.wantsLeader) return admit(call, () => open(call));
      // The call may have to wait for a leader or for the member to catch up. Pause its requests until the service has
      // set its handlers.
      call.pause();
      const start = (): void => {
        open(call);
        call.resume();
      };
      if (passes) admit(call, start);
      else this.#servingGate.hold(call, needs.withoutData, () => admit(call, start));
    };
    return this.#add(definition, { onRequest: undefined, onCall });
  }

  /** Called once per election timeout: fails the calls that require a leader when an election is overdue. */
  pollLeader(): void {
    this.leaderGate.poll();
    this.#servingGate.update();
    if (this.#server.history?.isSuperseded === true) this.#endStreams("NoLeader");
  }

  /**
   * Call this when `server.serving` changes. It serves or refuses the calls that waited for the member to catch up. A
   * member that is behind also ends its watch streams, so that their clients move to another member.
   */
  servingChanged(): void {
    this.#servingGate.update();
    if (this.#servingGate.forwardsRenewals) this.#streams.endAll("CatchingUp");
    else if (this.#server.serving?.state === "behind") this.#endStreams("CatchingUp");
  }

  /** Ends the clients' streams at shutdown, since they would not end by themselves. */
  stop(): void {
    this.leaderGate.stop();
    this.#servingGate.stop();
    this.#endStreams("Stopped");
    this.#gateDeps.limiter?.stop?.();
  }

  /** A hook for transports, called for each registered method with the method's index in `methods`. */
  protected added(_method: ServedMethod, _index: number): void {}

  #isServed<Req>({ withoutData, whileBehind }: Needs<Req>, request: Req | undefined, client: Client): boolean {
    const gate = this.#servingGate;
    return gate.passes(withoutData) || (gate.forwardsRenewals && whileBehind?.(request, client) === true);
  }

  /** Counts a call in the budget of its client. Returns false if that has failed the call. */
  #holds<Req, Res>(call: Call<Req, Res>, kind: HeldKind): boolean {
    const { clientMemory } = this.#server;
    const wasFinished = call.isFinished;
    if (clientMemory !== undefined) holdCall(call, kind, clientMemory, this.identities);
    return call.isFinished === wasFinished;
  }

  #endStreams(code: "NoLeader" | "CatchingUp" | "Stopped"): void {
    this.#streams.endAll(code);
    this.#renewalStreams.endAll(code);
  }

  #callDepsOf<Req, Res>({ encodeResponse }: MethodDefinition<Req, Res>): CallDeps<Res> {
    const { load, limiter, auditor } = this.#gateDeps;
    return { load, limiter, auditor, timers: this.#server.timers, encodeResponse };
  }

  /**
   * Fails the call and returns false if the client's API version is invalid. Otherwise counts the call for metrics,
   * even though it may still fail for lack of a leader.
   */
  #admit<Req, Res>(call: Call<Req, Res>, isStream: boolean): boolean {
    const { apiVersion } = call.client;
    if (apiVersion === undefined) {
      failCall(call, "InvalidClientAPIVersion");
      return false;
    }
    this.#onRequested(isStream, apiVersion);
    if (isStream) keepLoggedIn(this.#server, call);
    return true;
  }

  #add<Req, Res>(
    definition: MethodDefinition<Req, Res>,
    handlers: {
      readonly onRequest: RequestHandler<Req, Res> | undefined;
      readonly onCall: CallHandler<Req, Res> | undefined;
    },
  ): this {
    const { path } = definition;
    assert(!this.#methods.has(path), `${path} is registered already`);
    // Erasing the types is safe: the definition and the handlers match, and are only ever used together.
    const method = { definition, ...handlers } as unknown as ServedMethod;
    this.#methods.set(path, method);
    this.added(method, this.#methods.size - 1);
    return this;
  }
}

/** Whether this member takes part without a vote. */
export function isLearner({ machine, memberId }: EtcdServer): boolean {
  return machine.parts.cluster.isLearner(memberId);
}

function nameOf({ path, isClientStreaming, isServerStreaming }: MethodDefinition<unknown, unknown>): MethodName {
  const slash = path.lastIndexOf("/");
  const type = typeOf(isClientStreaming, isServerStreaming);
  return { service: path.slice(1, slash), name: path.slice(slash + 1), type };
}

/** "KV.Put" for "/etcdserverpb.KV/Put". */
function shortNameOf({ path }: { readonly path: string }): string {
  return path.slice(path.lastIndexOf(".") + 1).replace("/", ".");
}

function typeOf(isClientStreaming: boolean, isServerStreaming: boolean): MethodType {
  if (isClientStreaming) return isServerStreaming ? "bidi_stream" : "client_stream";
  return isServerStreaming ? "server_stream" : "unary";
}

export function isReplica({ machine, memberId }: Pick<EtcdServer, "machine" | "memberId">): boolean {
  return machine.parts.cluster.isReplica(memberId);
}

/** Whether the member has the restrictions of etcd's learners, which a read replica does not have. */
export function isPlainLearner(server: EtcdServer): boolean {
  return isLearner(server) && !isReplica(server);
}
