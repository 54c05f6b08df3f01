/** Logs a warning for each certificate that expires soon or is not valid. The warning is repeated once a day. */
import { type CertificateState, certificateState } from "@quorate/base";
import type { StructuredLogger } from "@quorate/telemetry";
import type { CertificateSample } from "../metrics/certificate-families.ts";

const REPEAT_MS = 86_400_000;
const MESSAGES: Readonly<Record<Exclude<CertificateState, "valid">, string>> = {
  early: "a certificate is not yet valid",
  due: "a certificate expires soon",
  expired: "a certificate has expired",
};
const RENEWALS: Readonly<Record<CertificateSample["use"], string>> = {
  server:
    "replace the files of --cert-file and --key-file; only with --auto-tls, restart the member once it has expired",
  peer: "replace the files of --peer-cert-file and --peer-key-file; no restart is needed",
  "peer-client": "replace the files of --peer-client-cert-file and --peer-client-key-file; no restart is needed",
  ca: "give all members and clients a file with the old CA and a new one, then renew every certificate",
  "trusted-ca": "renew this CA if clients or peers still use it; otherwise remove it from the files of trusted CAs",
};

export class CertificateLog {
  readonly #logger: Pick<StructuredLogger, "warn">;
  /** When each warning was last logged. Warnings that no longer applied at the last check are removed. */
  #loggedMs = new Map<string, number>();

  constructor(logger: Pick<StructuredLogger, "warn">) {
    this.#logger = logger;
  }

  /** @param nowMs the wall-clock time, in milliseconds since 1970. */
  check(certificates: readonly CertificateSample[], nowMs: number): void {
    const before = this.#loggedMs;
    this.#loggedMs = new Map();
    for (const certificate of certificates) {
      const state = certificateState(certificate, nowMs);
      // A CA that is not valid yet needs no warning, because a renewed CA may be installed early next to the old CA.
      if (state === "valid" || (state === "early" && certificate.use.endsWith("ca"))) continue;
      const key = JSON.stringify([state, certificate]);
      const lastMs = before.get(key) ?? -Infinity;
      const isDue = nowMs - lastMs >= REPEAT_MS;
      this.#loggedMs.set(key, isDue ? nowMs : lastMs);
      if (isDue) this.#warn(state, certificate);
    }
  }

  #warn(state: keyof typeof MESSAGES, { use, subject, validFromMs, validToMs }: CertificateSample): void {
    this.#logger.warn(MESSAGES[state], {
      use,
      subject,
      "not-before": new Date(validFromMs).toJSON(),
      "not-after": new Date(validToMs).toJSON(),
      "what-to-do": state === "early" ? "check the clocks here and at the CA" : RENEWALS[use],
    });
  }
}
