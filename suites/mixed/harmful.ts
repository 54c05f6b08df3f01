/**
 * Requests that clients of a real cluster must not send: they crash etcd, make even a cluster of only etcd diverge, or
 * have no single right response.
 */
import { KVService, type RangeRequest, type RequestOp, SortOrder, SortTarget, type TxnRequest } from "@quorate/proto";

/** Why a request is harmful; undefined if it is not. */
export function harmIn(path: string, request: unknown): string | undefined {
  if (path === KVService.range.path) return harmInRange(request as RangeRequest);
  return path === KVService.txn.path ? harmInTxn(request as TxnRequest) : undefined;
}

function harmInRange({ sortOrder, sortTarget, keysOnly }: RangeRequest): string | undefined {
  // From 3.7 on they come without their leases.
  if (keysOnly) return "a read of keys alone";
  if (!Object.values(SortOrder).includes(sortOrder)) return "an unknown sort order";
  // etcd returns keys with equal sort values in any order.
  return sortTarget === SortTarget.KEY ? undefined : "a sort by something else than the key";
}

function harmInTxn(txn: TxnRequest): string | undefined {
  const requests = [...opsOf(txn)].flatMap(({ request }) => request ?? []);
  for (const { kind, value } of requests) {
    const harm = kind === "requestRange" ? harmInRange(value) : undefined;
    if (harm !== undefined) return harm;
  }
  if (requests.every(({ kind }) => kind === "requestRange" || kind === "requestTxn")) return undefined;
  // Members that did not propose it skip its reads, and so do not refuse it.
  if (requests.some(({ kind, value }) => kind === "requestRange" && value.revision !== 0))
    return "a write together with a read of the past";
  // If both are missing, etcd 3.7 reports the lease and older versions the key.
  if (requests.some(({ kind, value }) => kind === "requestPut" && value.ignoreValue && value.lease !== 0n))
    return "a put that needs both its key and a lease";
  const isOpen = (end: Uint8Array | undefined): boolean => end?.length === 1 && end[0] === 0;
  const hasOpenDelete = requests.some(({ kind, value }) => kind === "requestDeleteRange" && isOpen(value.rangeEnd));
  if (hasOpenDelete && requests.some(({ kind }) => kind === "requestPut")) return "a put with an open delete";
  return undefined;
}

/** All operations of both branches, including nested ones. */
export function* opsOf({ success, failure }: TxnRequest): Generator<RequestOp> {
  for (const op of [...success, ...failure]) {
    yield op;
    if (op.request?.kind === "requestTxn") yield* opsOf(op.request.value);
  }
}
