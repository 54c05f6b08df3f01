/** Makes and records the service calls of one client. Each call goes to a random member and is never retried. */
import type { Prng } from "@quorate/base";
import type { MethodDescriptor } from "@quorate/grpc";
import {
  describeServiceCall,
  type RequestOf,
  type ResponseOf,
  SERVICE_METHODS,
  type ServiceCall,
  type ServiceCallOf,
  type ServiceKind,
} from "../../history/service-call.ts";
import type { ClientWorld, Connection } from "../client-world.ts";
import type { EtcdClient } from "../etcd-client.ts";
import { type Script, sleep, until } from "../script.ts";

/** How often a client that waits for a response asks itself whether it still wants it. */
const POLL_MS = 250;

export type Patience = {
  readonly timeoutMs: number;
  /** Once this is false the script continues, and leaves the call open. */
  readonly isWanted?: (member: bigint) => boolean;
};

export class ServiceClient {
  readonly #world: ClientWorld;
  readonly #client: EtcdClient;
  readonly #random: Prng;
  readonly #connections = new Map<bigint, Connection>();

  /** Calls carry the number and the login of `client`. */
  constructor(world: ClientWorld, client: EtcdClient) {
    this.#world = world;
    this.#client = client;
    this.#random = world.random(client.home).fork("services");
  }

  *unary<K extends ServiceKind>(kind: K, request: RequestOf<K>, patience: Patience): Script<ServiceCallOf<K>> {
    const { timeoutMs, isWanted = () => true } = patience;
    const connection = yield* this.#connect();
    let wake = (): void => {};
    const { proposals } = connection.unary(
      methodOf(kind),
      request,
      timeoutMs,
      (end) => {
        if (end.kind === "ok") this.#responded(call, end.response);
        else this.#failed(call, end.message);
        wake();
      },
      this.#client.login?.token,
    );
    const call = this.#record({ kind, request, member: connection.member, proposals });
    while (call.responses.length === 0 && call.failure === undefined && isWanted(call.member)) {
      yield* until(POLL_MS, (wakeUp) => {
        wake = wakeUp;
        return () => {};
      });
    }
    return call;
  }

  /** Sends one request on a stream, and cancels the stream after `ms` or after `responses` responses. */
  *stream<K extends ServiceKind>(
    kind: K,
    request: RequestOf<K>,
    { ms, responses }: { readonly ms: number; readonly responses: number },
  ): Script {
    const connection = yield* this.#connect();
    const call = this.#record({ kind, request, member: connection.member, proposals: [] });
    yield* until(ms, (wake) => {
      const onMessage = (response: ResponseOf<K>): void => {
        if (call.responses.length < responses) this.#responded(call, response);
        if (call.responses.length === responses) wake();
      };
      const onEnd = (_code: number, message: string): void => {
        this.#failed(call, message);
        wake();
      };
      const stream = connection.stream(methodOf(kind), { onMessage, onEnd }, call.login?.token);
      stream.send(request);
      return () => stream.cancel();
    });
  }

  *#connect(): Script<Connection> {
    while (this.#world.members().length === 0) yield* sleep(POLL_MS);
    const member = this.#random.pick(this.#world.members());
    const connection = this.#connections.get(member) ?? this.#world.connect(member);
    this.#connections.set(member, connection);
    return connection;
  }

  #record<K extends ServiceKind>(
    sent: Pick<ServiceCallOf<K>, "kind" | "request" | "member" | "proposals">,
  ): ServiceCallOf<K> {
    const { history } = this.#world;
    const { home: client, login } = this.#client;
    const call = { ...sent, client, login, called: history.now(), responses: [], failure: undefined };
    history.serviceCall(call as ServiceCall);
    this.#trace("call", () => `${describeServiceCall(call as ServiceCall)} to ${sent.member.toString(16)}`);
    return call;
  }

  #responded<K extends ServiceKind>(call: ServiceCallOf<K>, response: ResponseOf<K>): void {
    call.responses.push({ at: this.#world.history.now(), response });
    this.#trace("return", () => `${call.kind}: ok`);
  }

  #failed<K extends ServiceKind>(call: ServiceCallOf<K>, message: string): void {
    call.failure = { at: this.#world.history.now(), message };
    this.#trace("return", () => `${call.kind}: ${message}`);
  }

  #trace(kind: "call" | "return", text: () => string): void {
    const { trace, nowMs: ms } = this.#world;
    if (trace.active) trace.emit({ ms, lane: `c${this.#client.home}`, kind, text: text() });
  }
}

function methodOf<K extends ServiceKind>(kind: K): MethodDescriptor<RequestOf<K>, ResponseOf<K>> {
  return SERVICE_METHODS[kind] as unknown as MethodDescriptor<RequestOf<K>, ResponseOf<K>>;
}
