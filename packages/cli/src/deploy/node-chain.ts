/** Checks that a certificate leads to a trusted CA, and that every certificate on the way is valid now. */
import type { X509Certificate } from "node:crypto";
import { parseCertificates, validityOf } from "@quorate/tls";

/** Other CAs do not backdate their certificates, and their clocks may be a little ahead of ours. */
const CLOCK_SKEW_MS = 300_000;
export const RENEW_CA = "run `quorate deploy renew --ca`";

/**
 * Returns why members would refuse a certificate, or undefined. One valid chain is enough, so a bundle may also have
 * expired or unrelated CAs.
 * @param cert the certificate and its intermediate CAs, in PEM.
 */
export function chainProblem(file: string, cert: string, ca: string): string | undefined {
  const [given, trusted] = [parseCertificates(cert), parseCertificates(ca)];
  const leaf = given.find((one) => !one.ca) ?? given[0];
  const chains = leaf === undefined ? [] : chainsFrom([leaf], [...trusted, ...given], trusted);
  if (chains.length === 0)
    return `${file} is not signed by a CA in ca.crt: run \`quorate deploy renew\`, or add its intermediate CAs to it`;
  const problems = chains.map((chain) => datesProblem(file, chain));
  return problems.includes(undefined) ? undefined : problems[0];
}

export function hasExpired({ validTo }: X509Certificate): boolean {
  return Date.parse(validTo) <= Date.now();
}

export function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

type Certificates = readonly X509Certificate[];

/** Returns every way to continue a chain to a trusted certificate. As for a member, that need not be a root. */
function chainsFrom(chain: Certificates, candidates: Certificates, trusted: Certificates): Certificates[] {
  const last = chain.at(-1)!;
  if (trusted.some(({ raw }) => raw.equals(last.raw))) return [chain];
  return candidates
    .filter((one) => !chain.some(({ raw }) => raw.equals(one.raw)) && isIssuedBy(last, one))
    .flatMap((issuer) => chainsFrom([...chain, issuer], candidates, trusted));
}

/** Begins with the CA, because no other certificate can be renewed before it. */
function datesProblem(file: string, chain: Certificates): string | undefined {
  for (const link of chain.toReversed()) {
    const { subject, validFromMs } = validityOf(link);
    const [what, advice] = link === chain[0] ? [file, "run `quorate deploy renew`"] : [`the CA ${subject}`, RENEW_CA];
    if (validFromMs > Date.now() + CLOCK_SKEW_MS)
      return `${what} is not valid before ${link.validFrom}: check the clocks`;
    if (hasExpired(link)) return `${what} has expired: ${advice}`;
  }
  return undefined;
}
