/** Writes P-256 X.509 certificates (RFC 5280), which Node can only read, for self-signed pairs and for tests. */
import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { isIP } from "node:net";
import { bitString, boolean, element, integer, objectId, octets, sequence, Tag, text, time } from "./der.ts";
import { pemOf } from "./pem.ts";

const ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";
const COMMON_NAME = "2.5.4.3";
const ORGANIZATION = "2.5.4.10";
const BASIC_CONSTRAINTS = "2.5.29.19";
const SUBJECT_ALT_NAME = "2.5.29.17";
const EXTENDED_KEY_USAGE = "2.5.29.37";
const PURPOSES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;

/** Context-specific tags. */
const VERSION = 0xa0;
const EXTENSIONS = 0xa3;
const HOST = 0x82;
const ADDRESS = 0x87;
/** Version 3 is written as 2. */
const VERSION_3 = 2;

/** The subject or issuer of a certificate. */
export type Holder = { readonly commonName: string } | { readonly organization: string };

/** An extended key usage: the side of a connection that a certificate is valid for. */
export type Purpose = keyof typeof PURPOSES;

export type CertificateTerms = {
  /** Non-negative, big-endian. */
  readonly serial: Uint8Array;
  readonly issuer: Holder;
  readonly subject: Holder;
  readonly publicKey: KeyObject;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly isAuthority: boolean;
  /** Host names and IP addresses. If empty, there is no SubjectAltName. */
  readonly names: readonly string[];
  /** Empty for any purpose. */
  readonly purposes: readonly Purpose[];
};

export type EcPair = { readonly publicKey: KeyObject; readonly privateKey: KeyObject };

export function newEcPair(): EcPair {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

/** A certificate in PEM, signed with `signingKey`. */
export function signCertificate(terms: CertificateTerms, signingKey: KeyObject): string {
  const { serial, issuer, subject, publicKey, fromMs, untilMs } = terms;
  const content = sequence(
    element(VERSION, integer(new Uint8Array([VERSION_3]))),
    integer(serial),
    sequence(objectId(ECDSA_WITH_SHA256)),
    nameOf(issuer),
    sequence(time(fromMs), time(untilMs)),
    nameOf(subject),
    publicKey.export({ type: "spki", format: "der" }),
    element(EXTENSIONS, sequence(...extensionsOf(terms))),
  );
  return signedPem("CERTIFICATE", content, signingKey);
}

/**
 * Signs a certificate or a revocation list, which have the same outer structure.
 * @param kind the PEM label.
 * @param content already includes the signature algorithm.
 */
export function signedPem(kind: string, content: Uint8Array, signingKey: KeyObject): string {
  const signature = bitString(sign("sha256", content, signingKey));
  const whole = sequence(content, sequence(objectId(ECDSA_WITH_SHA256)), signature);
  return `${pemOf(kind, Buffer.from(whole).toString("base64"))}\n`;
}

export function nameOf(holder: Holder): Uint8Array {
  const [kind, name] = "commonName" in holder ? [COMMON_NAME, holder.commonName] : [ORGANIZATION, holder.organization];
  return sequence(element(Tag.Set, sequence(objectId(kind), text(name))));
}

function extensionsOf({ isAuthority, names, purposes }: CertificateTerms): Uint8Array[] {
  const extensions = [
    isAuthority
      ? sequence(objectId(BASIC_CONSTRAINTS), boolean(true), octets(sequence(boolean(true))))
      : sequence(objectId(BASIC_CONSTRAINTS), octets(sequence())),
  ];
  if (names.length > 0) {
    extensions.push(sequence(objectId(SUBJECT_ALT_NAME), octets(sequence(...names.map(altName)))));
  }
  if (purposes.length > 0) {
    const ids = purposes.map((purpose) => objectId(PURPOSES[purpose]));
    extensions.push(sequence(objectId(EXTENDED_KEY_USAGE), octets(sequence(...ids))));
  }
  return extensions;
}

function altName(name: string): Uint8Array {
  if (isIP(name) === 0) return element(HOST, new TextEncoder().encode(name));
  return element(ADDRESS, isIP(name) === 4 ? Uint8Array.from(name.split("."), Number) : ipv6Bytes(name));
}

function ipv6Bytes(address: string): Uint8Array {
  // URL normalizes an address to hex groups with at most one `::`.
  const written = new URL(`http://[${address.replace(/%.*$/, "")}]`).hostname.slice(1, -1);
  const [left = [], right = []] = written.split("::").map((part) => part.split(":").filter((group) => group !== ""));
  const gap = new Array<string>(8 - left.length - right.length).fill("0");
  const groups = [...left, ...gap, ...right].map((group) => Number.parseInt(group, 16));
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
}
