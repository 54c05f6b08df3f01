/** Values as a Go program prints them: with encoding/json, and with %q. */
import { latin1FromBytes, toHex } from "@quorate/base";
import { base64Of, utf8Of } from "../text.ts";

/** These fields of etcd's messages are in snake case in etcdctl's JSON. */
const SNAKE_CASE = /^(clusterId|memberId|(create|mod|compact)Revision|prevKvs?|rangeEnd|response[A-Z]\w+)$/;
/** Fields of Quorate and of later releases, which etcdctl 3.5 does not know. */
const UNKNOWN =
  /^(historyId|historyCopy|isHistory\w+|hasStartedEmpty|storageVersion|dbSizeQuota|downgradeInfo|hashRevision)$/;
/** One well-formed character of UTF-8, or else one byte. */
const CHARACTER = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ !#-[\]-~]/g;
const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u;
const ESCAPED = '\x07\b\f\n\r\t\v"\\';
const ESCAPES = 'abfnrtv"\\';

/** Formats JSON as Go does: 64-bit IDs are exact numbers, and bytes are base64. Undefined fields are left out. */
export function goJson(value: unknown): string {
  if (typeof value === "string")
    return JSON.stringify(value).replaceAll(/[<>&\u2028\u2029]/g, (one) => `\\u${hex(one.charCodeAt(0), 4)}`);
  if (typeof value !== "object" || value === null) return String(value);
  if (value instanceof Uint8Array) return `"${base64Of(value)}"`;
  if (Array.isArray(value)) return `[${value.map(goJson).join(",")}]`;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return `{${fields.map(([name, field]) => `"${name}":${goJson(field)}`).join(",")}}`;
}

/** Converts a decoded message to the shape that Go prints: etcd's field names, and no fields with a zero value. */
export function goMessage(message: object | undefined): object {
  // A response header has all its fields in snake case. For example, a header has `raft_term`, but a Status response
  // has `raftTerm`.
  const isHeader = message !== undefined && "clusterId" in message;
  const fields = Object.entries(message ?? {}).flatMap(([name, value]) => {
    if (!value || value.length === 0 || UNKNOWN.test(name)) return [];
    if (name === "response") return [["Response", goMessage({ [value.kind]: value.value })]];
    const goName = isHeader || SNAKE_CASE.test(name) ? name.replaceAll(/[A-Z]/g, "_$&").toLowerCase() : name;
    return [[goName, Array.isArray(value) ? value.map(goValue) : goValue(value)]];
  });
  return Object.fromEntries(fields);
}

function goValue(value: unknown): unknown {
  return typeof value === "object" && value !== null && !(value instanceof Uint8Array) ? goMessage(value) : value;
}

/** Quotes exactly as Go's %q does. `goQuote` differs, because it escapes text as JSON does. */
export function percentQ(data: string | Uint8Array): string {
  const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data;
  return `"${latin1FromBytes(bytes).replaceAll(CHARACTER, (one, at) => escaped(bytes.subarray(at, at + one.length)))}"`;
}

function escaped(bytes: Uint8Array): string {
  const character = utf8Of(bytes) ?? "";
  const code = character.codePointAt(0) ?? 0;
  if (character !== "" && ESCAPED.includes(character)) return `\\${ESCAPES[ESCAPED.indexOf(character)]}`;
  if (code < 0x80) return toHex(bytes).replaceAll(/../g, "\\x$&");
  if (PRINTABLE.test(character)) return character;
  return code > 0xffff ? `\\U${hex(code, 8)}` : `\\u${hex(code, 4)}`;
}

function hex(code: number, digits: number): string {
  return code.toString(16).padStart(digits, "0");
}
