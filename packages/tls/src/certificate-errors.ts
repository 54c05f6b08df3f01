/** Maps certificate errors to TLS alerts for the client, and to Go's familiar messages for the log. */

/** Alerts by their numbers (RFC 8446, 6.2). */
export const Alert = {
  BadCertificate: 42,
  UnsupportedCertificate: 43,
  CertificateRevoked: 44,
  CertificateExpired: 45,
  UnknownCa: 48,
  CertificateRequired: 116,
} as const;

export type Refusal = { readonly alert: number; readonly why: string };

const UNKNOWN_AUTHORITY: Refusal = { alert: Alert.UnknownCa, why: "x509: certificate signed by unknown authority" };
const EXPIRED: Refusal = {
  alert: Alert.CertificateExpired,
  why: "x509: certificate has expired or is not yet valid",
};

/** Keyed by OpenSSL's verification error codes. */
const REFUSALS: ReadonlyMap<string, Refusal> = new Map([
  ["UNABLE_TO_GET_ISSUER_CERT", UNKNOWN_AUTHORITY],
  ["UNABLE_TO_GET_ISSUER_CERT_LOCALLY", UNKNOWN_AUTHORITY],
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", UNKNOWN_AUTHORITY],
  ["SELF_SIGNED_CERT_IN_CHAIN", UNKNOWN_AUTHORITY],
  ["DEPTH_ZERO_SELF_SIGNED_CERT", UNKNOWN_AUTHORITY],
  ["CERT_HAS_EXPIRED", EXPIRED],
  ["CERT_NOT_YET_VALID", EXPIRED],
  [
    "INVALID_PURPOSE",
    { alert: Alert.UnsupportedCertificate, why: "x509: certificate specifies an incompatible key usage" },
  ],
]);

/** An OpenSSL verification error. */
type VerifyError = Error & { readonly code?: string | undefined; readonly reason?: unknown };

export function refusalOf({ code = "", message }: VerifyError): Refusal {
  const { alert, why } = REFUSALS.get(code) ?? { alert: Alert.BadCertificate, why: message };
  return { alert, why: `tls: failed to verify certificate: ${why}` };
}

export function isDateRefusal(why: string): boolean {
  return why.endsWith(EXPIRED.why);
}

/** Why a connection failed, without OpenSSL's memory addresses and source locations. */
export function tlsReason(error: VerifyError): string {
  // If all addresses of a host fail, Node reports an AggregateError with an empty message.
  if (error instanceof AggregateError && error.message === "") return error.errors.map(tlsReason).join("; ");
  const { reason, code = "" } = error;
  if (REFUSALS.has(code)) return refusalOf(error).why;
  if (typeof reason !== "string") return error.message;
  // Newer OpenSSL says "ssl/tls" for "sslv3". Some alerts, such as "tlsv1 unrecognized name", lack the word "alert".
  const alert = /^(?:(?:sslv3|ssl\/tls|tlsv13?) alert|tlsv1) (.*)$/.exec(reason)?.[1];
  if (alert !== undefined) return `remote error: tls: ${alert}`;
  return `tls: ${GO_MESSAGES.get(reason) ?? reason}`;
}

const GO_MESSAGES: ReadonlyMap<string, string> = new Map([
  ["peer did not return a certificate", "client didn't provide a certificate"],
  ["http request", "first record does not look like a TLS handshake"],
  ["wrong version number", "first record does not look like a TLS handshake"],
]);
