/**
 * Helpers for the calls that the proxy makes on a client's behalf. They extract the client's credentials, and convert
 * errors to the gRPC status that the client receives.
 */
import type { ClientError, Credentials } from "@quorate/client";
import { type Metadata, type Status, StatusCode } from "@quorate/grpc";

/** clientv3 retries even a write after this message, because it means that nothing was sent. */
export const NOT_SENT: Status = { code: StatusCode.Unavailable, message: "there is no connection available" };

export function credentialsOf(metadata: Metadata): Credentials {
  const token = metadata.get("token") ?? metadata.get("authorization")?.replace(/^Bearer /, "");
  return token === undefined ? { kind: "none" } : { kind: "token", token };
}

/** Returns the member's gRPC status if the error came from a member, and otherwise `NOT_SENT`. */
export function statusOf({ cause }: ClientError): Status {
  return typeof cause === "object" && cause !== null && !(cause instanceof Error) ? (cause as Status) : NOT_SENT;
}
