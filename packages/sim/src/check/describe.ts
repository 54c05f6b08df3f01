/**
 * Formats operations, keys and values for violation messages, whose readers may know neither the checker nor the
 * workload.
 */
import { idToHex } from "@quorate/base";
import type { KeyValue } from "@quorate/proto";
import { describeCall } from "../history/describe-call.ts";
import type { History } from "../history/history.ts";

/**
 * Quotes bytes, with escapes for the unprintable ones.
 * @param most longer input is truncated.
 */
export function showBytes(bytes: Uint8Array, most = 32): string {
  const shown = bytes.subarray(0, most);
  const rest = bytes.length > shown.length ? `... (${bytes.length} bytes)` : "";
  let text = "";
  for (const byte of shown) {
    if (byte === 0) text += "\\0";
    else if (byte < 0x20 || byte > 0x7e) text += `\\x${byte.toString(16).padStart(2, "0")}`;
    else text += String.fromCharCode(byte);
  }
  return `"${text}"${rest}`;
}

export function showKv(kv: KeyValue | undefined): string {
  if (kv === undefined) return "nothing";
  const lease = kv.lease === 0n ? "" : `, lease ${kv.lease}`;
  const revisions = `created ${kv.createRevision}, modified ${kv.modRevision}, version ${kv.version}`;
  return `${showBytes(kv.key)} = ${showBytes(kv.value)} (${revisions}${lease})`;
}

/**
 * Describes an operation, as the subject of a sentence.
 * @param at its index in the history.
 */
export function nameOperation({ operations }: History, at: number): string {
  const { call, client, member, called, returned } = operations[at]!;
  const end = returned === undefined ? "and that never ended" : `and that ended at ${showMs(returned.ms)}`;
  return `operation #${at} (${describeCall(call)}), which client ${client} sent to member ${idToHex(member)} at ${showMs(called.ms)} ${end}`;
}

/** A short reference to an operation. */
export function shortName({ operations }: History, at: number): string {
  return `operation #${at} of client ${operations[at]!.client}`;
}

function showMs(ms: number): string {
  return `${Math.round(ms * 1000) / 1000} ms`;
}
