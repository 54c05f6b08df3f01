/**
 * Provides the lease for a waiter's key. If the caller has passed no lease, the server grants a lease that is never
 * renewed.
 */
import type { Caller } from "@quorate/host";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { InnerRequests } from "./inner-requests.ts";

const TTL_SECONDS = 60;
const ID_BITS = 63;

export type Session =
  { readonly kind: "ok"; readonly lease: bigint } | { readonly kind: "failed"; readonly code: ServiceErrorCode };

/** @param lease 0n to grant a new lease. A given lease is not validated here, because the later put checks it. */
export function openSession(
  { server, requests }: { readonly server: EtcdServer; readonly requests: InnerRequests },
  { caller, lease }: { readonly caller: Caller; readonly lease: bigint },
  done: (session: Session) => void,
): void {
  if (lease !== 0n) return done({ kind: "ok", lease });
  const value = { ID: BigInt.asUintN(ID_BITS, server.nextId()), TTL: TTL_SECONDS };
  requests.propose(caller, { kind: "leaseGrant", value }, (granted) => {
    done(granted.kind === "failed" ? granted : { kind: "ok", lease: granted.id });
  });
}
