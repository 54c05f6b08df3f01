/** Writes X.509 certificates and revocation lists (RFC 5280), which Node cannot do. */

import { createHash, generateKeyPairSync, type KeyObject, randomBytes, sign } from "node:crypto";
import { isIP } from "node:net";
import { ipv6Groups } from "@quorate/base";
import {
  bitString,
  boolean,
  element,
  elementsIn,
  integer,
  objectId,
  octets,
  sequence,
  Tag,
  text,
  time,
} from "./der.ts";
import { contentOf } from "./issuer.ts";
import { pemOf } from "./pem.ts";

const ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";
const RSA_WITH_SHA256 = "1.2.840.113549.1.1.11";
const COMMON_NAME = "2.5.4.3";
const ORGANIZATION = "2.5.4.10";
const BASIC_CONSTRAINTS = "2.5.29.19";
const SUBJECT_ALT_NAME = "2.5.29.17";
const EXTENDED_KEY_USAGE = "2.5.29.37";
const KEY_USAGE = "2.5.29.15";
const SUBJECT_KEY_ID = "2.5.29.14";
const AUTHORITY_KEY_ID = "2.5.29.35";
const LIST_NUMBER = "2.5.29.20";
const PURPOSES = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;

/** Context-specific tags. */
const VERSION = 0xa0;
const EXTENSIONS = 0xa3;
const LIST_EXTENSIONS = 0xa0;
const KEY_ID = 0x80;
const HOST = 0x82;
const ADDRESS = 0x87;
/** Version 3 is written as 2. */
const VERSION_3 = 2;
const VERSION_2 = 1;
/** The key usages keyCertSign and cRLSign, as a bit string with one unused bit. */
const CA_USAGES = [1, 0b110];
const KEY_ID_BYTES = 20;
const SERIAL_BYTES = 16;
/** New certificates are backdated by this much, because the clocks of other machines may be behind ours. */
export const BACKDATE_MS = 3_600_000;

/** The subject or issuer of a certificate. Use `der` to copy a CA's name exactly, as Go compares names bytewise. */
export type Holder = { readonly commonName: string } | { readonly organization: string } | { readonly der: Uint8Array };

/** An extended key usage: the side of a connection that a certificate is valid for. */
export type Purpose = keyof typeof PURPOSES;

