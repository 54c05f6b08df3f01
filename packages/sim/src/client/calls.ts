/** From a Call of the history to a method of a service, and back from its response to an Answer. */
import type { MethodDescriptor, StatusCode } from "@quorate/grpc";
import { KVService, LeaseService } from "@quorate/proto";
import type { Answer, Call } from "../history/history.ts";
import type { CallEnd, Connection, UnaryCall } from "./client-world.ts";

/** How one request ended. */
export type SentEnd =
  | { readonly kind: "ok"; readonly answer: Answer }
  | { readonly kind: "failed"; readonly code: StatusCode; readonly message: string };

/** What goes out as one request with one response: everything but keep-alives, which have a stream. */
export type OneShot = Exclude<Call, { readonly kind: "leaseKeepAlive" }>;

const METHODS = {
  range: KVService.range,
  put: KVService.put,
  deleteRange: KVService.deleteRange,
  txn: KVService.txn,
  compact: KVService.compact,
  leaseGrant: LeaseService.leaseGrant,
  leaseRevoke: LeaseService.leaseRevoke,
  leaseTimeToLive: LeaseService.leaseTimeToLive,
} satisfies Record<OneShot["kind"], unknown>;

/** Sends a request; as `Connection.unary`, `done` comes once and later. */
export function sendCall(
  connection: Connection,
  { kind, request }: OneShot,
  timeoutMs: number,
  done: (end: SentEnd) => void,
  token?: string,
): UnaryCall {
  const method = METHODS[kind] as MethodDescriptor<unknown, unknown>;
  const ended = (end: CallEnd<unknown>): void => {
    done(end.kind === "ok" ? { kind: "ok", answer: { kind, response: end.response } as Answer } : end);
  };
  return connection.unary(method, request, timeoutMs, ended, token);
}
