/** `dump`, and the lines that it writes and `load` reads. */
import { base64Decode } from "@quorate/base";
import type { Client, Entry } from "@quorate/client";
import { quote } from "@quorate/flags";
import { type Command, command } from "../command.ts";
import { usageError } from "../failure.ts";
import { counted, jsonBytes } from "../text.ts";
import { toggle } from "../values.ts";
import { inPages } from "./entries.ts";
import { ALWAYS_PREFIX } from "./range.ts";
import { GET_FLAGS } from "./read.ts";

export type DumpedKey = { readonly key: Uint8Array; readonly value: Uint8Array; readonly ttl: number | undefined };

/** The last four are what `get --json` adds. They cannot be restored, and are ignored. */
const FIELDS = ["key", "value", "ttl", "createRevision", "modRevision", "version", "lease"];
const EXAMPLE = '{"key": "a", "value": "b"}';
/** etcd's limit. */
const MAX_TTL = 9_000_000_000;
const encoder = new TextEncoder();

export const dump: Command = command({
  name: "dump",
  summary: "write keys as JSON Lines",
  about:
    "Writes all keys, or those with a prefix, as they are at one revision. A key with a lease gets the seconds that " +
    "it has left as its ttl. Users and history are not included: for a backup, use `quorate snapshot save`.",
  args: "[prefix]",
  flags: { prefix: ALWAYS_PREFIX, rev: GET_FLAGS.rev, stripPrefix: toggle("write the keys without the prefix") },
  examples: ["quorate dump config/ > config.jsonl"],
  async run({ connect, out }, [prefix = ""], { rev, stripPrefix }) {
    const db = await connect();
    const stripped = stripPrefix ? encoder.encode(prefix).length : 0;
    let count = 0;
    for await (const page of inPages(db.list({ prefix, revision: rev }))) {
      const ttls = await ttlsOf(db, page);
      for (const { keyBytes, value, lease } of page)
        out.json({ key: jsonBytes(keyBytes.subarray(stripped)), value: jsonBytes(value), ttl: ttls.get(lease) });
      await out.flush();
      count += page.length;
      out.progress(`dumped ${counted(count, "key")}`);
    }
    out.hint(`Dumped ${counted(count, "key")}.`);
  },
});

/** A lease that has ended since the dump's revision gets the shortest TTL. */
async function ttlsOf(db: Client, page: readonly Entry[]): Promise<Map<bigint | undefined, number>> {
  const leases = [...new Set(page.flatMap(({ lease }) => lease ?? []))];
  const infos = await Promise.all(leases.map((lease) => db.leases.get(lease)));
  return new Map(leases.map((lease, i) => [lease, Math.max(1, infos[i]?.ttl ?? 0)]));
}

/** Errors do not repeat the line, which may hold a secret. */
export function parseDumpedKey(line: string): DumpedKey {
  if (line.startsWith("[")) throw usageError("expected one object per line, not an array; jq -c '.[]' converts one");
  const record = parseJson(line);
  if (!isObject(record)) throw usageError(`expected an object such as ${EXAMPLE}`);
  const unknown = Object.keys(record).find((name) => !FIELDS.includes(name));
  if (unknown !== undefined)
    throw usageError(`unknown field ${quote(unknown.slice(0, 40))}; the fields are key, value and ttl`);
  const ttl = record["ttl"] ?? undefined;
  if (ttl !== undefined && (typeof ttl !== "number" || !Number.isInteger(ttl) || ttl < 1 || ttl > MAX_TTL))
    throw usageError(`"ttl" must be a whole number of seconds, from 1 to ${MAX_TTL}`);
  return { key: bytesIn(record, "key"), value: bytesIn(record, "value"), ttl };
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    throw usageError(`it is not valid JSON; each line must be a complete object, such as ${EXAMPLE}`);
  }
}

function bytesIn(record: Readonly<Record<string, unknown>>, name: string): Uint8Array {
  const field = record[name];
  if (field === undefined) throw usageError(`"${name}" is missing`);
  if (typeof field === "string") {
    if (/\p{Surrogate}/u.test(field)) throw usageError(`"${name}" has half of a surrogate pair, which UTF-8 lacks`);
    return encoder.encode(field);
  }
  const base64 = isObject(field) && Object.keys(field).length === 1 ? field["base64"] : undefined;
  if (typeof base64 !== "string")
    throw usageError(`"${name}" must be a string, or {"base64": "..."}; put quotes around a number or JSON text`);
  const bytes = base64Decode(base64);
  if (bytes === undefined) throw usageError(`"${name}" is not valid base64`);
  return bytes;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
