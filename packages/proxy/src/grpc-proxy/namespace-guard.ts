/**
 * Keeps the clients of --namespace away from the keys of others. It refuses what namespace-rules.ts does not allow, and
 * checks leases.
 *
 * A revocation deletes a lease's keys, and a renewal keeps them. A key that is attached to the lease of others would
 * keep them from revoking it. But lease IDs are shared by all namespaces, clients may choose them, and etcd records no
 * owner. So the proxy asks a member for the lease's keys before it forwards such a call. The two calls are not atomic,
 * and a lease without keys passes. Only auth on the members closes that gap.
 */
import { messageOf } from "@quorate/base";
import {
  attempt,
  type Caller,
  ClientError,
  type Operation,
  operationOf,
  type Task,
  type Translation,
  translationsInto,
} from "@quorate/client";
import { type Status, StatusCode } from "@quorate/grpc";
import { type LeaseGrantResponse, LeaseService } from "@quorate/proto";
import { isAuthError } from "./caller.ts";
import { type Access, accessOf } from "./namespace-rules.ts";

type Asker = Pick<Caller, "call">;

const TOO_MANY_OPS = { code: StatusCode.InvalidArgument, message: "etcdserver: too many operations in txn request" };
const MAX_KNOWN_LEASES = 100_000;
/** A renewal may wait for the check, so another member is asked soon if the first does not respond. */
const OPTIONS = { attemptMs: 1_000 };

export class NamespaceGuard {
  /** The translation of each method's messages, indexed by the method's path. */
  readonly translations: ReadonlyMap<string, Translation>;
  readonly #prefix: Uint8Array;
  /**
   * The leases that were granted through this proxy, or had a key in the namespace, oldest first. Using them needs no
   * check, so that a put or a renewal usually remains one call.
   */
  readonly #known = new Set<bigint>();

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
    const grant: Translation = {
      request: (request) => request,
      response: (response) => {
        this.#remember((response as LeaseGrantResponse).ID);
        return response;
      },
    };
    this.translations = new Map([...translationsInto(prefix), [LeaseService.leaseGrant.path, grant]]);
  }

  /**
   * Succeeds if the request may be forwarded. Otherwise `statusOf` of the error is the status for the client.
   * @param caller has the client's credentials.
   */
  admit(path: string, request: Uint8Array, caller: Asker): Operation<void> {
    return operationOf(this.#admit(path, request, caller));
  }

  *#admit(path: string, request: Uint8Array, caller: Asker): Task<void> {
    const access = readAccess(path, request);
    if (access.kind === "refused") throw refusal(`${path.slice(path.lastIndexOf("/") + 1)} concerns the whole cluster`);
    if (access.kind === "tooLong") throw failure(TOO_MANY_OPS);
    if (access.kind === "revokesLease") yield* this.#checkRevocation(access.id, caller);
    if (access.kind === "usesLeases") for (const id of access.ids) yield* this.#checkUse(id, caller);
  }

  *#checkRevocation(id: bigint, caller: Asker): Task<void> {
    if (!(yield* keysOf(id, caller)).every(this.#holds)) throw refusal("the lease has keys outside the namespace");
    // The ID is free again, so others may choose it.
    this.#known.delete(id);
  }

  /** One key in the namespace is enough, so that others cannot make a lease expire by attaching a key to it. */
  *#checkUse(id: bigint, caller: Asker): Task<void> {
    if (this.#known.has(id)) return;
    const keys = yield* keysOf(id, caller);
    if (keys.some(this.#holds)) this.#remember(id);
    else if (keys.length > 0) throw refusal("the lease's keys are outside the namespace");
  }

  #remember(id: bigint): void {
    if (this.#known.add(id).size > MAX_KNOWN_LEASES) this.#known.delete(this.#known.values().next().value!);
  }

  readonly #holds = (key: Uint8Array): boolean => this.#prefix.every((byte, i) => key[i] === byte);
}

/**
 * Returns no keys if the caller may not read them, as a user who may only write. Auth is then enabled, so the member
 * itself checks the caller's permission for the lease's keys.
 */
function* keysOf(id: bigint, caller: Asker): Task<readonly Uint8Array[]> {
  const result = yield* attempt(caller.call(LeaseService.leaseTimeToLive, { ID: id, keys: true }, OPTIONS));
  if (result.error === undefined) return result.value.keys;
  if (isAuthError(result.error)) return [];
  throw result.error;
}

function readAccess(path: string, request: Uint8Array): Access {
  try {
    return accessOf(path, request);
  } catch (error) {
    throw failure({ code: StatusCode.Internal, message: `grpc: error unmarshalling request: ${messageOf(error)}` });
  }
}

function refusal(reason: string): ClientError {
  const message = `quorate: refused by a proxy with --namespace, because ${reason}; call a member directly, or a proxy without --namespace`;
  return failure({ code: StatusCode.FailedPrecondition, message });
}

function failure(cause: Status): ClientError {
  return new ClientError("FailedPrecondition", cause.message, { cause });
}
