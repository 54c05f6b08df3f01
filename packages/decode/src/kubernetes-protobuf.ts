/**
 * Decodes the protobuf format in which kube-apiserver stores built-in kinds. The signature `k8s\0` is followed by an
 * envelope message, whose field 1 has the API version and the kind, and whose field 2 is the object.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { type FieldType, type Schema, schemaOf } from "./kubernetes-fields.ts";
import { byNumber, bytesAt, type Field, guessField, numbered, splitFields } from "./protobuf.ts";
import { Budget, type Entry, literal, map, plainTextOf, type Tree, text, textOrBytes, Undecodable } from "./tree.ts";

export type ObjectType = { readonly apiVersion: string; readonly kind: string };

/** The last second of the year 9999. */
const MAX_SECONDS = 253_402_300_799n;

/**
 * Reads the API version and kind from the envelope, even if the object after them is damaged. Returns undefined if the
 * envelope names no kind.
 */
export function objectTypeOf(envelope: Uint8Array): ObjectType | undefined {
  // The type is the envelope's first field and is short, so only the start of the envelope is parsed.
  const budget = new Budget();
  const type = bytesAt(splitFields(envelope.subarray(0, 1024), budget).fields, 1) ?? EMPTY_BYTES;
  const { fields } = splitFields(type, budget);
  const [apiVersion, kind] = [1, 2].map((number) => plainTextOf(bytesAt(fields, number) ?? EMPTY_BYTES));
  return apiVersion !== undefined && kind ? { apiVersion, kind } : undefined;
}

/**
 * Decodes the object's fields, apart from `apiVersion` and `kind`.
 * @throws Undecodable
 */
export function readObject(envelope: Uint8Array, { apiVersion, kind }: ObjectType, budget: Budget): Entry[] {
  const outer = splitFields(envelope, budget);
  const { fields, isComplete } = splitFields(bytesAt(outer.fields, 2) ?? EMPTY_BYTES, budget);
  if (!outer.isComplete || !isComplete) throw new Undecodable("it is damaged or cut short");
  return entriesOf(fields, schemaOf(apiVersion, kind), budget);
}

function entriesOf(fields: readonly Field[], schema: Schema, budget: Budget): Entry[] {
  return [...byNumber(fields)].flatMap(([number, group]): Entry[] => {
    const [name, type] = schema[number] ?? [undefined, "unknown"];
    // Kubernetes encodes unset strings and times as empty fields. Leave them out.
    const isUnset = (type === "string" || type === "time") && group.length === 1 && isEmpty(group[0]!);
    if (isUnset && !name?.endsWith("[]")) return [];
    const pairs = type === "map" ? group.map((field) => pairOf(field, budget)) : undefined;
    if (name !== undefined && pairs?.every((pair) => pair !== undefined)) return [[name, map(pairs)]];
    const items = group.map((field) => typed(field, type, budget) ?? guessField(field, budget, 0).tree);
    if (name === undefined) return [numbered(number, items)];
    return name.endsWith("[]") ? [[name.slice(0, -2), { kind: "list", items }]] : items.map((item) => [name, item]);
  });
}

/** Decodes a field as the type from its schema. Returns undefined if the caller must guess the type instead. */
function typed(field: Field, type: FieldType, budget: Budget): Tree | undefined {
  if (field.wire === "varint") return type === "bool" && field.value < 2n ? literal(field.value === 1n) : undefined;
  if (field.wire === "fixed") return undefined;
  if (type === "string") return textOrBytes(field.value);
  if (type !== "time" && typeof type === "string") return undefined;
  const { fields, isComplete } = splitFields(field.value, budget);
  if (!isComplete) return undefined;
  return type === "time" ? timeOf(fields) : map(entriesOf(fields, type, budget));
}

function pairOf(field: Field, budget: Budget): Entry | undefined {
  if (field.wire !== "bytes") return undefined;
  const { fields, isComplete } = splitFields(field.value, budget);
  const name = plainTextOf(bytesAt(fields, 1) ?? EMPTY_BYTES);
  return isComplete && name !== undefined ? [name, textOrBytes(bytesAt(fields, 2) ?? EMPTY_BYTES)] : undefined;
}

/** Formats a timestamp from its seconds (field 1) and nanoseconds (field 2). Kubernetes stores at most microseconds. */
function timeOf(fields: readonly Field[]): Tree | undefined {
  const [seconds = 0n, nanos = 0n] = [1, 2].map((number) => fields.find((field) => field.number === number)?.value);
  if (typeof seconds !== "bigint" || typeof nanos !== "bigint" || seconds > MAX_SECONDS || nanos > 999_999_999n)
    return undefined;
  const fraction = nanos === 0n ? "" : `.${String(nanos).padStart(9, "0").replace(/000$/, "")}`;
  return text(new Date(Number(seconds) * 1000).toISOString().replace(".000", fraction));
}

function isEmpty(field: Field): boolean {
  return field.wire === "bytes" && field.value.length === 0;
}
