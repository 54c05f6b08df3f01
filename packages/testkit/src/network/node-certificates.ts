/**
 * Generates certificates for tests, so that no private key is committed and no certificate expires: CAs, leaf
 * certificates for loopback, and revocation lists.
 */
import { generateKeyPairSync } from "node:crypto";
import {
  type EcPair,
  type Holder,
  newEcPair,
  type Purpose,
  pemOf,
  privateKeyPem,
  signCertificate,
  signRevocationList,
} from "@quorate/tls";

const DAY_MS = 86_400_000;

/** A certificate and its key, in PEM. */
export type Certificate = { readonly cert: string; readonly key: string };

/** A CA that signs leaves. */
export type CertificateAuthority = {
  /** The CA's own certificate, in PEM. */
  readonly ca: string;
  /** Another certificate of this CA, with the same name and key. */
  readonly renew: (terms: LeafTerms) => string;
  /** A leaf certificate for 127.0.0.1 and localhost, or other names, valid for both server and client. */
  readonly issue: (name: string, names?: LeafNames, terms?: LeafTerms) => Certificate;
  /** An intermediate CA, signed by this one. */
  readonly delegate: (name: string) => CertificateAuthority;
  /** A revocation list in PEM, of the certificates with these serial numbers. */
  readonly revoke: (...serials: readonly string[]) => string;
};

/** The subject alternative names; both lists may be empty. */
export type LeafNames = { readonly hosts: readonly string[]; readonly ipv4: readonly string[] };

/** The key usage and expiry. Default: any usage, for one day. */
export type LeafTerms = {
  readonly usage?: Purpose;
  readonly fromMs?: number;
  readonly untilMs?: number;
};

const LOOPBACK: LeafNames = { hosts: ["localhost"], ipv4: ["127.0.0.1"] };

type Content = {
  readonly subject: string;
  readonly key: EcPair["publicKey"];
  readonly isAuthority: boolean;
  readonly names?: LeafNames;
  readonly terms?: LeafTerms;
};
type Signer = (content: Content) => string;

export function createCertificateAuthority(name: string, terms: LeafTerms = {}): CertificateAuthority {
  const pair = newEcPair();
  return authorityOf(name, pair, signer(name, pair), terms);
}

/** A CA with an RSA key of 1,024 bits, which Go accepts and OpenSSL refuses. */
export function createWeakAuthority(name: string): CertificateAuthority {
  const pair = generateKeyPairSync("rsa", { modulusLength: 1_024 });
  return authorityOf(name, pair, signer(name, pair));
}

/** @param signedBy signs the CA's own certificate. */
function authorityOf(name: string, pair: EcPair, signedBy: Signer, own: LeafTerms = {}): CertificateAuthority {
  const issue = signer(name, pair);
  const renew = (terms: LeafTerms): string =>
    signedBy({ subject: name, key: pair.publicKey, isAuthority: true, terms });
  return {
    ca: renew(own),
    renew,
    issue: (subject, names = LOOPBACK, terms = {}) => {
      const { publicKey: key, privateKey } = newEcPair();
      const cert = issue({ subject, key, isAuthority: false, names, terms });
      return { cert, key: privateKeyPem(privateKey) };
    },
    delegate: (subject) => authorityOf(subject, newEcPair(), issue),
    revoke: (...serials) => revocationList({ commonName: name }, pair, serials),
  };
}

function signer(name: string, { privateKey }: EcPair): Signer {
  let serial = 1;
  return ({ subject, key, isAuthority, names, terms: { usage, fromMs, untilMs = Date.now() + DAY_MS } = {} }) =>
    signCertificate(
      {
        serial: new Uint8Array([serial++]),
        issuer: { commonName: name },
        subject: { commonName: subject },
        publicKey: key,
        fromMs: fromMs ?? Math.min(Date.now(), untilMs) - DAY_MS,
        untilMs,
        isAuthority,
        names: names === undefined ? [] : [...names.hosts, ...names.ipv4],
        purposes: usage === undefined ? [] : [usage],
      },
      privateKey,
    );
}

/** @param serials in hex, as Node shows them. */
function revocationList(issuer: Holder, { privateKey }: EcPair, serials: readonly string[]): string {
  const terms = { issuer, serials, fromMs: Date.now() - DAY_MS, untilMs: Date.now() + DAY_MS };
  return `${pemOf("X509 CRL", Buffer.from(signRevocationList(terms, privateKey)).toString("base64"))}\n`;
}
