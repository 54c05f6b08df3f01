/** Keys that look like the names of Kubernetes pods. A key is computed from its number, so no load has to keep its keys in memory. */

const PATTERN = "/registry/pods/team-namespace-NNN/application-AAA-deployment-RRRRRRRR-PPPPPPPP";
const NAMESPACE_AT = PATTERN.indexOf("N");
const APPLICATION_AT = PATTERN.indexOf("A");
const REPLICA_SET_AT = PATTERN.indexOf("R");
const POD_AT = PATTERN.indexOf("P");
const NAMESPACES = 1_000;
const APPLICATIONS = 100;
const DIGITS = Buffer.from("0123456789abcdef");

export const KEY_BYTES: number = PATTERN.length;
/** The number of ranges that `namespaceGroup` divides the keys into. */
export const NAMESPACE_GROUPS: number = NAMESPACES / 10;

export type KeyRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

export const ALL_KEYS: KeyRange = prefixRange("/registry/pods/");

/** The keys of ten namespaces: about a hundredth of all. */
export function namespaceGroup(group: number): KeyRange {
  return prefixRange(PATTERN.slice(0, NAMESPACE_AT) + String(group).padStart(2, "0"));
}

/** Returns the `namespaceGroup` that has the key of `number`. */
export function groupOf(number: number): number {
  return Number(String.fromCharCode(...keyOf(number).subarray(NAMESPACE_AT, NAMESPACE_AT + 2)));
}

/** Numbers below 2^32 have distinct keys, and consecutive numbers have keys in random order. */
export function keyOf(number: number): Uint8Array {
  const key = new TextEncoder().encode(PATTERN);
  overwriteKey(key, 0, number);
  return key;
}

/** Turns the key at offset `at` into the key of `number`. */
export function overwriteKey(bytes: Uint8Array, at: number, number: number): void {
  const pod = scramble(number);
  const deployment = (scramble(pod) >>> 2) % (NAMESPACES * APPLICATIONS);
  writeThreeDigits(bytes, at + NAMESPACE_AT, deployment % NAMESPACES);
  writeThreeDigits(bytes, at + APPLICATION_AT, Math.floor(deployment / NAMESPACES));
  writeHex(bytes, at + REPLICA_SET_AT, scramble(deployment));
  writeHex(bytes, at + POD_AT, pod);
}

/** A permutation of the 32-bit integers: each step can be inverted. */
function scramble(value: number): number {
  let bits = value;
  for (let i = 0; i < 3; i++) bits = Math.imul(bits ^ (bits >>> 15), 0x9e3779b1);
  return bits ^ (bits >>> 15);
}

function writeThreeDigits(bytes: Uint8Array, at: number, value: number): void {
  for (let i = 2, rest = value; i >= 0; i--, rest = (rest / 10) | 0) bytes[at + i] = DIGITS[rest % 10] as number;
}

function writeHex(bytes: Uint8Array, at: number, value: number): void {
  for (let i = 0; i < 8; i++) bytes[at + i] = DIGITS[(value >>> (4 * i)) & 15] as number;
}

function prefixRange(prefix: string): KeyRange {
  const key = new TextEncoder().encode(prefix);
  return { key, rangeEnd: key.map((byte, i) => (i === key.length - 1 ? byte + 1 : byte)) };
}
