/**
 * Decodes protobuf without a schema, and shows the fields by number. The wire format does not say whether a field's
 * bytes are a string or a message, nor whether a value is protobuf at all. Both are guessed from a score, called the
 * evidence (see `Guess` in tree.ts).
 */
import {
  type Budget,
  type Entry,
  EVIDENCE_PER_CHARACTER,
  type Guess,
  isControl,
  literal,
  map,
  plainTextOf,
  type Tree,
  text,
} from "./tree.ts";

export type Field = { readonly number: number } & (
  | { readonly wire: "varint"; readonly value: bigint }
  | { readonly wire: "fixed" | "bytes"; readonly value: Uint8Array }
);

/** The fields of a message. If a field is malformed, the list ends before it and `isComplete` is false. */
export type Fields = { readonly fields: readonly Field[]; readonly isComplete: boolean };

/**
 * Fields nested deeper than this are not parsed as nested messages. That bounds the work, since each level rescans the
 * bytes.
 */
const MAX_GUESSED_DEPTH = 32;
const MAX_TAG = 2n ** 32n - 1n;
const FIXED_BYTES: Readonly<Record<number, number>> = { 1: 8, 5: 4 };
/**
 * The points that add up to the evidence that some bytes are protobuf. A field scores well if its number is slightly
 * above the previous field's number, because encoders write fields in order and schemas leave few gaps.
 */
const EVIDENCE = { nextNumber: 5, nearNumber: 3, farNumber: -5, smallValue: 1, length: 3, nested: 4 } as const;
const NEAR = 4;
const ESCAPE = 0x1b;
const LINE_FEED = 0x0a;

/**
 * Tries to decode the bytes as a protobuf message, and returns undefined if they are not one.
 * @throws Undecodable if the value has too many fields.
 */
export function guessProtobuf(bytes: Uint8Array, budget: Budget): Guess | undefined {
  // Text often parses as protobuf by accident, so require at least one control character. In protobuf, small tags and
  // lengths are such characters. NUL and ESC do not count, because text may use NUL as a separator and ESC for colours.
  const hasFraming = bytes.some((byte) => isControl(byte) && byte !== 0 && byte !== ESCAPE);
  return hasFraming ? guessMessage(bytes, budget, 0) : undefined;
}

export function splitFields(bytes: Uint8Array, budget: Budget): Fields {
  const fields: Field[] = [];
  const cursor = { bytes, at: 0 };
  while (cursor.at < bytes.length) {
    budget.spend(0);
    const field = readField(cursor);
    if (field === undefined) return { fields, isComplete: false };
    fields.push(field);
  }
  return { fields, isComplete: true };
}

/** Returns the contents of the first field with this number, or undefined if it is missing or not length-delimited. */
export function bytesAt(fields: readonly Field[], number: number): Uint8Array | undefined {
  const field = fields.find((candidate) => candidate.number === number);
  return field?.wire === "bytes" ? field.value : undefined;
}

export function guessField(field: Field, budget: Budget, depth: number): Guess {
  if (field.wire === "varint")
    return { tree: literal(BigInt.asIntN(64, field.value)), evidence: field.value < 128n ? EVIDENCE.smallValue : 0 };
  const bytes = field.value;
  // A fixed-width field may be an integer or a float, so show it in hex.
  if (field.wire === "fixed")
    return { tree: { kind: "literal", text: `0x${Uint8Array.from(bytes).reverse().toHex()}` }, evidence: 0 };
  const plain = plainTextOf(bytes);
  // Text that starts with a line feed may really be a message with a string in field 1. The tag of that field is 0x0a,
  // which is a line feed. If the string has 32 to 126 bytes, its length is a printable character too.
  const mayBeMessage = (plain === undefined || bytes[0] === LINE_FEED) && depth < MAX_GUESSED_DEPTH;
  const nested = mayBeMessage ? guessMessage(bytes, budget, depth + 1) : undefined;
  if (nested !== undefined && nested.evidence >= EVIDENCE.nested)
    return { tree: nested.tree, evidence: EVIDENCE.length + nested.evidence };
  if (plain === undefined) return { tree: { kind: "bytes", bytes }, evidence: EVIDENCE.length };
  return { tree: text(plain), evidence: EVIDENCE.length + EVIDENCE_PER_CHARACTER * bytes.length };
}

/** Groups fields by number. The groups are in the order in which their numbers first appear. */
export function byNumber<T extends Pick<Field, "number">>(fields: readonly T[]): Map<number, T[]> {
  const groups = new Map<number, T[]>();
  for (const field of fields) {
    const group = groups.get(field.number);
    if (group === undefined) groups.set(field.number, [field]);
    else group.push(field);
  }
  return groups;
}

export function numbered(number: number, items: readonly Tree[]): Entry {
  return [String(number), items.length === 1 ? items[0]! : { kind: "list", items }];
}

function guessMessage(bytes: Uint8Array, budget: Budget, depth: number): Guess | undefined {
  const { fields, isComplete } = splitFields(bytes, budget);
  if (!isComplete) return undefined;
  let evidence = 0;
  const guesses = fields.map((field, i) => {
    const guess = guessField(field, budget, depth);
    evidence += guess.evidence + evidenceOfStep(field.number - (fields[i - 1]?.number ?? 0));
    return { number: field.number, tree: guess.tree };
  });
  const treesOf = (group: typeof guesses): Tree[] => group.map(({ tree }) => tree);
  return { tree: map([...byNumber(guesses)].map(([number, group]) => numbered(number, treesOf(group)))), evidence };
}

function evidenceOfStep(step: number): number {
  if (step < 0 || step > NEAR) return EVIDENCE.farNumber;
  return step <= 1 ? EVIDENCE.nextNumber : EVIDENCE.nearNumber;
}

type Cursor = { readonly bytes: Uint8Array; at: number };

/** Reads one field, or returns undefined if it is malformed. The obsolete group wire types count as malformed. */
function readField(cursor: Cursor): Field | undefined {
  const tag = readVarint(cursor);
  if (tag === undefined || tag < 8n || tag > MAX_TAG) return undefined;
  const [number, type] = [Number(tag >> 3n), Number(tag & 7n)];
  if (type === 0) {
    const value = readVarint(cursor);
    return value === undefined ? undefined : { number, wire: "varint", value };
  }
  const length = type === 2 ? readVarint(cursor) : FIXED_BYTES[type];
  if (length === undefined || length > cursor.bytes.length - cursor.at) return undefined;
  const start = cursor.at;
  cursor.at += Number(length);
  return { number, wire: type === 2 ? "bytes" : "fixed", value: cursor.bytes.subarray(start, cursor.at) };
}

/** Reads a varint. Returns undefined unless it has the shortest encoding, which real encoders always use. */
export function readVarint(cursor: Cursor): bigint | undefined {
  let value = 0n;
  for (let shift = 0n; shift < 64n; shift += 7n) {
    const byte = cursor.bytes[cursor.at++];
    if (byte === undefined || (byte === 0 && shift > 0n)) return undefined;
    value |= BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) return value >> 64n === 0n ? value : undefined;
  }
  return undefined;
}
