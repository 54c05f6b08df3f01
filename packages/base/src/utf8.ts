/** Turns bytes into text, with the runtime's decoder. */

type Decoder = { decode(bytes: Uint8Array): string };
declare const TextDecoder: new (encoding: "utf-8", options: { fatal: true; ignoreBOM: true }) => Decoder;

/** It is made on first use, so that the raft library loads where `TextDecoder` is missing, as in Jest's jsdom. */
let decoder: Decoder | undefined;

/** Returns undefined if the bytes are not UTF-8. A byte order mark stays, because it may be part of a key. */
export function decodeUtf8(bytes: Uint8Array): string | undefined {
  decoder ??= new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}
