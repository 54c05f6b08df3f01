/**
 * Metrics for the validity of a member's certificates. Scrapes are unauthenticated, so labels never reveal file names.
 */
import type { Exposition } from "@quorate/telemetry";

/** The validity period of a certificate. `use` and `subject` become labels, so each combination must be unique. */
export type CertificateSample = {
  /** "ca" is a CA that signed one of the member's own certificates. "trusted-ca" is any other CA in its CA files. */
  readonly use: "server" | "peer" | "peer-client" | "ca" | "trusted-ca";
  readonly subject: string;
  readonly validFromMs: number;
  readonly validToMs: number;
};

export function writeCertificateFamilies(out: Exposition, certificates: readonly CertificateSample[]): void {
  const gauge = (name: string, help: string, field: "validFromMs" | "validToMs"): void => {
    out.family(name, "gauge", help);
    for (const one of certificates) out.sample(one[field] / 1_000, ["subject", one.subject, "use", one.use]);
  };
  gauge("quorate_certificate_expiry_timestamp_seconds", "When a certificate or CA in use expires.", "validToMs");
  gauge("quorate_certificate_start_timestamp_seconds", "When a certificate or CA in use becomes valid.", "validFromMs");
}
