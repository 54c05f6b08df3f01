/** What the calls that the proxy makes for a client take from that client, and what they report back to it. */
import type { ClientError, Credentials } from "@quorate/client";
import { type Metadata, type Status, StatusCode } from "@quorate/grpc";

/** clientv3 retries even a write after this message, because it means that nothing was sent. */
export const NOT_SENT: Status = { code: StatusCode.Unavailable, message: "there is no connection available" };

export function credentialsOf(metadata: Metadata): Credentials {
  const token = metadata.get("token") ?? metadata.get("authorization")?.replace(/^Bearer /, "");
  return token === undefined ? { kind: "none" } : { kind: "token", token };
}

/** The member's own status, if the error came from one. */
export function statusOf({ cause }: ClientError): Status {
  return typeof cause === "object" && cause !== null && !(cause instanceof Error) ? (cause as Status) : NOT_SENT;
}
