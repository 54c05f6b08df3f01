/** Reads the subject and the validity period of certificates, so that operators can renew them in time. */
import { X509Certificate } from "node:crypto";
import { certificatesIn } from "./pem.ts";

export type Validity = { readonly subject: string; readonly validFromMs: number; readonly validToMs: number };

export function validityOf({ subject = "", validFrom, validTo }: X509Certificate): Validity {
  return {
    subject: subject.replaceAll("\n", ", "),
    validFromMs: Date.parse(validFrom),
    validToMs: Date.parse(validTo),
  };
}

/** Parses the certificates of a PEM text. Malformed certificates are skipped, so that they cannot break a report. */
export function parseCertificates(text: string): X509Certificate[] {
  return certificatesIn(text).flatMap((pem) => {
    try {
      return [new X509Certificate(pem)];
    } catch {
      return [];
    }
  });
}
