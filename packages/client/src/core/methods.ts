/** What the client must know of a request to route it and to retry it. A method that is not listed is a write. */
import {
  AlarmAction,
  type AlarmRequest,
  type DeleteRangeResponse,
  type MemberListRequest,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";

export type RequestKind =
  /** Changes something, so it must not be sent twice. */
  | "write"
  /** Safe to repeat. It needs a member with a leader. */
  | "read"
  /** Safe to repeat, and answered by the member alone. */
  | "local";

const READS =
  /\/(LeaseKeepAlive|LeaseTimeToLive|LeaseLeases|Authenticate|AuthStatus|UserGet|UserList|RoleGet|RoleList|Leader)$/;
const LOCAL = /\/(Status|Hash|HashKV|Defragment|Snapshot|Report|ReportByPassword)$/;
const ROUTINE = /\/(Range|Put|DeleteRange|Txn|LeaseGrant|LeaseKeepAlive)$/;

/** Whether a healthy member responds at once, unless there are many keys. A Lock or a Defragment may take any time. */
export function isRoutine(path: string): boolean {
  return ROUTINE.test(path);
}

/** How many keys the ranges and deletions of a routine call have covered. */
export function keysIn(response: unknown): number {
  const { count, deleted, responses = [] } = response as Partial<RangeResponse & DeleteRangeResponse & TxnResponse>;
  return count ?? deleted ?? responses.reduce((sum, op) => sum + keysIn(op.response?.value ?? {}), 0);
}

export function kindOf(path: string, request: unknown): RequestKind {
  switch (path) {
    case "/etcdserverpb.KV/Put":
      return "write";
    case "/etcdserverpb.KV/Range":
      return (request as RangeRequest).serializable ? "local" : "read";
    case "/etcdserverpb.KV/Txn":
      if (isSerializable(request as TxnRequest)) return "local";
      return isReadOnly(request as TxnRequest) ? "read" : "write";
    case "/etcdserverpb.Cluster/MemberList":
      return (request as MemberListRequest).linearizable ? "read" : "local";
    case "/etcdserverpb.Maintenance/Alarm":
      return (request as AlarmRequest).action === AlarmAction.GET ? "read" : "write";
    default:
      if (READS.test(path)) return "read";
      return LOCAL.test(path) ? "local" : "write";
  }
}

/** One without any operation only compares, which callers expect to be current. */
function isSerializable({ success, failure }: TxnRequest): boolean {
  const hasOps = success.length + failure.length > 0;
  return hasOps && success.every(isSerializableRange) && failure.every(isSerializableRange);
}

function isSerializableRange({ request }: RequestOp): boolean {
  return request?.kind === "requestRange" && request.value.serializable;
}

function isReadOnly({ success, failure }: TxnRequest): boolean {
  return success.every(isRead) && failure.every(isRead);
}

function isRead({ request }: RequestOp): boolean {
  return request?.kind === "requestRange" || (request?.kind === "requestTxn" && isReadOnly(request.value));
}
