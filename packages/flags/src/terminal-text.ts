/** Escapes untrusted text (names, URLs, paths, errors), so that terminals and shells cannot interpret it. */
import { encodeUtf8 } from "@quorate/proto";
import { redactText } from "./secrets.ts";

/** Matches a word that needs no quotes in a shell. */
const PLAIN = /^[\w@%+=:,./-]+$/;
const NOT_PLAIN_ASCII = /[^\x20-\x7e]/;
/** Characters that a terminal interprets or hides: control characters, line breaks and direction marks. */
const HIDDEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Escapes line breaks and other hidden characters. It uses JSON's escapes, so a line of JSON keeps its meaning. */
export function printable(text: string): string {
  return NOT_PLAIN_ASCII.test(text) ? text.replaceAll(HIDDEN, escapeAsJson) : text;
}

/** Works like `printable`, but keeps the line breaks. */
export function printableLines(text: string): string {
  return text.split("\n").map(printable).join("\n");
}

/** Formats the message that a failing command writes to standard error. */
export function errorText(problem: string): string {
  return `Error: ${printableLines(redactText(problem))}\n`;
}

/**
 * Quotes a word for any POSIX shell. A word with control characters or other hidden characters becomes a call of
 * printf. The shorter `$'...'` syntax would not work in the dash shell.
 */
export function shellWord(text: string): string {
  if (PLAIN.test(text)) return text;
  // Command substitution drops trailing newlines, so those are quoted literally.
  let end = text.length;
  while (text[end - 1] === "\n") end--;
  const body = text.slice(0, end);
  if (printable(body) === body) return `'${text.replaceAll("'", "'\\''")}'`;
  const format = body.replaceAll(/^-|['%\\!]/g, escapeAsOctal).replaceAll(HIDDEN, escapeAsOctal);
  return `"$(printf '${format}')"${end === text.length ? "" : `'${text.slice(end)}'`}`;
}

function escapeAsJson(character: string): string {
  if (character < " ") return JSON.stringify(character).slice(1, -1);
  const units = character.split("");
  return units.map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`).join("");
}

function escapeAsOctal(character: string): string {
  return Array.from(encodeUtf8(character), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}
