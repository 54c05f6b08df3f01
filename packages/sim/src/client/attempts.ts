/**
 * Records each attempt that one client sends to a member, so that the checkers validate the members, and also the
 * client's `classify`: a failure that it calls definite is recorded as refused, and must have had no effect.
 */
import { idToHex } from "@quorate/base";
import { classify, type Status, type UnaryEnd } from "@quorate/client";
import { KVService, LeaseService } from "@quorate/proto";
import { describeAnswer, describeCall } from "../history/describe-call.ts";
import type { Answer, Call, Operation } from "../history/history.ts";
import {
  describeServiceCall,
  type Login,
  SERVICE_METHODS,
  type ServiceCall,
  type ServiceCallOf,
  type ServiceKind,
} from "../history/service-call.ts";
import type { ClientWorld } from "./client-world.ts";

/** Operations of all clients. */
export type Counts = { called: number; answered: number; unknown: number };

export type Attempt = {
  readonly member: bigint;
  readonly path: string;
  readonly request: object;
  readonly token: string | undefined;
  readonly proposals: readonly bigint[];
};

/** Receives the end of a unary attempt, or the responses and the error of a stream. */
export type Outcomes = (end: UnaryEnd<unknown>) => void;

export const CALL_METHODS: Readonly<Record<Call["kind"], { readonly path: string }>> = {
  range: KVService.range,
  put: KVService.put,
  deleteRange: KVService.deleteRange,
  txn: KVService.txn,
  compact: KVService.compact,
  leaseGrant: LeaseService.leaseGrant,
  leaseRevoke: LeaseService.leaseRevoke,
  leaseKeepAlive: LeaseService.leaseKeepAlive,
  leaseTimeToLive: LeaseService.leaseTimeToLive,
};

const CALL_KINDS = kindsByPath(CALL_METHODS);
const SERVICE_KINDS = kindsByPath(SERVICE_METHODS);

export class AttemptLog {
  readonly #world: ClientWorld;
  readonly #client: number;
  readonly #counts: Counts;
  /** By token. */
  readonly #logins = new Map<string | undefined, Login>();
  readonly #attemptsOf = new WeakMap<object, number[]>();

  constructor(world: ClientWorld, client: number, counts: Counts) {
    this.#world = world;
    this.#client = client;
    this.#counts = counts;
  }

  /** Returns a list that collects the indexes of the operations that send this request object from now on. */
  track(request: object): readonly number[] {
    const attempts: number[] = [];
    this.#attemptsOf.set(request, attempts);
    return attempts;
  }

  /** Returns undefined for what no checker reads: probes, and watches without a user. */
  begin(attempt: Attempt): Outcomes | undefined {
    const { path, request, token } = attempt;
    const kind = CALL_KINDS.get(path);
    if (kind !== undefined) return this.#operation({ kind, request } as Call, attempt);
    const service = SERVICE_KINDS.get(path);
    if (service === undefined || (service === "watch" && token === undefined)) return undefined;
    return this.#serviceCall(service, attempt);
  }

  #operation(call: Call, { member, request, token, proposals }: Attempt): Outcomes {
    const { history } = this.#world;
    const sent = { client: this.#client, member, call, login: this.#logins.get(token), proposals };
    const operation: Operation = { ...sent, called: history.now(), returned: undefined, answer: undefined };
    const id = history.operation(operation);
    this.#attemptsOf.get(request)?.push(id);
    this.#counts.called++;
    this.#trace("call", () => `${describeCall(call)} to ${idToHex(member)}`, { id, what: call.kind });
    return (end) => {
      const answer = answerOf(call, end);
      operation.returned = history.now();
      operation.answer = answer;
      this.#counts[answer.kind === "unknown" ? "unknown" : "answered"]++;
      this.#trace("return", () => `${call.kind}: ${describeAnswer(answer)}`, { id, what: answer.kind });
    };
  }

  #serviceCall(kind: ServiceKind, { member, request, token, proposals }: Attempt): Outcomes {
    const { history } = this.#world;
    const sent = { kind, request, client: this.#client, member, login: this.#logins.get(token), proposals };
    const record: object = { ...sent, called: history.now(), responses: [], failure: undefined };
    const call = record as ServiceCall;
    history.serviceCall(call);
    this.#trace("call", () => `${describeServiceCall(call)} to ${idToHex(member)}`);
    return (end) => {
      const at = history.now();
      if (end.kind === "failed") call.failure = { at, message: end.status.message };
      else (call.responses as unknown[]).push({ at, response: end.response });
      if (call.kind === "authenticate") this.#loggedIn(call);
      this.#trace("return", () => `${kind}: ${call.failure?.message ?? "ok"}`);
    };
  }

  #loggedIn({ request, responses, proposals }: ServiceCallOf<"authenticate">): void {
    const token = responses[0]?.response.token;
    if (token !== undefined) this.#logins.set(token, { user: request.name, token, proposals });
  }

  #trace(
    kind: "call" | "return",
    text: () => string,
    operation?: { readonly id: number; readonly what: string },
  ): void {
    const { trace, nowMs: ms } = this.#world;
    if (trace.active) trace.emit({ ms, lane: `c${this.#client}`, kind, text: text(), ...operation });
  }
}

function answerOf({ kind }: Call, end: UnaryEnd<unknown>): Answer {
  if (end.kind === "ok") return { kind, response: end.response } as Answer;
  const { code, message } = end.status;
  return end.isUnsent || isDefinite(kind, end.status)
    ? { kind: "refused", code, message }
    : { kind: "unknown", message };
}

/** A keep-alive stream may fail after the renewal. The client does not rely on the opposite. */
function isDefinite(kind: Call["kind"], status: Status): boolean {
  return kind !== "leaseKeepAlive" && !classify(CALL_METHODS[kind].path, status).mayHaveApplied;
}

function kindsByPath<K extends string>(methods: Readonly<Record<K, { readonly path: string }>>): Map<string, K> {
  return new Map((Object.keys(methods) as K[]).map((kind) => [methods[kind].path, kind]));
}
