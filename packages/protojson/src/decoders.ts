/** The decoders of UTF-8. Both keep a byte order mark, because it belongs to the user's text. */

type Decoder = { decode(bytes: Uint8Array): string };

/** Throws on invalid bytes. */
export const strictUtf8: Decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** Replaces invalid bytes with U+FFFD. */
export const lenientUtf8: Decoder = new TextDecoder("utf-8", { ignoreBOM: true });
