/** Reads lines of text as editors and shells save them: UTF-8 or UTF-16, with or without a BOM, any line ending. */
import { ChunkQueue, concatBytes } from "@quorate/base";
import { invalidArgument } from "../core/errors.ts";

/** `text` has no white space or byte order mark at either end. */
export type Line = { readonly number: number; readonly text: string };

/** This fits etcd's largest recommended request of 10 MiB, even if JSON needs six characters for each byte. */
const MAX_LINE_BYTES = 64 * 1024 * 1024;
const CR = 13;
const LF = 10;
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Splits the input into lines. The chunks are not copied, so their producer must not reuse them. */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Line, void> {
  const parts = new ChunkQueue();
  let number = 1;
  let previous = 0;
  const finish = (): Line => {
    const text = utf8Of(parts.takeAll());
    if (text === undefined) throw invalidArgument(`line ${number}: it is not UTF-8; save the file as UTF-8`);
    return { number: number++, text: text.trim() };
  };
  for await (const chunk of asUtf8(chunks)) {
    let start = 0;
    for (let end = lineEnd(chunk, 0); end < chunk.length; end = lineEnd(chunk, start)) {
      const isSecondHalf = chunk[end] === LF && (end === 0 ? previous : chunk[end - 1]) === CR;
      if (!isSecondHalf) {
        parts.push(chunk.subarray(start, end));
        yield finish();
      }
      start = end + 1;
    }
    previous = chunk.at(-1) ?? previous;
    if (start < chunk.length) parts.push(chunk.subarray(start));
    if (parts.byteLength > MAX_LINE_BYTES) throw invalidArgument(`line ${number}: it is longer than 64 MiB`);
  }
  if (parts.byteLength > 0) yield finish();
}

/** Decodes the bytes, or returns undefined if they are not valid UTF-8. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

function lineEnd(chunk: Uint8Array, start: number): number {
  let at = start;
  while (at < chunk.length && chunk[at] !== LF && chunk[at] !== CR) at++;
  return at;
}

async function* asUtf8(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  let head: Uint8Array = new Uint8Array(0);
  let convert: ((chunk?: Uint8Array) => Uint8Array) | undefined;
  for await (const chunk of chunks) {
    if (convert !== undefined) yield convert(chunk);
    else {
      head = concatBytes([head, chunk]);
      // Detecting the encoding needs two bytes, so wait for more input. A lone line feed is the exception: a user has
      // typed an empty line, which must be delivered now.
      if (head.length < 2 && head[0] !== LF) continue;
      convert = converterFor(head);
      yield convert(head);
    }
  }
  yield convert === undefined ? head : convert();
}

/**
 * Detects the encoding from the first two bytes. Without a BOM, the first character is assumed to be ASCII. Returns a
 * function that converts each chunk to UTF-8. At the end of the input, call that function once without a chunk.
 */
function converterFor([first, second]: Uint8Array): (chunk?: Uint8Array) => Uint8Array {
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  if (!isLittle && !isBig) return (chunk = new Uint8Array(0)) => chunk;
  const decoder = new TextDecoder(isLittle ? "utf-16le" : "utf-16be", { fatal: true });
  const encoder = new TextEncoder();
  return (chunk) => {
    try {
      return encoder.encode(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch {
      throw invalidArgument("the input starts like UTF-16, but is not valid UTF-16; save the file as UTF-8");
    }
  };
}
