/** Maps the error from connecting to a peer to a fixed keyword, which is safe to show to unauthenticated callers. */

/** Patterns of error messages. The first pattern that matches gives the result. */
const FAILURES = [
  ["rejected", /^the peer refused the stream|^the peer's version/],
  // A failed lookup quotes the error of the name server, which must not be taken for the peer's.
  ["name", /^lookup |^getaddrinfo |ENOTFOUND|EAI_|ESERVFAIL|ENODATA/],
  ["refused", /ECONNREFUSED|ENOENT/],
  ["usage", /unsupported certificate|incompatible key usage/],
  ["own_certificate", /(remote error|alert).*(certificate|unknown ca)/],
  ["their_certificate", /certificate|x509|cert's/],
  ["tls", /tls: |Parse Error/],
  ["silent", /no answer in time/],
  ["timeout", /in time|ETIMEDOUT|UNREACH/],
] as const;

export function dialFailureOf(error: string): string {
  return FAILURES.find(([, pattern]) => pattern.test(error))?.[0] ?? "other";
}
