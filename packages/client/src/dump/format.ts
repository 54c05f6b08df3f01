/** The JSON Lines that `quorate dump` and the dashboard write, and that `quorate load` and the dashboard read. */
import { base64Decode, concatBytes, crc32c, decodeUtf8, idFromHex, idToHex, messageOf } from "@quorate/base";
import type { Client } from "../client.ts";
import type { Identity } from "../core/endpoints/identity.ts";
import { invalidArgument } from "../core/errors.ts";
import type { SavedKey, SavedLease } from "../core/lease-rules.ts";
import type { Entry } from "../entry.ts";
import { askHistory } from "../restored-leases.ts";
import { type Line, linesOf } from "./lines.ts";

export type DumpRow = SavedKey & { readonly line: number };

type Fields = Readonly<Record<string, unknown>>;

/** The last line of a dump that has failed. Earlier releases refuse it too, because they do not know its field. */
export const FAILED_DUMP: object = { error: "the dump is incomplete" };

/** The fields that a line may have. The last three come from `get --json`, and cannot be restored. */
const FIELDS = ["key", "value", "ttl", "lease", "origin", "createRevision", "modRevision", "version"];
/** The cluster ID, the history ID and a checksum of the key. Lines can be filtered, so each line has its own origin. */
const ORIGIN = /^([\da-f]{1,16})-([\da-f]{1,16})-([\da-f]{1,8})$/;
const EXAMPLE = '{"key": "a", "value": "b"}';
/** The longest lease TTL that etcd allows, in seconds. */
const MAX_TTL = 9_000_000_000;
const encoder = new TextEncoder();

/** Converts entries to the objects of a dump, one for each line. The first `stripped` bytes of each key are omitted. */
export async function dumpRecordsOf(db: Client, page: readonly Entry[], stripped: number): Promise<object[]> {
  const ttls = await ttlsOf(db, page);
  const history = ttls.size > 0 ? await askHistory(db) : undefined;
  return page.map(({ keyBytes, value, lease }) => {
    const record = { key: fieldOf(keyBytes.subarray(stripped)), value: fieldOf(value) };
    if (lease === undefined) return record;
    const origin = originOf(history!, keyBytes);
    return { ...record, ttl: ttls.get(lease), lease: idToHex(BigInt.asUintN(64, lease)), origin };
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
  return decodeUtf8(bytes) ?? { base64: bytes.toBase64() };
}

/** Looks up the granted TTLs of the entries' leases. The TTL of a lease that has ended is unknown. */
async function ttlsOf(db: Client, page: readonly Entry[]): Promise<Map<bigint, number | undefined>> {
  const leases = [...new Set(page.flatMap(({ lease }) => lease ?? []))];
  const infos = await Promise.all(leases.map((lease) => db.leases.get(lease)));
  return new Map(leases.map((lease, i) => [lease, infos[i]?.grantedTtl]));
}

function originOf({ clusterId, historyId }: Identity, key: Uint8Array): string {
  return [clusterId, historyId, BigInt(crc32c(key))].map(idToHex).join("-");
}

/** Parses one line. Error messages never quote the line, because it may contain a secret. */
function rowOf({ number, text }: Line, prefix: Uint8Array): DumpRow {
  try {
    const record = recordOf(text);
    const key = prefix.length === 0 ? bytesIn(record, "key") : concatBytes([prefix, bytesIn(record, "key")]);
    const value = bytesIn(record, "value");
    if (key.length === 0) throw invalidArgument("the key is empty");
    return { key, value, lease: leaseIn(record, key), line: number };
  } catch (error) {
    throw invalidArgument(`line ${number}: ${messageOf(error)}`);
  }
}

function recordOf(line: string): Fields {
  if (line.startsWith("["))
    throw invalidArgument("expected one object per line, not an array; jq -c '.[]' converts one");
  const record = parseJson(line);
  if (!isObject(record)) throw invalidArgument(`expected an object such as ${EXAMPLE}`);
  if ("error" in record)
    throw invalidArgument(
      "the dump is incomplete, because the command that wrote it failed; repeat it, or delete this line to load a part",
    );
  const unknown = Object.keys(record).find((name) => !FIELDS.includes(name));
  if (unknown !== undefined)
    throw invalidArgument(`unknown field ${JSON.stringify(unknown.slice(0, 40))}; the fields are key, value and ttl`);
  return record;
}

/** @param key the name under which the key will be written. */
function leaseIn(record: Fields, key: Uint8Array): SavedLease | undefined {
  const [id, ttl] = [leaseIdIn(record), ttlIn(record)];
  if (id === undefined) return ttl === undefined ? undefined : { id, ttl };
  const { origin, modRevision } = record;
  if (origin !== undefined) return { id, ttl, history: historyIn(origin, key) };
  const isRevision = typeof modRevision === "number" && Number.isSafeInteger(modRevision) && modRevision > 0;
  return { id, ttl, revision: isRevision ? modRevision : undefined };
}

function ttlIn(record: Fields): number | undefined {
  const ttl = record["ttl"] ?? undefined;
  if (ttl === undefined || (typeof ttl === "number" && Number.isInteger(ttl) && ttl >= 1 && ttl <= MAX_TTL)) return ttl;
  throw invalidArgument(`"ttl" must be a whole number of seconds, from 1 to ${MAX_TTL}`);
}

/** etcdctl prints a lease ID as a number, and 0 for a key without a lease. */
function leaseIdIn(record: Fields): bigint | undefined {
  const field = record["lease"] || 0;
  const id = typeof field === "string" ? idFromHex(field) : Number.isInteger(field) ? BigInt(Number(field)) : undefined;
  if (id === undefined) throw invalidArgument('"lease" must be the ID of a lease, in hexadecimal');
  return BigInt.asIntN(64, id) || undefined;
}

/** Returns the history of an origin, or undefined if the key has another name now. */
function historyIn(origin: unknown, key: Uint8Array): Identity | undefined {
  const parts = typeof origin === "string" ? ORIGIN.exec(origin) : null;
  if (parts === null) throw invalidArgument('"origin" is not as a dump writes it');
  const [clusterId = 0n, historyId = 0n, checksum] = parts.slice(1).map(idFromHex);
  return checksum === BigInt(crc32c(key)) ? { clusterId, historyId } : undefined;
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    throw invalidArgument(`it is not valid JSON; each line must be a complete object, such as ${EXAMPLE}`);
  }
}

function bytesIn(record: Fields, name: string): Uint8Array {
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

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}
