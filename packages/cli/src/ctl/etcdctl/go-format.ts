/** Values as a Go program prints them: with encoding/json, and with %q. */
import { quoteBytes } from "@quorate/base";

/** These fields of etcd's messages are in snake case in etcdctl's JSON. */
const SNAKE_CASE = /^(clusterId|memberId|(create|mod|compact)Revision|prevKvs?|rangeEnd|response[A-Z]\w+)$/;
/** Fields of Quorate and of later releases, which etcdctl 3.5 does not know. */
const UNKNOWN =
  /^(historyId|historyCopy|isHistory\w+|hasStartedEmpty|storageVersion|dbSizeQuota|downgradeInfo|hashRevision)$/;

/** Formats JSON as Go does: 64-bit IDs are exact numbers, and bytes are base64. Undefined fields are left out. */
export function goJson(value: unknown): string {
  if (typeof value === "string")
    return JSON.stringify(value).replaceAll(/[<>&\u2028\u2029]/g, (one) => `\\u${hex(one.charCodeAt(0), 4)}`);
  if (typeof value !== "object" || value === null) return String(value);
  if (value instanceof Uint8Array) return `"${value.toBase64()}"`;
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
  return quoteBytes(typeof data === "string" ? new TextEncoder().encode(data) : data);
}

function hex(code: number, digits: number): string {
  return code.toString(16).padStart(digits, "0");
}
