/**
 * Helpers for the calls that the proxy makes on a client's behalf. They extract the client's credentials, and convert
 * errors to the gRPC status that the client receives.
 */
import type { ClientError, Credentials } from "@quorate/client";
import { type Metadata, type Status, StatusCode } from "@quorate/grpc";

/**
 * The status for a call that reached no member. etcd's Go client recognizes this message, and then retries the call
 * even if it is a write.
 */
export const NOT_SENT: Status = { code: StatusCode.Unavailable, message: "there is no connection available" };

export function credentialsOf(metadata: Metadata): Credentials {
  const token = metadata.get("token") ?? metadata.get("authorization")?.replace(/^Bearer /, "");
  return token === undefined ? { kind: "none" } : { kind: "token", token };
}

/** Returns the member's gRPC status if the error came from a member, and otherwise `NOT_SENT`. */
export function statusOf({ cause }: ClientError): Status {
  return typeof cause === "object" && cause !== null && !(cause instanceof Error) ? (cause as Status) : NOT_SENT;
}

export function isAuthError({ code }: ClientError): boolean {
  return code === "Unauthenticated" || code === "PermissionDenied";
}
