/** The request context of a ReadIndex round: the origin, which is random for each start, and the round's number. */
import { equalBytes } from "@quorate/base";

const NUMBER_BYTES = 8;

export function encodeReadContext(origin: Uint8Array, number: number): Uint8Array {
  const context = new Uint8Array(origin.length + NUMBER_BYTES);
  context.set(origin);
  new DataView(context.buffer).setBigUint64(origin.length, BigInt(number));
  return context;
}

/** Returns the round's number, or 0 for another origin: a response may arrive after a restart. */
export function readNumberOf(context: Uint8Array, origin: Uint8Array): number {
  const isOwn =
    context.length === origin.length + NUMBER_BYTES && equalBytes(context.subarray(0, origin.length), origin);
  return isOwn ? Number(new DataView(context.buffer, context.byteOffset).getBigUint64(origin.length)) : 0;
}
