/** The JSON Lines that `quorate dump` and the dashboard write, and that `quorate load` and the dashboard read. */
import { base64Decode, base64Encode, concatBytes, messageOf } from "@quorate/base";
import type { Client } from "../client.ts";
import { invalidArgument } from "../core/errors.ts";
import type { Entry } from "../entry.ts";
import { type Line, linesOf, utf8Of } from "./lines.ts";

type DumpedKey = { readonly key: Uint8Array; readonly value: Uint8Array; readonly ttl: number | undefined };

export type DumpRow = DumpedKey & { readonly line: number };

/** The fields that a line may have. The last four come from `get --json`. They cannot be restored, and are ignored. */
const FIELDS = ["key", "value", "ttl", "createRevision", "modRevision", "version", "lease"];
const EXAMPLE = '{"key": "a", "value": "b"}';
/** The longest lease TTL that etcd allows, in seconds. */
const MAX_TTL = 9_000_000_000;
const encoder = new TextEncoder();

/** Converts entries to the objects of a dump, one for each line. The first `stripped` bytes of each key are omitted. */
export async function dumpRecordsOf(db: Client, page: readonly Entry[], stripped: number): Promise<object[]> {
  const ttls = await ttlsOf(db, page);
  return page.map(({ keyBytes, value, lease }) => {
    return { key: fieldOf(keyBytes.subarray(stripped)), value: fieldOf(value), ttl: ttls.get(lease) };
  });
}

/**
 * Parses a dump, and prepends `prefix` to each key.
 * @throws `InvalidArgument` with the line number if a line is invalid.
 */
export async function* dumpRowsOf(
  chunks: AsyncIterable<Uint8Array>,
  prefix: Uint8Array,
): AsyncGenerator<DumpRow, void> {
  for await (const line of linesOf(chunks)) {
    // Some Windows tools end a file with Ctrl-Z.
    if (line.text !== "" && line.text !== "\x1a") yield rowOf(line, prefix);
  }
}

function fieldOf(bytes: Uint8Array): string | { readonly base64: string } {
  return utf8Of(bytes) ?? { base64: base64Encode(bytes).padEnd(Math.ceil(bytes.length / 3) * 4, "=") };
}

/** Looks up the remaining TTLs of the entries' leases. A lease that has ended since the entries were read gets 1 s. */
async function ttlsOf(db: Client, page: readonly Entry[]): Promise<Map<bigint | undefined, number>> {
  const leases = [...new Set(page.flatMap(({ lease }) => lease ?? []))];
  const infos = await Promise.all(leases.map((lease) => db.leases.get(lease)));
  return new Map(leases.map((lease, i) => [lease, Math.max(1, infos[i]?.ttl ?? 0)]));
}

function rowOf({ number, text }: Line, prefix: Uint8Array): DumpRow {
  try {
    const { key, value, ttl } = parseDumpedKey(text);
    if (key.length + prefix.length === 0) throw invalidArgument("the key is empty");
    return { key: prefix.length === 0 ? key : concatBytes([prefix, key]), value, ttl, line: number };
  } catch (error) {
    throw invalidArgument(`line ${number}: ${messageOf(error)}`);
  }
}

/** Parses one line. Error messages never quote the line, because it may contain a secret. */
function parseDumpedKey(line: string): DumpedKey {
  if (line.startsWith("["))
    throw invalidArgument("expected one object per line, not an array; jq -c '.[]' converts one");
  const record = parseJson(line);
  if (!isObject(record)) throw invalidArgument(`expected an object such as ${EXAMPLE}`);
  const unknown = Object.keys(record).find((name) => !FIELDS.includes(name));
  if (unknown !== undefined)
    throw invalidArgument(`unknown field ${JSON.stringify(unknown.slice(0, 40))}; the fields are key, value and ttl`);
  const ttl = record["ttl"] ?? undefined;
  if (ttl !== undefined && (typeof ttl !== "number" || !Number.isInteger(ttl) || ttl < 1 || ttl > MAX_TTL))
    throw invalidArgument(`"ttl" must be a whole number of seconds, from 1 to ${MAX_TTL}`);
  return { key: bytesIn(record, "key"), value: bytesIn(record, "value"), ttl };
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    throw invalidArgument(`it is not valid JSON; each line must be a complete object, such as ${EXAMPLE}`);
  }
}

function bytesIn(record: Readonly<Record<string, unknown>>, name: string): Uint8Array {
  const field = record[name];
  if (field === undefined) throw invalidArgument(`"${name}" is missing`);
  if (typeof field === "string") {
    if (/\p{Surrogate}/u.test(field))
      throw invalidArgument(`"${name}" has half of a surrogate pair, which UTF-8 lacks`);
    return encoder.encode(field);
  }
  const base64 = isObject(field) && Object.keys(field).length === 1 ? field["base64"] : undefined;
  if (typeof base64 !== "string")
    throw invalidArgument(`"${name}" must be a string, or {"base64": "..."}; put quotes around a number or JSON text`);
  const bytes = base64Decode(base64);
  if (bytes === undefined) throw invalidArgument(`"${name}" is not valid base64`);
  return bytes;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
