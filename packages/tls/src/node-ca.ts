/** A certificate authority (CA) in memory. Its certificates pass `openssl verify -x509_strict`. */
import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { subjectOfCertificate } from "./issuer.ts";
import {
  BACKDATE_MS,
  type CertificateTerms,
  type Holder,
  newSerial,
  redateCertificate,
  signCertificate,
  signRevocationList,
} from "./node-certificate.ts";
import type { KeyPair } from "./node-key-pair.ts";

/** Returns the self-signed certificate of a new CA. The key and the result are in PEM. */
export function newCaCertificate(commonName: string, key: string, untilMs: number): string {
  const subject = { commonName };
  const terms = { ...newTerms(key), subject, issuer: subject, untilMs, isAuthority: true, names: [], purposes: [] };
  return signCertificate(terms, createPrivateKey(key));
}

/**
 * Returns a root CA's certificate with a longer validity. It keeps its constraints, name and key identifier.
 * @param keepsSerial must be true if a certificate that the CA has signed may refer to its serial number.
 */
export function renewCaCertificate({ cert, key }: KeyPair, untilMs: number, keepsSerial = true): string {
  const old = new X509Certificate(cert);
  if (!old.verify(old.publicKey)) throw new Error("this is an intermediate CA, which only its issuer can renew");
  const fromMs = Math.min(Date.parse(old.validFrom), Date.now() - BACKDATE_MS);
  const serial = keepsSerial ? undefined : newSerial();
  const renewal = { serial, fromMs, untilMs: Math.max(Date.parse(old.validTo), untilMs) };
  return redateCertificate(old.raw, renewal, createPrivateKey(key));
}

export class Ca {
  /** The CA expires at this time, and no certificate that it signs is valid for longer. */
  readonly untilMs: number;
  readonly #key: KeyObject;
  readonly #identity: Pick<CertificateTerms, "issuer" | "issuerKeyId">;

  constructor({ cert, key }: KeyPair) {
    const { raw, ca, validTo } = new X509Certificate(cert);
    const { der, keyId } = subjectOfCertificate(raw);
    this.untilMs = Date.parse(validTo);
    if (!ca) throw new Error("the CA's certificate does not permit signing other certificates");
    if (this.untilMs <= Date.now()) throw new Error(`the CA's certificate has expired (${validTo})`);
    this.#key = createPrivateKey(key);
    this.#identity = { issuer: { der }, issuerKeyId: keyId };
  }

  /**
   * Returns a certificate for `key`, both in PEM.
   * @param subject a string is a common name.
   * @param names the host names and addresses of a server. Without any, only a client can use the certificate.
   */
  issue(subject: string | Holder, names: readonly string[], key: string, untilMs: number): string {
    const terms: CertificateTerms = {
      ...newTerms(key),
      ...this.#identity,
      subject: typeof subject === "string" ? { commonName: subject } : subject,
      untilMs: Math.min(untilMs, this.untilMs),
      isAuthority: false,
      names,
      purposes: names.length > 0 ? ["server", "client"] : ["client"],
    };
    return signCertificate(terms, this.#key);
  }

  /**
   * Returns a revocation list in DER for these serial numbers, which are in hex. etcd 3.6 and later read no other form.
   */
  revoke(serials: readonly string[]): Uint8Array {
    const terms = { ...this.#identity, serials, fromMs: Date.now() - BACKDATE_MS, untilMs: this.untilMs };
    return signRevocationList(terms, this.#key);
  }
}

function newTerms(key: string): Pick<CertificateTerms, "serial" | "publicKey" | "fromMs"> {
  return { serial: newSerial(), publicKey: createPublicKey(key), fromMs: Date.now() - BACKDATE_MS };
}
