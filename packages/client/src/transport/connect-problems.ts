/**
 * Turns the error of a failed connection attempt into an explanation for the user. `refusedCertificate` parses these
 * explanations, so it depends on their wording.
 *
 * A member's TLS alert does not always show the cause. The same alert is sent for an expired certificate and for a
 * certificate that is not yet valid, and TLS 1.2 may send no alert. So the client also checks its certificate's dates.
 */

export type Attempt = {
  readonly isTls: boolean;
  /** The validity period of the client's certificate, if it has one. */
  readonly own: { readonly validFromMs: number; readonly validToMs: number } | undefined;
  readonly nowMs: number;
};

type Causes = readonly (readonly [pattern: RegExp, explanation: string])[];

const CLOSED = /^the other end closed|ECONNRESET|EPIPE|socket disconnected/;
const CERTIFICATE_ALERT = /alert (certificate|bad certificate|unsupported certificate|unknown ca)/;
/** Captures the reason, without OpenSSL's memory address and source location. */
const OPENSSL_ERROR = /:SSL routines:[^:]*:([^:]+)/;

const CAUSES: Causes = [
  [/^frame of /, "not an etcd endpoint: it does not speak gRPC"],
  [/wrong version number|packet length too long/, "it does not use TLS: use http"],
  [
    /issuer certificate|self-signed|verify the first|signature failure/,
    "its certificate is not signed by a trusted CA",
  ],
  [/ too weak$/, "its certificate, or the CA's, is too weak for OpenSSL: replace it"],
  [/^certificate has expired/, "its certificate, or the CA's, has expired: renew it"],
  [/^certificate is not yet valid/, "its certificate, or the CA's, is not yet valid: check the clocks"],
];
const WITHOUT_CERTIFICATE: Causes = [
  [CERTIFICATE_ALERT, "it requires a trusted client certificate"],
  [/alert handshake failure/, "the TLS handshake failed (does it require a client certificate?)"],
];
/** These causes apply if the client has a certificate that is valid according to its own clock. */
const WITH_CERTIFICATE: Causes = [
  [/alert certificate revoked/, "the client certificate is revoked: get a new one"],
  [/alert unknown ca/, "the client certificate is not from a CA that the member trusts: get one from the cluster's CA"],
  [
    /alert certificate expired/,
    "the client certificate is not valid at the member: check its clock, and whether the CA has expired",
  ],
  [
    /alert unsupported certificate/,
    "the client certificate is not meant for clients: get one with the usage clientAuth",
  ],
  [CERTIFICATE_ALERT, "the client certificate is not accepted: the member's log says why"],
];

export function explainAttempt(message: string, attempt: Attempt): string {
  const bare = message.replace(/^connection lost: /, "");
  const isClosed = CLOSED.test(bare);
  const outdated = isClosed || CERTIFICATE_ALERT.test(bare) ? checkDates(attempt) : undefined;
  if (outdated !== undefined) return outdated;
  if (isClosed) return `${bare} (${questionOnTls(attempt)}, or is it catching up?)`;
  const causes = [...CAUSES, ...(attempt.own === undefined ? WITHOUT_CERTIFICATE : WITH_CERTIFICATE)];
  const reason = OPENSSL_ERROR.exec(bare)?.[1];
  const fallback = reason === undefined ? bare : `the TLS handshake failed: ${reason}`;
  return causes.find(([pattern]) => pattern.test(bare))?.[1] ?? fallback;
}

/**
 * Returns the side whose certificate was refused, or undefined if `problem` does not clearly blame a certificate. A
 * missing client certificate counts as refused.
 * @param problem a text that contains the result of `explainAttempt`.
 */
export function refusedCertificate(problem: string): "client" | "member" | undefined {
  if (/the client certificate (is|has) |requires a trusted client certificate/.test(problem)) return "client";
  return /its certificate\b|certificate's altnames|legacy Common Name/.test(problem) ? "member" : undefined;
}

function checkDates({ own, nowMs }: Attempt): string | undefined {
  if (own === undefined) return undefined;
  if (nowMs > own.validToMs) return `the client certificate has expired (${timeOf(own.validToMs)}): renew it`;
  if (nowMs < own.validFromMs)
    return `the client certificate is not valid before ${timeOf(own.validFromMs)}: check the clocks here and at the CA`;
  return undefined;
}

function questionOnTls({ isTls, own }: Attempt): string {
  if (!isTls) return "does it need https";
  return own === undefined ? "does it use TLS" : "does it use TLS and accept the client certificate";
}

export function timeOf(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}
