/** Reports the validity periods of a member's certificates, of the CAs that issued them, and of the CAs it trusts. */
import type { X509Certificate } from "node:crypto";
import { type CredentialSource, type Credentials, parseCertificates, validityOf } from "@quorate/tls";
import type { CertificateSample } from "../metrics/certificate-families.ts";

type Use = CertificateSample["use"];
type OwnUse = Exclude<Use, "ca" | "trusted-ca">;

/**
 * Returns a function that lists all certificates and CAs. If several have the same use and subject, only the
 * certificate that expires first is listed.
 */
export function certificateSampler(
  sources: Readonly<Record<OwnUse, CredentialSource | undefined>>,
): () => CertificateSample[] {
  const followed = (["server", "peer", "peer-client"] as const).map((use) => follow(use, sources[use]));
  return () => {
    const samples = new Map<string, CertificateSample>();
    for (const sample of followed.flatMap((current) => current())) {
      const key = `${sample.use} ${sample.subject}`;
      if (sample.validToMs < (samples.get(key)?.validToMs ?? Infinity)) samples.set(key, sample);
    }
    return [...samples.values()];
  };
}

/** Returns a function that lists a source's current certificates. It parses them again only after a renewal. */
function follow(use: OwnUse, source: CredentialSource | undefined): () => readonly CertificateSample[] {
  let parsed: Credentials | undefined;
  let samples: CertificateSample[] = [];
  return () => {
    const current = source?.();
    if (current !== parsed) samples = samplesOf(use, current ?? {});
    parsed = current;
    return samples;
  };
}

/**
 * Lists the certificate, its issuers and the other trusted CAs. While a CA is being renewed, the CA file may have both
 * its old and its new certificate. Only the certificate that expires last is listed.
 */
function samplesOf(use: OwnUse, { cert = "", ca = "" }: Credentials): CertificateSample[] {
  const [leaf, ...intermediates] = parseCertificates(cert);
  const trusted = parseCertificates(ca).sort(latestFirst);
  const chain = chainOf(leaf, [...intermediates, ...trusted].sort(latestFirst));
  const samples = chain.map((link, i): CertificateSample => ({ use: i === 0 ? use : "ca", ...validityOf(link) }));
  for (const validity of trusted.map(validityOf))
    if (!samples.some(({ subject }) => subject === validity.subject)) samples.push({ use: "trusted-ca", ...validity });
  return samples;
}

function latestFirst(a: X509Certificate, b: X509Certificate): number {
  return Date.parse(b.validTo) - Date.parse(a.validTo);
}

function chainOf(leaf: X509Certificate | undefined, issuers: readonly X509Certificate[]): X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let link = leaf; link !== undefined; link = issuerOf(link, issuers)) {
    // Stop when a certificate repeats, as a root does because it is its own issuer.
    if (chain.some(({ fingerprint256 }) => fingerprint256 === link?.fingerprint256)) break;
    chain.push(link);
  }
  return chain;
}

/**
 * Finds a certificate's issuer. The signature is verified too, because two CAs with different keys may share a name.
 */
function issuerOf(link: X509Certificate, issuers: readonly X509Certificate[]): X509Certificate | undefined {
  return issuers.find((issuer) => link.checkIssued(issuer) && link.verify(issuer.publicKey));
}
