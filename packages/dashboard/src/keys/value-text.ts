/** Values as text, JSON and hex, and the way back. Nothing here changes a byte that the user has not touched. */
import { fromHex, toHex } from "@quorate/base";

export type Format = "text" | "json" | "hex";
export type LineEnding = "\n" | "\r\n";

export const HEX_COLUMNS = 16;

/** Keeps a byte order mark. */
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** Only for valid JSON. A string's end is found by `stringEnd`: a pattern for it would overflow the stack. */
const JSON_TOKEN = /"|[{[]\s*[}\]]|[{}[\],:]|[^\s"{}[\],:]+/g;
/** Deeper levels are not indented further, or the text would grow quadratically. */
const MAX_INDENT = 32;

/** Undefined if the bytes are not UTF-8. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

export function formatOf(bytes: Uint8Array): Format {
  const text = utf8Of(bytes);
  if (text === undefined || text.includes("\0")) return "hex";
  return looksLikeJson(text) && jsonProblem(text) === undefined ? "json" : "text";
}

export function looksLikeJson(text: string): boolean {
  return /^\s*[{[]/.test(text);
}

export function jsonProblem(text: string): string | undefined {
  try {
    JSON.parse(text.replace(/^\uFEFF/, ""));
    return undefined;
  } catch (error) {
    return (error as SyntaxError).message;
  }
}

/**
 * Changes only the white space between the tokens of valid JSON. So big numbers, escapes, duplicate names and their
 * order stay, and so do a byte order mark and a final newline.
 */
export function indentJson(text: string, ending: LineEnding = "\n"): string {
  const pattern = new RegExp(JSON_TOKEN);
  let depth = 0;
  const newLine = (change: number): string => {
    depth += change;
    return `${ending}${"  ".repeat(Math.min(depth, MAX_INDENT))}`;
  };
  let out = text.slice(0, text.length - text.trimStart().length);
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    const [token] = match;
    if (token === '"') {
      pattern.lastIndex = stringEnd(text, match.index);
      out += text.slice(match.index, pattern.lastIndex);
    } else if (token === "{" || token === "[") out += token + newLine(1);
    else if (token === "}" || token === "]") out += newLine(-1) + token;
    else if (token === ",") out += token + newLine(0);
    else out += token === ":" ? ": " : token.replace(/\s+/, "");
  }
  return out + text.slice(text.trimEnd().length);
}

/** The index after the string that starts at `start`. */
export function stringEnd(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at + 1;
}

export function hexLines(bytes: Uint8Array): string[] {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += HEX_COLUMNS)
    lines.push(toHex(bytes.subarray(at, at + HEX_COLUMNS)).replace(/..(?!$)/g, "$& "));
  return lines;
}

/** Undefined unless the text is pairs of hex digits and white space. */
export function parseHex(text: string): Uint8Array | undefined {
  const words = text.split(/\s+/);
  return words.every((word) => word.length % 2 === 0 && /^[\da-f]*$/i.test(word)) ? fromHex(words.join("")) : undefined;
}

/** What a textarea makes of a text. */
export function withLineFeeds(text: string): string {
  return text.replace(/\r\n?/g, "\n");
}

/**
 * Applies one edit of a textarea to the text that it shows. A textarea turns every line ending into LF, so only the
 * changed part is taken from it. New line endings follow the text's first one.
 * @param caret is in `edited`, after what was inserted. It tells which of several equal lines was changed.
 */
export function applyEdit(text: string, edited: string, caret: number): string {
  const shown = withLineFeeds(text);
  let tail = 0;
  const mostTail = Math.min(shown.length, edited.length - caret);
  while (tail < mostTail && shown[shown.length - 1 - tail] === edited[edited.length - 1 - tail]) tail++;
  let head = 0;
  const mostHead = Math.min(shown.length, edited.length) - tail;
  while (head < mostHead && shown[head] === edited[head]) head++;
  const ending = /\r?\n/.exec(text)?.[0] ?? "\n";
  const inserted = edited.slice(head, edited.length - tail).replaceAll("\n", ending);
  const before = text.slice(0, indexIn(text, head));
  return joinLines(joinLines(before, inserted), text.slice(indexIn(text, shown.length - tail)));
}

/** The index in `text` of an index in `withLineFeeds(text)`. */
function indexIn(text: string, shownIndex: number): number {
  let index = shownIndex;
  for (let at = text.indexOf("\r\n"); at >= 0 && at < index; at = text.indexOf("\r\n", at + 2)) index++;
  return index;
}

/** A lone CR and an LF that meet must stay two line endings. */
function joinLines(a: string, b: string): string {
  return a.endsWith("\r") && b.startsWith("\n") ? `${a}\n${b}` : a + b;
}