export type CertificateTerms = {
  /** Non-negative, big-endian. */
  readonly serial: Uint8Array;
  readonly issuer: Holder;
  /** The CA's key identifier. Strict verifiers require it unless the certificate is self-signed. */
  readonly issuerKeyId?: Uint8Array | undefined;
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

export function newSerial(): Uint8Array {
  return randomBytes(SERIAL_BYTES);
}

export function privateKeyPem(key: KeyObject): string {
  return key.export({ type: "pkcs8", format: "pem" }).toString();
}

/** A certificate in PEM, signed with `signingKey`. */
export function signCertificate(terms: CertificateTerms, signingKey: KeyObject): string {
  const { serial, issuer, subject, publicKey, fromMs, untilMs } = terms;
  const content = sequence(
    element(VERSION, integer(new Uint8Array([VERSION_3]))),
    integer(serial),
    algorithmOf(signingKey),
    nameOf(issuer),
    sequence(time(fromMs), time(untilMs)),
    nameOf(subject),
    publicKey.export({ type: "spki", format: "der" }),
    element(EXTENSIONS, sequence(...extensionsOf(terms))),
  );
  return signedPem("CERTIFICATE", content, signingKey);
}

type Renewal = Pick<CertificateTerms, "fromMs" | "untilMs"> & { readonly serial: Uint8Array | undefined };

/** Signs a copy of a certificate with other dates, and perhaps another serial number, and returns it in PEM. */
export function redateCertificate(
  der: Uint8Array,
  { serial, fromMs, untilMs }: Renewal,
  signingKey: KeyObject,
): string {
  const [content] = elementsIn(contentOf(elementsIn(der)[0], Tag.Sequence));
  const fields = elementsIn(contentOf(content, Tag.Sequence));
  const [oldSerial, algorithm, , validity] = fields.filter(({ tag }) => tag !== VERSION);
  const copied = fields.map((field) => {
    if (field === oldSerial && serial !== undefined) return integer(serial);
    if (field === algorithm) return algorithmOf(signingKey);
    return field === validity ? sequence(time(fromMs), time(untilMs)) : element(field.tag, field.content);
  });
  return signedPem("CERTIFICATE", sequence(...copied), signingKey);
}

export type RevocationTerms = Pick<CertificateTerms, "issuer" | "issuerKeyId" | "fromMs" | "untilMs"> & {
  /** The serial numbers of the revoked certificates, in hex. */
  readonly serials: readonly string[];
};

/**
 * Returns a revocation list in DER. `terms.fromMs` serves as the issue time, the CRL number and the revocation date.
 */
export function signRevocationList(terms: RevocationTerms, signingKey: KeyObject): Uint8Array {
  const { issuer, issuerKeyId, fromMs, untilMs, serials } = terms;
  const revoked = serials.map((serial) => sequence(hexInteger(serial), time(fromMs)));
  const number = extension(LIST_NUMBER, hexInteger(fromMs.toString(16)));
  const content = sequence(
    integer(new Uint8Array([VERSION_2])),
    algorithmOf(signingKey),
    nameOf(issuer),
    time(fromMs),
    time(untilMs),
    ...(revoked.length === 0 ? [] : [sequence(...revoked)]),
    element(LIST_EXTENSIONS, sequence(...authorityKeyId(issuerKeyId), number)),
  );
  return signed(content, signingKey);
}

function hexInteger(hex: string): Uint8Array {
  return integer(Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex"));
}

/**
 * Signs a certificate or a revocation list, which have the same outer structure.
 * @param kind the PEM label.
 * @param content already includes the signature algorithm.
 */
export function signedPem(kind: string, content: Uint8Array, signingKey: KeyObject): string {
  return `${pemOf(kind, Buffer.from(signed(content, signingKey)).toString("base64"))}\n`;
}

function signed(content: Uint8Array, signingKey: KeyObject): Uint8Array {
  return sequence(content, algorithmOf(signingKey), bitString(sign("sha256", content, signingKey)));
}

function algorithmOf({ asymmetricKeyType: type }: KeyObject): Uint8Array {
  if (type === "ec") return sequence(objectId(ECDSA_WITH_SHA256));
  if (type === "rsa") return sequence(objectId(RSA_WITH_SHA256), element(Tag.Null));
  throw new Error(`a CA's key must be ECDSA or RSA, not ${type}`);
}

export function nameOf(holder: Holder): Uint8Array {
  if ("der" in holder) return holder.der;
  const [kind, name] = "commonName" in holder ? [COMMON_NAME, holder.commonName] : [ORGANIZATION, holder.organization];
  return sequence(element(Tag.Set, sequence(objectId(kind), text(name))));
}

function extensionsOf({ isAuthority, names, purposes, publicKey, issuerKeyId }: CertificateTerms): Uint8Array[] {
  const extensions = isAuthority
    ? [
        criticalExtension(BASIC_CONSTRAINTS, sequence(boolean(true))),
        criticalExtension(KEY_USAGE, element(Tag.BitString, new Uint8Array(CA_USAGES))),
      ]
    : [extension(BASIC_CONSTRAINTS, sequence())];
  if (names.length > 0) extensions.push(extension(SUBJECT_ALT_NAME, sequence(...names.map(altName))));
  if (purposes.length > 0) {
    const ids = purposes.map((purpose) => objectId(PURPOSES[purpose]));
    extensions.push(extension(EXTENDED_KEY_USAGE, sequence(...ids)));
  }
  const keyHash = createHash("sha256")
    .update(publicKey.export({ type: "spki", format: "der" }))
    .digest();
  const keyId = extension(SUBJECT_KEY_ID, octets(keyHash.subarray(0, KEY_ID_BYTES)));
  return [...extensions, keyId, ...authorityKeyId(issuerKeyId)];
}

function authorityKeyId(id: Uint8Array | undefined): Uint8Array[] {
  return id === undefined ? [] : [extension(AUTHORITY_KEY_ID, sequence(element(KEY_ID, id)))];
}

function extension(id: string, value: Uint8Array): Uint8Array {
  return sequence(objectId(id), octets(value));
}

function criticalExtension(id: string, value: Uint8Array): Uint8Array {
  return sequence(objectId(id), boolean(true), octets(value));
}

function altName(name: string): Uint8Array {
  if (isIP(name) === 0) return element(HOST, new TextEncoder().encode(name));
  return element(ADDRESS, isIP(name) === 4 ? Uint8Array.from(name.split("."), Number) : ipv6Bytes(name));
}

function ipv6Bytes(address: string): Uint8Array {
  const groups = ipv6Groups(address.replace(/%.*$/, ""));
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
}
