/**
 * Encodes the context of a ReadIndex request. It consists of `runId`, a random id that is new at each start of the
 * member, and the request's number.
 */
import { equalBytes } from "@quorate/base";

const NUMBER_BYTES = 8;

export function encodeReadContext(runId: Uint8Array, number: number): Uint8Array {
  const context = new Uint8Array(runId.length + NUMBER_BYTES);
  context.set(runId);
  new DataView(context.buffer).setBigUint64(runId.length, BigInt(number));
  return context;
}

/** Returns the request number in a ReadIndex context, or 0 if the request was sent before this member restarted. */
export function readNumberOf(context: Uint8Array, runId: Uint8Array): number {
  const isOwn = context.length === runId.length + NUMBER_BYTES && equalBytes(context.subarray(0, runId.length), runId);
  return isOwn ? Number(new DataView(context.buffer, context.byteOffset).getBigUint64(runId.length)) : 0;
}
