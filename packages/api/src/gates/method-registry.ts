/**
 * The methods that are served, each behind the same gates: what a learner serves, the client's word on its version, clients that want a
 * leader or nothing, who calls and whether they may, memory, the quota. Services register here, and fronts hand calls to what they find here, so no call comes past the gates.
 */
import { assert } from "@quorate/base";
import type { Method } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { failCall, failCallAs } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { Needs } from "../methods.ts";
import { Identities, keepLoggedIn } from "./identities.ts";
import { LeaderGate } from "./leader-gate.ts";
import { OpenStreams } from "./open-streams.ts";
import { QuotaGate } from "./quota-gate.ts";

/** The kinds as the labels of metrics have them. */
export type MethodType = "unary" | "server_stream" | "client_stream" | "bidi_stream";

/** A method as metrics name it: "etcdserverpb.KV" and "Put". */
export type MethodName = { readonly service: string; readonly name: string; readonly type: MethodType };

/** What a server has to know of a method of the wire. */
export type MethodDefinition<Req, Res> = Pick<
  Method<Req, Res>,
  "path" | "isClientStreaming" | "isServerStreaming" | "decodeRequest" | "encodeResponse"
>;

/**
 * Takes the request of a client that sends one. It answers by the call, now or later, and throws only where the member must stop. Bytes in
 * the request may be views of what came in: copy what is kept.
 */
export type RequestHandler<Req, Res> = (request: Req, call: Call<Req, Res>) => void;
/** Takes a call whose client streams: it sets `onMessage`, `onEnd` and `onCancel` before it returns. */
export type CallHandler<Req, Res> = (call: Call<Req, Res>) => void;

/** A method with the gates in front of it; exactly one of the handlers is there. */
export type ServedMethod = {
  readonly definition: MethodDefinition<unknown, unknown>;
  readonly onRequest: RequestHandler<unknown, unknown> | undefined;
  readonly onCall: CallHandler<unknown, unknown> | undefined;
};

/** Told of each call that this member may serve, for counting. @param clientVersion as the client claims: it may say anything. */
export type OnRequested = (isStream: boolean, clientVersion: string) => void;

export class MethodRegistry {
  /** For services whose clients stream: who calls is asked for each request. */
  readonly identities: Identities;
  readonly leaderGate: LeaderGate;
  readonly #server: EtcdServer;
  readonly #quota: QuotaGate;
  readonly #onRequested: OnRequested;
  readonly #methods = new Map<string, ServedMethod>();
  /** Those whose clients may stream for as long as they like. */
  readonly #streams = new OpenStreams();

  constructor(server: EtcdServer, onRequested: OnRequested = () => {}) {
    this.#server = server;
    this.identities = new Identities(server);
    this.leaderGate = new LeaderGate(server);
    this.#quota = new QuotaGate(server);
    this.#onRequested = onRequested;
  }

  /** All methods, in the order in which they were registered. */
  get methods(): readonly MethodName[] {
    return Array.from(this.#methods.values(), ({ definition }) => nameOf(definition));
  }

  /** What serves "/package.Service/Method". */
  find(path: string): ServedMethod | undefined {
    return this.#methods.get(path);
  }

  /** A method with one request: with one answer (`call.respond`), or with a stream of them (`call.write`, `call.end`). */
  unary<Req, Res>(definition: MethodDefinition<Req, Res>, needs: Needs<Req>, handle: RequestHandler<Req, Res>): this {
    const { onLearner, growth, needsMemory, permission } = needs;
    const isStream = definition.isServerStreaming;
    const serve: RequestHandler<Req, Res> = (request, call) => {
      if (this.#server.isMemoryLow && needsMemory?.(request)) failCall(call, "NoMemory");
      else if (growth === undefined || this.#quota.fits(growth(request))) handle(request, call);
      else this.#quota.raise(() => failCall(call, "NoSpace"));
    };
    const authorize: RequestHandler<Req, Res> = (request, call) => {
      if (permission === "anybody" || !this.identities.areAsked) serve(request, call);
      else this.identities.admit(call, permission, () => serve(request, call));
    };
    const onRequest: RequestHandler<Req, Res> = (request, call) => {
      if (isLearner(this.#server) && !(onLearner?.(request) ?? false))
        failCallAs(this.#server.version, call, "NotSupportedForLearner");
      else if (!this.#admit(call, isStream)) return;
      else if (call.client.wantsLeader) this.leaderGate.admit(call, isStream, () => authorize(request, call));
      else authorize(request, call);
    };
    return this.#add(definition, { onRequest, onCall: undefined });
  }

  /** A method whose clients stream. What they need is a matter of each request, which its service judges (`identities`). */
  stream<Req, Res>(definition: MethodDefinition<Req, Res>, _needs: Needs<Req>, handle: CallHandler<Req, Res>): this {
    const open: CallHandler<Req, Res> = (call) => {
      this.#streams.add(call);
      handle(call);
    };
    const openWithLeader: CallHandler<Req, Res> = (call) => {
      // Its requests wait until the service is there to take them.
      call.pause();
      this.leaderGate.admit(call, true, () => {
        open(call);
        call.resume();
      });
    };
    const onCall: CallHandler<Req, Res> = (call) => {
      if (isLearner(this.#server)) failCallAs(this.#server.version, call, "NotSupportedForLearner");
      else if (!this.#admit(call, true)) return;
      else if (call.client.wantsLeader) openWithLeader(call);
      else open(call);
    };
    return this.#add(definition, { onRequest: undefined, onCall });
  }

  /** The host calls it once each election timeout: fails the calls that require a leader when an election is overdue. */
  pollLeader(): void {
    this.leaderGate.poll();
  }

  /** Ends the streams of clients, which would not end by themselves: this member stops. */
  stop(): void {
    this.leaderGate.stop();
    this.#streams.endAll("Stopped");
  }

  /** A method is there from now on, for fronts that want to know. @param index in `methods`. */
  protected added(_method: ServedMethod, _index: number): void {}

  /** Lets a call through, or ends it. A call counts even where it then wants a leader and there is none. */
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
    // Definition and handlers agree about their types; from here on they are only used together.
    const method = { definition, ...handlers } as unknown as ServedMethod;
    this.#methods.set(path, method);
    this.added(method, this.#methods.size - 1);
    return this;
  }
}

/** Whether this member takes part without a vote. */
export function isLearner({ machine, memberId }: EtcdServer): boolean {
  return machine.parts.cluster.members.get(memberId)?.isLearner ?? false;
}

function nameOf({ path, isClientStreaming, isServerStreaming }: MethodDefinition<unknown, unknown>): MethodName {
  const slash = path.lastIndexOf("/");
  const type = typeOf(isClientStreaming, isServerStreaming);
  return { service: path.slice(1, slash), name: path.slice(slash + 1), type };
}

function typeOf(isClientStreaming: boolean, isServerStreaming: boolean): MethodType {
  if (isClientStreaming) return isServerStreaming ? "bidi_stream" : "client_stream";
  return isServerStreaming ? "server_stream" : "unary";
}
