/** DER (ITU-T X.690), the encoding of certificates and revocation lists: nested elements of tag, length and content. */

export const Tag = {
  Boolean: 0x01,
  Integer: 0x02,
  BitString: 0x03,
  OctetString: 0x04,
  Null: 0x05,
  ObjectId: 0x06,
  Utf8String: 0x0c,
  UtcTime: 0x17,
  GeneralizedTime: 0x18,
  Sequence: 0x30,
  Set: 0x31,
} as const;

/** A length below this is encoded in one byte. Otherwise the first byte gives the number of length bytes. */
const LONG_LENGTH = 0x80;
/** Years before this are written with two digits (RFC 5280, 4.1.2.5). */
const LONG_YEARS = 2_050;

export function element(tag: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const head = [tag, ...lengthBytes(length)];
  const bytes = new Uint8Array(head.length + length);
  bytes.set(head);
  let at = head.length;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

/** Encodes a length in its shortest form, which Go requires. */
function lengthBytes(length: number): number[] {
  if (length < LONG_LENGTH) return [length];
  const bytes: number[] = [];
  for (let left = length; left > 0; left = Math.floor(left / 0x100)) bytes.unshift(left % 0x100);
  return [LONG_LENGTH | bytes.length, ...bytes];
}

export function sequence(...parts: readonly Uint8Array[]): Uint8Array {
  return element(Tag.Sequence, ...parts);
}

/**
 * A non-negative integer.
 * @param bytes big-endian.
 */
export function integer(bytes: Uint8Array): Uint8Array {
  const first = bytes.findIndex((byte) => byte !== 0);
  const shortest = first < 0 ? new Uint8Array(1) : bytes.subarray(first);
  // Prepend a zero byte if the top bit is set, because the number would otherwise be negative.
  const sign = (shortest[0] ?? 0) < 0x80 ? [] : [0];
  return element(Tag.Integer, new Uint8Array(sign), shortest);
}

export function boolean(value: boolean): Uint8Array {
  return element(Tag.Boolean, new Uint8Array([value ? 0xff : 0]));
}

export function octets(content: Uint8Array): Uint8Array {
  return element(Tag.OctetString, content);
}

/** A bit string without unused bits. */
export function bitString(content: Uint8Array): Uint8Array {
  return element(Tag.BitString, new Uint8Array(1), content);
}

export function text(value: string): Uint8Array {
  return element(Tag.Utf8String, new TextEncoder().encode(value));
}

export function time(ms: number): Uint8Array {
  const date = new Date(ms);
  const digits = `${date.toISOString().replace(/[-:T]/g, "").slice(0, 14)}Z`;
  const isLong = date.getUTCFullYear() >= LONG_YEARS;
  const written = new TextEncoder().encode(isLong ? digits : digits.slice(2));
  return element(isLong ? Tag.GeneralizedTime : Tag.UtcTime, written);
}

/** @param dotted such as 2.5.4.3. */
export function objectId(dotted: string): Uint8Array {
  const [first = 0, second = 0, ...rest] = dotted.split(".").map(Number);
  const bytes = [first * 40 + second];
  for (const arc of rest) {
    const groups = [arc & 0x7f];
    for (let left = arc >> 7; left > 0; left >>= 7) groups.unshift((left & 0x7f) | 0x80);
    bytes.push(...groups);
  }
  return element(Tag.ObjectId, new Uint8Array(bytes));
}

/** The content is a view of the input. */
export type DerElement = { readonly tag: number; readonly content: Uint8Array };

/**
 * Parses consecutive elements.
 * @throws if they are truncated or not DER.
 */
export function elementsIn(bytes: Uint8Array): DerElement[] {
  const elements: DerElement[] = [];
  for (let at = 0; at < bytes.length;) {
    const tag = bytes[at] ?? 0;
    const first = bytes[at + 1] ?? LONG_LENGTH;
    const more = first < LONG_LENGTH ? 0 : first - LONG_LENGTH;
    // No element reaches 4 GiB, and DER forbids indefinite lengths.
    if (first === LONG_LENGTH || more > 4) throw new Error("an element has no length");
    let length = more === 0 ? first : 0;
    for (const byte of bytes.subarray(at + 2, at + 2 + more)) length = length * 0x100 + byte;
    const start = at + 2 + more;
    if (start + length > bytes.length) throw new Error("an element is truncated");
    elements.push({ tag, content: bytes.subarray(start, start + length) });
    at = start + length;
  }
  return elements;
}
