/**
 * Finds the user name in the connection flags, so that the dashboard can look up that user's roles. The name is not
 * trusted for access control: the cluster checks every request itself.
 */
import { X509Certificate } from "node:crypto";
import type { ConnectOptions } from "@quorate/client";
import { commonNameOf } from "@quorate/tls";

/** Returns the user name from --user, a JWT or the client certificate, or undefined if it cannot be determined. */
export function userNameOf({ user, token, tls }: ConnectOptions): string | undefined {
  if (user !== undefined) return user;
  if (typeof token === "string") return nameInToken(token);
  const cert = typeof tls === "object" ? tls.cert : undefined;
  return cert === undefined ? undefined : commonNameOf(new X509Certificate(cert).toLegacyObject().subject);
}

function nameInToken(token: string): string | undefined {
  try {
    const { username } = JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString());
    return typeof username === "string" ? username : undefined;
  } catch {
    return undefined;
  }
}
