/** A decoder that replaces invalid UTF-8 with U+FFFD. It keeps a byte order mark, which belongs to the user's text. */
export const lenientUtf8: { decode(bytes: Uint8Array): string } = new TextDecoder("utf-8", { ignoreBOM: true });
