/** HPACK's Huffman coding of strings. Only strings that a correct encoder could have written are decoded. */

import { latin1FromBytes } from "@quorate/base";
import { CODE_LENGTHS, CODES, DEAD, HAS_SYMBOL, MAY_END, stepAt } from "./huffman-table.ts";

/** Holds the bytes of a short string while it is decoded. */
const SCRATCH = new Uint8Array(2_048);

/** Returns the encoded size of `text` (latin1), in bytes. */
export function huffmanLength(text: string): number {
  let bits = 0;
  for (let i = 0; i < text.length; i++) bits += CODE_LENGTHS[text.charCodeAt(i)]!;
  return (bits + 7) >>> 3;
}

/** Encodes `text` (latin1) into `out` at `at`, and returns the end. The caller reserves `huffmanLength` bytes. */
export function huffmanEncode(text: string, out: Uint8Array, at: number): number {
  let end = at;
  let pending = 0;
  let bits = 0;
  for (let i = 0; i < text.length; i++) {
    const symbol = text.charCodeAt(i);
    let left = CODE_LENGTHS[symbol]!;
    const code = CODES[symbol]!;
    while (left > 0) {
      const take = Math.min(left, 8 - bits);
      pending = (pending << take) | ((code >>> (left - take)) & ((1 << take) - 1));
      bits += take;
      left -= take;
      if (bits === 8) {
        out[end++] = pending;
        pending = 0;
        bits = 0;
      }
    }
  }
  if (bits > 0) out[end++] = (pending << (8 - bits)) | ((1 << (8 - bits)) - 1);
  return end;
}

/** Decodes bytes [start, end) to latin1. Returns undefined if they contain the EOS symbol or invalid padding. */
export function huffmanDecode(bytes: Uint8Array, start: number, end: number): string | undefined {
  // A byte completes at most two symbols.
  const maxLength = 2 * (end - start);
  const out = maxLength <= SCRATCH.length ? SCRATCH : new Uint8Array(maxLength);
  let length = 0;
  let node = 0;
  for (let i = start; i < end; i++) {
    const byte = bytes[i]!;
    const first = stepAt((node << 4) | (byte >>> 4));
    if ((first & DEAD) === DEAD) return undefined;
    if ((first & HAS_SYMBOL) !== 0) out[length++] = first >>> 16;
    const second = stepAt(((first & DEAD) << 4) | (byte & 15));
    if ((second & DEAD) === DEAD) return undefined;
    if ((second & HAS_SYMBOL) !== 0) out[length++] = second >>> 16;
    node = second & DEAD;
  }
  return MAY_END[node] === 1 ? latin1FromBytes(out, 0, length) : undefined;
}
