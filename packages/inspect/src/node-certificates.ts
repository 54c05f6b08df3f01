/** The validity of the certificates that a member's ports present, and of the CAs that issued them. */
import { X509Certificate } from "node:crypto";
import type { CertificateReport } from "@quorate/proto";
import { type CredentialSource, type Credentials, certificatesIn, validityOf } from "@quorate/tls";

/** Returns a function that reports the current certificates. It parses them only after they were renewed. */
export function certificateReporter(
  use: "server" | "peer",
  source: CredentialSource | undefined,
): () => CertificateReport[] {
  let parsed: Credentials | undefined;
  let reports: CertificateReport[] = [];
  return () => {
    const current = source?.();
    if (current !== parsed)
      reports = chainOf(current ?? {}).map((link, i) => ({ use: i === 0 ? use : "ca", ...validityOf(link) }));
    parsed = current;
    return reports;
  };
}

/** A CA file may list many more CAs, and both the old and the new certificate of one that is being renewed. */
function chainOf({ cert, ca }: Credentials): X509Certificate[] {
  const parse = (text = ""): X509Certificate[] => certificatesIn(text).map((pem) => new X509Certificate(pem));
  const [leaf, ...intermediates] = parse(cert);
  const issuers = [...intermediates, ...parse(ca)].sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
  const chain: X509Certificate[] = [];
  for (let link = leaf; link !== undefined; link = issuers.find((issuer) => chain.at(-1)!.checkIssued(issuer))) {
    // A root is its own issuer.
    if (chain.some(({ fingerprint256 }) => fingerprint256 === link?.fingerprint256)) break;
    chain.push(link);
  }
  return chain;
}
