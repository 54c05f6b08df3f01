/** Decides when a certificate needs attention. contrib/prometheus/alerts.yaml has the same rule. */

export type CertificateState = "early" | "valid" | "due" | "expired";

/** A certificate is due for renewal in its last 30 days or, if it is short-lived, in the last fifth of its life. */
const RENEW_WITHIN_MS = 2_592_000_000;
const RENEW_WITHIN_FRACTION = 0.2;

export function certificateState(
  { validFromMs, validToMs }: { readonly validFromMs: number; readonly validToMs: number },
  nowMs: number,
): CertificateState {
  if (nowMs > validToMs) return "expired";
  if (nowMs < validFromMs) return "early";
  const dueMs = Math.min(RENEW_WITHIN_MS, (validToMs - validFromMs) * RENEW_WITHIN_FRACTION);
  return validToMs - nowMs < dueMs ? "due" : "valid";
}
