/**
 * Errors caused by the cluster's state rather than by the request: a closed set of codes, each with the message that
 * etcd's clients match byte for byte. The server maps them to gRPC statuses.
 */
import { hasCode } from "@quorate/base";
import type { MachineErrorCode } from "@quorate/machine";

/** etcd's messages by code. */
export const MEMBER_ERROR_TEXTS = {
  NoLeader: "etcdserver: no leader",
  NotLeader: "etcdserver: not leader",
  LeaderChanged: "etcdserver: leader changed",
  Stopped: "etcdserver: server stopped",
  Timeout: "etcdserver: request timed out",
  TimeoutDueToLeaderFail: "etcdserver: request timed out, possibly due to previous leader failure",
  TimeoutDueToConnectionLost: "etcdserver: request timed out, possibly due to connection lost",
  TimeoutWaitAppliedIndex: "etcdserver: request timed out, waiting for the applied index took too long",
  TimeoutLeaderTransfer: "etcdserver: request timed out, leader transfer took too long",
  TooManyRequests: "etcdserver: too many requests",
  RequestTooLarge: "etcdserver: request is too large",
  ProposalDropped: "raft proposal dropped",
  BadLeaderTransferee: "etcdserver: bad leader transferee",
  Unhealthy: "etcdserver: unhealthy cluster",
} as const;

export type MemberErrorCode = keyof typeof MEMBER_ERROR_TEXTS;

/** Everything that a request may fail with. */
export type FailureCode = MachineErrorCode | MemberErrorCode;

/** Whether an unexpected error, or its cause, says that stored data fails its checks. */
export function isDamage(error: unknown): boolean {
  return hasCode(error, "Corrupt") || (error instanceof Error && isDamage(error.cause));
}
