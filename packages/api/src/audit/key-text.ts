/**
 * How the audit log writes keys, names and any other text from a client. Printable UTF-8 stays as it is, a backslash is
 * doubled, and every other byte becomes `\xNN`. So the text is safe in a terminal, and the bytes can be recovered.
 */
import { bytesFromLatin1, decodeUtf8, latin1FromBytes } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";

/** Matches text that needs no escaping, either in the audit log's notation or in JSON. */
const PLAIN = /^[ !#-[\]-~]*$/;
/** Matches a backslash, a possible multi-byte UTF-8 character, or any other byte that is not printable ASCII. */
const SPECIAL = /\\|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]/g;
/** Matches a visible character. It excludes control characters, direction marks and line separators. */
const PRINTABLE = /^(?!\p{Default_Ignorable_Code_Point})[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u;
const ESCAPE = /\\(?:\\|x([0-9a-fA-F]{2}))/g;

/** @param key bytes, as a latin1 string. */
export function keyToText(key: string): string {
  return key.replace(SPECIAL, (bytes) => {
    if (bytes === "\\") return "\\\\";
    const char = bytes.length > 1 ? decodeUtf8(bytesFromLatin1(bytes)) : undefined;
    const isShown = char !== undefined && PRINTABLE.test(char) && utf8Of(char) === bytes;
    return isShown ? char : Array.from(bytes, escapeByte).join("");
  });
}

/** The inverse of `keyToText`. A backslash that begins no escape stands for itself. */
export function keyFromText(text: string): string {
  if (PLAIN.test(text)) return text;
  return utf8Of(text).replace(ESCAPE, (_all, hex?: string) =>
    hex === undefined ? "\\" : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

/** Escapes a key with `keyToText`, and quotes the result as a JSON string. */
export function keyToJson(key: string): string {
  return PLAIN.test(key) ? `"${key}"` : JSON.stringify(keyToText(key));
}

/** The bytes of a text, as a latin1 string. */
export function utf8Of(text: string): string {
  return PLAIN.test(text) ? text : latin1FromBytes(encodeUtf8(text));
}

function escapeByte(byte: string): string {
  return `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
}
