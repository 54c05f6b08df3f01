/**
 * Calls of the Auth, Lock and Election services, and watches that users try to create, as their clients saw them. They
 * are recorded beside the operations on keys, because one call may become several log entries, or have many responses.
 */
import { latin1FromBytes } from "@quorate/base";
import { AuthService, ElectionService, type InternalRaftRequestBody, LockService, WatchService } from "@quorate/proto";
import type { Moment } from "./moment.ts";

type Methods = typeof AuthService & typeof LockService & typeof ElectionService & typeof WatchService;

export const SERVICE_METHODS: Methods = { ...AuthService, ...LockService, ...ElectionService, ...WatchService };

export type ServiceKind = keyof Methods;
export type RequestOf<K extends ServiceKind> = ReturnType<Methods[K]["decodeRequest"]>;
export type ResponseOf<K extends ServiceKind> = ReturnType<Methods[K]["decodeResponse"]>;

/** A token, and the request ids of the Authenticate call that returned it. */
export type Login = { readonly user: string; readonly token: string; readonly proposals: readonly bigint[] };

export type ServiceCallOf<K extends ServiceKind> = {
  readonly kind: K;
  readonly request: RequestOf<K>;
  readonly client: number;
  readonly member: bigint;
  /** Undefined for a client with root's certificate. */
  readonly login: Login | undefined;
  readonly called: Moment;
  /** Request ids of the entries that the member proposed for it. */
  readonly proposals: readonly bigint[];
  readonly responses: { readonly at: Moment; readonly response: ResponseOf<K> }[];
  /** Undefined unless it ended with an error. */
  failure: { readonly at: Moment; readonly message: string } | undefined;
};

export type ServiceCall = { [K in ServiceKind]: ServiceCallOf<K> }[ServiceKind];

/** The names of all locks and elections begin with this. Other clients read and delete such keys, but never put one. */
export const QUEUE_PREFIX = "concurrency/";

/** The key of a queue that a transaction compares. Only the Lock and Election services make such transactions. */
export function queueKeyOf(body: InternalRaftRequestBody | undefined): string | undefined {
  const compare = body?.kind === "txn" ? body.value.compare[0] : undefined;
  const key = compare && latin1FromBytes(compare.key);
  return key?.startsWith(QUEUE_PREFIX) ? key : undefined;
}

/** The method with its request, on one line. */
export function describeServiceCall({ kind, request, login }: ServiceCall): string {
  const text = JSON.stringify(request, (_, value: unknown) => {
    if (value instanceof Uint8Array) return latin1FromBytes(value);
    return typeof value === "bigint" ? value.toString(16) : value;
  });
  return `${kind} ${text}${login === undefined ? "" : ` as ${login.user}`}`;
}
