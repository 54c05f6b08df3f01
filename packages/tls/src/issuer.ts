/**
 * Identifies the CA that issued a certificate or a revocation list. Issuers are compared leniently, because a missed
 * match would admit a revoked certificate. Tools may re-encode a CA's name when they write a list, so the comparison
 * ignores string types, case, spacing and the order of attributes. Equal key identifiers also count as a match.
 */
import { type DerElement, elementsIn, sequence, Tag } from "./der.ts";

export type Issuer = { readonly name: string; readonly keyId: string | undefined };

const VERSION = 0xa0;
const CERTIFICATE_EXTENSIONS = 0xa3;
/** The extension authorityKeyIdentifier, 2.5.29.35. */
const AUTHORITY_KEY_ID = "551d23";
/** The extension subjectKeyIdentifier, 2.5.29.14. */
const SUBJECT_KEY_ID = "551d0e";
const KEY_ID = 0x80;
const TELETEX_STRING = 0x14;
const BMP_STRING = 0x1e;
const UTF8 = new TextDecoder();

export function isSameIssuer(a: Issuer, b: Issuer): boolean {
  return a.name === b.name || (a.keyId !== undefined && a.keyId === b.keyId);
}

/**
 * @param extensions the tagged extensions field of a certificate or list.
 * @throws if either is malformed.
 */
export function issuerOf(name: DerElement | undefined, extensions: DerElement | undefined): Issuer {
  const attributes = elementsIn(contentOf(name, Tag.Sequence)).flatMap((set) => elementsIn(contentOf(set, Tag.Set)));
  const list = extensions && elementsIn(extensions.content)[0];
  const keyId = extensionIn(list, AUTHORITY_KEY_ID).find(({ tag }) => tag === KEY_ID);
  return { name: JSON.stringify(attributes.map(attributeText).sort()), keyId: keyId && toHex(keyId.content) };
}

/** @throws if it is not a certificate in DER. */
export function issuerOfCertificate(certificate: Uint8Array): Issuer {
  const { issuer, extensions } = fieldsOf(certificate);
  return issuerOf(issuer, extensions);
}

/** Returns the name and the key identifier of a CA. Certificates that the CA signs must repeat both byte for byte. */
export function subjectOfCertificate(certificate: Uint8Array): { der: Uint8Array; keyId: Uint8Array | undefined } {
  const { subject, extensions } = fieldsOf(certificate);
  const keyId = extensionValue(extensions && elementsIn(extensions.content)[0], SUBJECT_KEY_ID);
  return { der: sequence(contentOf(subject, Tag.Sequence)), keyId: keyId && elementsIn(keyId)[0]?.content };
}

function fieldsOf(certificate: Uint8Array): Record<"issuer" | "subject" | "extensions", DerElement | undefined> {
  const [content] = elementsIn(contentOf(elementsIn(certificate)[0], Tag.Sequence));
  const fields = elementsIn(contentOf(content, Tag.Sequence));
  const [, , issuer, , subject] = fields.filter(({ tag }) => tag !== VERSION);
  return { issuer, subject, extensions: fields.find(({ tag }) => tag === CERTIFICATE_EXTENSIONS) };
}

/**
 * The fields of a sequence-valued extension; none if it is absent.
 * @param id its object identifier, in hex.
 */
export function extensionIn(extensions: DerElement | undefined, id: string): DerElement[] {
  const value = extensionValue(extensions, id);
  return value === undefined ? [] : elementsIn(contentOf(elementsIn(value)[0], Tag.Sequence));
}

function extensionValue(extensions: DerElement | undefined, id: string): Uint8Array | undefined {
  if (extensions === undefined) return undefined;
  for (const extension of elementsIn(contentOf(extensions, Tag.Sequence))) {
    const fields = elementsIn(contentOf(extension, Tag.Sequence));
    if (toHex(contentOf(fields[0], Tag.ObjectId)) === id) return contentOf(fields.at(-1), Tag.OctetString);
  }
  return undefined;
}

export function contentOf(element: DerElement | undefined, tag: number): Uint8Array {
  if (element?.tag !== tag) throw new Error("unexpected element");
  return element.content;
}

export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

function attributeText(attribute: DerElement): string {
  const [type, value] = elementsIn(contentOf(attribute, Tag.Sequence));
  if (value === undefined) throw new Error("an attribute has no value");
  return `${toHex(contentOf(type, Tag.ObjectId))}=${decodeString(value).toLowerCase().trim().replace(/\s+/g, " ")}`;
}

function decodeString({ tag, content }: DerElement): string {
  if (tag === TELETEX_STRING) return Array.from(content, (byte) => String.fromCharCode(byte)).join("");
  if (tag !== BMP_STRING) return UTF8.decode(content);
  let text = "";
  for (let at = 0; at + 1 < content.length; at += 2)
    text += String.fromCharCode((content[at]! << 8) | content[at + 1]!);
  return text;
}
