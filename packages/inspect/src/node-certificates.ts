/** The validity of the certificates that a member presents, and of the CAs that issued them or that it trusts. */
import type { X509Certificate } from "node:crypto";
import type { CertificateSample } from "@quorate/telemetry";
import { type CredentialSource, type Credentials, parseCertificates, validityOf } from "@quorate/tls";

type Use = CertificateSample["use"];
type OwnUse = Exclude<Use, "ca" | "trusted-ca">;

/** Returns a function that lists all certificates and CAs, with the earliest expiry for each use and subject. */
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

/** Parses the certificates only after they were renewed. */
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

/** A CA file may list both the old and the new certificate of a CA that is being renewed. Only the new one counts. */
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
    // A root is its own issuer.
    if (chain.some(({ fingerprint256 }) => fingerprint256 === link?.fingerprint256)) break;
    chain.push(link);
  }
  return chain;
}

/** The signature is checked, because a new CA may have the name of the old one and another key. */
function issuerOf(link: X509Certificate, issuers: readonly X509Certificate[]): X509Certificate | undefined {
  return issuers.find((issuer) => link.checkIssued(issuer) && link.verify(issuer.publicKey));
}
