/** Inflates gzip or raw DEFLATE with the runtime's own decoder, up to a bound. */
import { concatBytes } from "@quorate/base";
import { Undecodable } from "./tree.ts";

const MAX_INFLATED_BYTES = 8 * 1024 * 1024;
/**
 * The input is written in pieces of this size, because a browser inflates each piece completely before we can check the
 * size limit. A piece can grow about a thousandfold.
 */
const PIECE_BYTES = 4096;

export async function inflate(bytes: Uint8Array, format: "gzip" | "deflate-raw"): Promise<Uint8Array | Undecodable> {
  const { readable, writable } = new DecompressionStream(format);
  const reader = readable.getReader();
  // Ignore an error from writing, because `reader.read` below reports the same error.
  feed(writable.getWriter(), bytes).catch(() => {});
  const parts: Uint8Array[] = [];
  try {
    for (let size = 0; size <= MAX_INFLATED_BYTES; size += parts.at(-1)!.length) {
      const { done, value } = await reader.read();
      if (done) return concatBytes(parts);
      parts.push(value);
    }
    await reader.cancel();
    return new Undecodable(`it inflates to more than ${MAX_INFLATED_BYTES / 2 ** 20} MiB`);
  } catch {
    return new Undecodable("it is damaged or cut short");
  }
}

async function feed(writer: WritableStreamDefaultWriter, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) await writer.write(bytes.slice(at, at + PIECE_BYTES));
  await writer.close();
}
