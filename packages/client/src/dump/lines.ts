/** Reads lines of text as editors and shells save them: UTF-8, with or without a BOM, any line ending. */
import { ChunkQueue, decodeUtf8 } from "@quorate/base";
import { invalidArgument } from "../core/errors.ts";

/** `text` has no white space or byte order mark at either end. */
export type Line = { readonly number: number; readonly text: string };

/** This fits etcd's largest recommended request of 10 MiB, even if JSON needs six characters for each byte. */
const MAX_LINE_BYTES = 64 * 1024 * 1024;
const CR = 13;
const LF = 10;

/** Splits the input into lines. The chunks are not copied, so their producer must not reuse them. */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Line, void> {
  const parts = new ChunkQueue();
  let number = 1;
  let previous = 0;
  const finish = (): Line => {
    const text = decodeUtf8(parts.takeAll());
    // ASCII in UTF-16 is valid UTF-8, but has zero bytes.
    if (text === undefined || text.includes("\0"))
      throw invalidArgument(`line ${number}: it is not UTF-8; save the file as UTF-8`);
    return { number: number++, text: text.trim() };
  };
  for await (const chunk of chunks) {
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

function lineEnd(chunk: Uint8Array, start: number): number {
  let at = start;
  while (at < chunk.length && chunk[at] !== LF && chunk[at] !== CR) at++;
  return at;
}
