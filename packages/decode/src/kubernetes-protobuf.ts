/**
 * An object as kube-apiserver stores the built-in kinds: `k8s\0`, and then a message whose field 1 has the API version
 * and the kind, and whose field 2 is the object.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { type FieldType, type Schema, schemaOf } from "./kubernetes-fields.ts";
import { byNumber, bytesAt, type Field, guessField, numbered, splitFields } from "./protobuf.ts";
import { Budget, type Entry, literal, map, plainTextOf, type Tree, text, textOrBytes, Undecodable } from "./tree.ts";

export type ObjectType = { readonly apiVersion: string; readonly kind: string };

/** The last second of the year 9999. */
const MAX_SECONDS = 253_402_300_799n;

/** `envelope` is what follows the signature. Its rest may be damaged. Undefined if it names no kind. */
export function objectTypeOf(envelope: Uint8Array): ObjectType | undefined {
  // It comes first, and is short.
  const budget = new Budget();
  const type = bytesAt(splitFields(envelope.subarray(0, 1024), budget).fields, 1) ?? EMPTY_BYTES;
  const { fields } = splitFields(type, budget);
  const [apiVersion, kind] = [1, 2].map((number) => plainTextOf(bytesAt(fields, number) ?? EMPTY_BYTES));
  return apiVersion !== undefined && kind ? { apiVersion, kind } : undefined;
}

/** The object's fields, without its type. @throws Undecodable */
export function readObject(envelope: Uint8Array, { apiVersion, kind }: ObjectType, budget: Budget): Entry[] {
  const outer = splitFields(envelope, budget);
  const { fields, isComplete } = splitFields(bytesAt(outer.fields, 2) ?? EMPTY_BYTES, budget);
  if (!outer.isComplete || !isComplete) throw new Undecodable("it is damaged or cut short");
  return entriesOf(fields, schemaOf(apiVersion, kind), budget);
}

function entriesOf(fields: readonly Field[], schema: Schema, budget: Budget): Entry[] {
  return [...byNumber(fields)].flatMap(([number, group]): Entry[] => {
    const [name, type] = schema[number] ?? [undefined, "unknown"];
    // Kubernetes also writes the strings and times that are not set.
    const isUnset = (type === "string" || type === "time") && group.length === 1 && isEmpty(group[0]!);
    if (isUnset && !name?.endsWith("[]")) return [];
    const pairs = type === "map" ? group.map((field) => pairOf(field, budget)) : undefined;
    if (name !== undefined && pairs?.every((pair) => pair !== undefined)) return [[name, map(pairs)]];
    const items = group.map((field) => typed(field, type, budget) ?? guessField(field, budget, 0).tree);
    if (name === undefined) return [numbered(number, items)];
    return name.endsWith("[]") ? [[name.slice(0, -2), { kind: "list", items }]] : items.map((item) => [name, item]);
  });
}

/** Undefined if the field does not have that type. */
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

/** Seconds and nanoseconds. Kubernetes keeps at most microseconds. */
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
