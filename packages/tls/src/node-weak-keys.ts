/**
 * Finds the certificates whose keys are too weak for OpenSSL, such as RSA with 1,024 bits, which Go still accepts.
 * OpenSSL loads such a CA without complaint, and fails only in handshakes. But it checks the keys of a chain that we
 * want to present, by the same limit. So we offer it each certificate as our own, and need not know the limit.
 */
import { createPublicKey, type X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { elementsIn, Tag } from "./der.ts";
import { contentOf } from "./issuer.ts";
import { newEcPair, newSerial, signCertificate } from "./node-certificate.ts";
import { parseCertificates, validityOf } from "./node-validity.ts";
import { certificatesIn } from "./pem.ts";

/** Whether any certificate in a PEM text has a weak key. */
export function hasWeakKey(pem: string): boolean {
  try {
    createSecureContext({ cert: pem });
    return false;
  } catch (error) {
    return /_KEY_TOO_SMALL$/.test((error as NodeJS.ErrnoException).code ?? "");
  }
}

/** Returns the CAs in a PEM text that have weak keys. */
export function weakCas(ca: string): X509Certificate[] {
  // One check of them all is much cheaper than one of each, and usually enough.
  if (!hasWeakKey(certificatesIn(ca).join("\n"))) return [];
  return parseCertificates(ca).filter((one) => hasWeakKey(one.toString()));
}

/**
 * "peers" verify a member's chain with the same CA file as it has. "clients" have their own CAs and rules, so a weak CA
 * does certain harm only if OpenSSL adds it to the chain, and then refuses to present that. It does so if the
 * certificate's file has no intermediate CAs.
 */
export type Verifiers = "peers" | "clients";

/** Returns the subject of the weak CA in `ca` that makes the handshakes with `cert` fail, if there is one. */
export function weakIssuerOf(cert: string, ca: string, verifiers: Verifiers): string | undefined {
  const weak = weakCas(ca);
  if (weak.length === 0) return undefined;
  const chain = parseCertificates(cert);
  if (verifiers === "clients" && chain.length > 1) return undefined;
  const trusted = parseCertificates(ca);
  // Verification ends at the first trusted CA, so it does not matter what has signed that one.
  let link = chain.find((one) => !one.ca) ?? chain[0];
  for (let left = chain.length; link !== undefined && left > 0; left--) {
    const anchor = issuerIn(trusted, link);
    if (anchor !== undefined) return hasWeakKey(anchor.toString()) ? validityOf(anchor).subject : undefined;
    link = issuerIn(chain, link);
  }
  return undefined;
}

function issuerIn(cas: readonly X509Certificate[], certificate: X509Certificate): X509Certificate | undefined {
  return cas.find((ca) => certificate.checkIssued(ca) && certificate.verify(ca.publicKey));
}

/**
 * Whether a weak RSA key has signed the certificate. This works without the CA's certificate, which servers seldom
 * present, because an RSA signature is as long as its key.
 */
export function isSignedByWeakKey({ raw, signatureAlgorithm = "" }: X509Certificate): boolean {
  if (!/rsa/i.test(signatureAlgorithm)) return false;
  const [, , signature] = elementsIn(contentOf(elementsIn(raw)[0], Tag.Sequence));
  // The first byte of a bit string is not part of its value.
  const modulus = Buffer.alloc(contentOf(signature, Tag.BitString).length - 1, 0xff);
  const publicKey = createPublicKey({
    format: "jwk",
    key: { kty: "RSA", n: modulus.toString("base64url"), e: "AQAB" },
  });
  const name = { commonName: "sample" };
  const terms = { serial: newSerial(), issuer: name, subject: name, fromMs: 0, untilMs: 0, names: [], purposes: [] };
  return hasWeakKey(signCertificate({ ...terms, publicKey, isAuthority: true }, newEcPair().privateKey));
}
