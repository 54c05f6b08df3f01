/** Formats a client's request and its result on one line. Bytes that are not printable are shown in hexadecimal. */
import { idToHex, unreachable } from "@quorate/base";
import type {
  Compare,
  KeyValue,
  PutRequest,
  RangeRequest,
  RequestOp,
  ResponseHeader,
  TxnRequest,
} from "@quorate/proto";
import type { Answer, Call } from "./history.ts";
import { callOf, writesIn } from "./txn-parts.ts";

const MAX_BYTES = 32;
const MAX_ITEMS = 3;
const RELATIONS = ["=", ">", "<", "!="] as const;

/** Whether the call may change the keyspace. A transaction without puts and deletes does not. */
export function isWrite(call: Call): boolean {
  if (call.kind === "txn") return writesIn(call).length > 0;
  return call.kind !== "range" && call.kind !== "leaseTimeToLive" && call.kind !== "leaseKeepAlive";
}

export function describeCall(call: Call): string {
  switch (call.kind) {
    case "range":
      return describeRange(call.request);
    case "put":
      return describePut(call.request);
    case "deleteRange":
      return `delete ${interval(call.request)}`;
    case "txn":
      return describeTxn(call.request);
    case "compact":
      return `compact at ${call.request.revision}`;
    case "leaseGrant":
      return `grant lease ${idToHex(call.request.ID)} for ${call.request.TTL} s`;
    case "leaseRevoke":
      return `revoke lease ${idToHex(call.request.ID)}`;
    case "leaseKeepAlive":
      return `keep lease ${idToHex(call.request.ID)}`;
    case "leaseTimeToLive":
      return `time to live of lease ${idToHex(call.request.ID)}`;
    default:
      return unreachable(call);
  }
}

/** @param answer undefined if there was no response. */
export function describeAnswer(answer: Answer | undefined): string {
  if (answer === undefined) return "no answer";
  switch (answer.kind) {
    case "range":
      return describeKvs(answer.response.kvs, answer.response.count) + atRevision(answer.response.header);
    case "put":
    case "compact":
    case "leaseRevoke":
      return `done${atRevision(answer.response.header)}`;
    case "deleteRange":
      return `${answer.response.deleted} deleted${atRevision(answer.response.header)}`;
    case "txn":
      return (answer.response.succeeded ? "succeeded" : "took the else branch") + atRevision(answer.response.header);
    case "leaseGrant":
    case "leaseKeepAlive":
    case "leaseTimeToLive":
      return `${answer.response.TTL} s${atRevision(answer.response.header)}`;
    case "refused":
      return `refused: ${answer.message}`;
    case "unknown":
      return `unknown: ${answer.message}`;
    default:
      return unreachable(answer);
  }
}

function describePut({ key, value, lease }: PutRequest): string {
  return `put ${text(key)} = ${text(value)}${lease === 0n ? "" : ` of lease ${idToHex(lease)}`}`;
}

function describeRange(request: RangeRequest): string {
  const revision = request.revision > 0 ? ` at revision ${request.revision}` : "";
  const limit = request.limit > 0 ? ` limit ${request.limit}` : "";
  return `get ${interval(request)}${revision}${limit}${request.serializable ? ", serializable" : ""}`;
}

function describeTxn(request: TxnRequest): string {
  const conditions = abbreviate(request.compare.map(describeCompare), " and ");
  const success = abbreviate(request.success.map(describeOp), ", ");
  const failure = request.failure.length === 0 ? "" : ` else ${abbreviate(request.failure.map(describeOp), ", ")}`;
  return `txn ${conditions === "" ? "" : `if ${conditions} `}then ${success === "" ? "nothing" : success}${failure}`;
}

function describeOp(op: RequestOp): string {
  const call = callOf(op);
  if (call === undefined) return "nothing";
  return call.kind === "txn" ? `(${describeCall(call)})` : describeCall(call);
}

function describeCompare({ targetUnion: operand, result, ...keys }: Compare): string {
  const value = operand?.kind === "value" ? text(operand.value) : `${operand?.value ?? "?"}`;
  return `${operand?.kind ?? "?"}(${interval(keys)}) ${RELATIONS[result]} ${value}`;
}

function interval({ key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array | undefined }): string {
  if (rangeEnd === undefined || rangeEnd.length === 0) return text(key);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return `[${text(key)}, ${isOpen ? "end" : text(rangeEnd)})`;
}

function describeKvs(kvs: readonly KeyValue[], count: number): string {
  const [first] = kvs;
  if (first === undefined) return count === 0 ? "nothing" : `${count} keys`;
  const shown = kvs.map((kv) => `${text(kv.key)} = ${text(kv.value)}`);
  return kvs.length === 1
    ? `${shown[0]} of revision ${first.modRevision}`
    : `${count} keys: ${abbreviate(shown, ", ")}`;
}

function atRevision(header: ResponseHeader | undefined): string {
  return header === undefined ? "" : ` (at revision ${header.revision})`;
}

function abbreviate(items: readonly string[], separator: string): string {
  const shown = items.slice(0, MAX_ITEMS).join(separator);
  return items.length <= MAX_ITEMS ? shown : `${shown} and ${items.length - MAX_ITEMS} more`;
}

function text(bytes: Uint8Array): string {
  const shown = bytes.subarray(0, MAX_BYTES);
  const isText = shown.every((byte) => byte >= 0x20 && byte < 0x7f);
  const body = isText ? String.fromCharCode(...shown) : `0x${shown.toHex()}`;
  return bytes.length > MAX_BYTES ? `${body}... (${bytes.length} bytes)` : body;
}
