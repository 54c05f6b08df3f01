/**
 * The methods that the proxy serves under --namespace. A method without a row is refused, so a new method is refused
 * until somebody has checked that it cannot reveal or change the keys of others.
 */
import {
  AlarmAction,
  AuthService,
  ClusterService,
  ElectionService,
  HealthService,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  type Method,
  type TxnRequest,
  WatchService,
} from "@quorate/proto";
import { isLongRequest } from "./long-request.ts";

/** What a request needs. A lease has no prefix, so only its keys can tell whether the request may use it. */
export type Access =
  | { readonly kind: "allowed" | "refused" | "tooLong" }
  | { readonly kind: "usesLeases"; readonly ids: readonly bigint[] }
  | { readonly kind: "revokesLease"; readonly id: bigint };

type Row = readonly [path: string, accessOf: (request: Uint8Array) => Access];

const ALLOWED: Access = { kind: "allowed" };
const REFUSED: Access = { kind: "refused" };

/** The keys of these methods get the prefix, in `translationsInto` of the client. */
const WITH_KEYS: readonly Row[] = [
  allowed(KVService.range),
  allowed(KVService.rangeStream),
  allowed(KVService.deleteRange),
  checked(KVService.put, ({ lease }) => usesLeases([lease])),
  checked(KVService.txn, (txn) => usesLeases(leasesIn(txn))),
  allowed(WatchService.watch),
  allowed(LeaseService.leaseTimeToLive),
  checked(LockService.lock, ({ lease }) => usesLeases([lease])),
  allowed(LockService.unlock),
  checked(ElectionService.campaign, ({ lease }) => usesLeases([lease])),
  checked(ElectionService.proclaim, ({ leader }) => usesLeases([leader?.lease ?? 0n])),
  allowed(ElectionService.leader),
  allowed(ElectionService.observe),
  allowed(ElectionService.resign),
];

const WITHOUT_KEYS: readonly Row[] = [
  allowed(LeaseService.leaseGrant),
  // The list has only IDs. The dashboard finds a namespace's locks and leases through it.
  allowed(LeaseService.leaseLeases),
  checked(LeaseService.leaseKeepAlive, ({ ID }) => usesLeases([ID])),
  checked(LeaseService.leaseRevoke, ({ ID }) => ({ kind: "revokesLease", id: ID })),
  // Kubernetes needs these three. A compaction also discards the old revisions of other namespaces.
  allowed(KVService.compact),
  allowed(MaintenanceService.status),
  allowed(ClusterService.memberList),
  // etcdctl's health check lists the alarms. Raising an alarm would stop everybody's writes.
  checked(MaintenanceService.alarm, ({ action }) => (action === AlarmAction.GET ? ALLOWED : REFUSED)),
  allowed(AuthService.authenticate),
  allowed(AuthService.authStatus),
  allowed(HealthService.check),
  allowed(HealthService.list),
  allowed(HealthService.watch),
];

const RULES = new Map([...WITH_KEYS, ...WITHOUT_KEYS]);

/** @throws if the decision depends on the request, and the request is malformed. */
export function accessOf(path: string, request: Uint8Array): Access {
  if (isLongRequest(path, request)) return { kind: "tooLong" };
  return RULES.get(path)?.(request) ?? REFUSED;
}

function allowed({ path }: { readonly path: string }): Row {
  return [path, () => ALLOWED];
}

function checked<Req, Res>({ path, decodeRequest }: Method<Req, Res>, decide: (request: Req) => Access): Row {
  return [path, (request) => decide(decodeRequest(request))];
}

/** The ID 0 means that the request has no lease. */
function usesLeases(leases: readonly bigint[]): Access {
  const ids = leases.filter((id) => id !== 0n);
  return ids.length === 0 ? ALLOWED : { kind: "usesLeases", ids: [...new Set(ids)] };
}

function leasesIn({ success, failure }: TxnRequest): bigint[] {
  return [...success, ...failure].flatMap(({ request }) => {
    if (request?.kind === "requestTxn") return leasesIn(request.value);
    return request?.kind === "requestPut" ? [request.value.lease] : [];
  });
}
