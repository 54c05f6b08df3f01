/**
 * Reads certificate revocation lists (RFC 5280, 5.1), in PEM or DER, and tells whether they revoke a certificate. A
 * serial number is unique only within its issuer. As with etcd, signatures and expiry are not checked: the operator
 * vouches for the file.
 */
import { type DerElement, elementsIn, Tag } from "./der.ts";
import { contentOf, extensionIn, type Issuer, isSameIssuer, issuerOf, issuerOfCertificate } from "./issuer.ts";
import { blocksIn, isTruncated } from "./pem.ts";

/**
 * The revoked serial numbers, as `serialOf` formats them. `issuers` maps each number to the CAs that revoked it.
 * Without `issuers`, a number counts as revoked for every CA.
 */
export type RevokedSerials = ReadonlySet<string> & { readonly issuers?: ReadonlyMap<string, readonly Issuer[]> };

type Entry = { readonly serial: string; readonly issuer: Issuer };

const PEM_KIND = "X509 CRL";
const LIST_EXTENSIONS = 0xa0;
/** The entry extension certificateIssuer, 2.5.29.29. */
const CERTIFICATE_ISSUER = "551d1d";
const DIRECTORY_NAME = 0xa4;

/**
 * Parses a file of revocation lists.
 * @param text the file's content, one character per byte.
 * @throws if the file is invalid. The caller should put the file's name before the message, as in "FILE is truncated".
 */
export function revokedSerials(text: string): RevokedSerials {
  const blocks = blocksIn(text).filter(({ kind }) => kind === PEM_KIND);
  if (isTruncated(text)) throw new Error("is truncated: a PEM block has no END line");
  const issuers = new Map<string, Issuer[]>();
  try {
    const lists = blocks.length > 0 ? blocks.map(({ base64 }) => bytesOf(atob(base64))) : [bytesOf(text)];
    for (const { serial, issuer } of lists.flatMap(entriesOf)) {
      issuers.getOrInsert(serial, []).push(issuer);
    }
  } catch {
    throw new Error("holds no revocation list, or a damaged one");
  }
  return Object.defineProperty(new Set(issuers.keys()), "issuers", { value: issuers });
}

/**
 * Whether the list revokes a certificate, given in DER. If its issuer is unreadable, the serial number alone decides.
 */
export function isRevoked(revoked: RevokedSerials, serial: string, certificate: Uint8Array): boolean {
  if (!revoked.has(serial)) return false;
  try {
    const issuer = issuerOfCertificate(certificate);
    return revoked.issuers?.get(serial)?.some((listed) => isSameIssuer(listed, issuer)) ?? true;
  } catch {
    return true;
  }
}

/**
 * The canonical spelling of a serial number.
 * @param hex as Node shows it.
 */
export function serialOf(hex: string): string {
  return hex.toLowerCase().replace(/^0+(?=.)/, "");
}

function bytesOf(text: string): Uint8Array {
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

function entriesOf(bytes: Uint8Array): Entry[] {
  const [list] = elementsIn(bytes);
  const [content, algorithm, signature] = elementsIn(contentOf(list, Tag.Sequence));
  contentOf(algorithm, Tag.Sequence);
  contentOf(signature, Tag.BitString);
  const fields = elementsIn(contentOf(content, Tag.Sequence));
  // The revoked certificates follow an optional version, the algorithm, the issuer, and one or two timestamps.
  const first = fields.findIndex(isTime);
  if (first < 0) throw new Error("the list has no issue time");
  const revoked = fields.slice(first).find((field) => !isTime(field));
  if (revoked?.tag !== Tag.Sequence) return [];
  let issuer = issuerOf(
    fields[first - 1],
    fields.find(({ tag }) => tag === LIST_EXTENSIONS),
  );
  return elementsIn(revoked.content).map((entry) => {
    const [serial, , extensions] = elementsIn(contentOf(entry, Tag.Sequence));
    issuer = otherIssuerIn(extensions) ?? issuer;
    return { serial: serialOf(contentOf(serial, Tag.Integer).toHex()), issuer };
  });
}

/**
 * Returns the CA that a revocation entry names, if any. In a list that covers several CAs, that CA also applies to the
 * following entries (RFC 5280, 5.3.3).
 */
function otherIssuerIn(extensions: DerElement | undefined): Issuer | undefined {
  const name = extensionIn(extensions, CERTIFICATE_ISSUER).find(({ tag }) => tag === DIRECTORY_NAME);
  return name && issuerOf(elementsIn(name.content)[0], undefined);
}

function isTime({ tag }: DerElement): boolean {
  return tag === Tag.UtcTime || tag === Tag.GeneralizedTime;
}
