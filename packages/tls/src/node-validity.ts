/** What an operator needs to know of a certificate to renew it in time. */
import type { X509Certificate } from "node:crypto";

export type Validity = { readonly subject: string; readonly validFromMs: number; readonly validToMs: number };

export function validityOf({ subject = "", validFrom, validTo }: X509Certificate): Validity {
  return {
    subject: subject.replaceAll("\n", ", "),
    validFromMs: Date.parse(validFrom),
    validToMs: Date.parse(validTo),
  };
}
