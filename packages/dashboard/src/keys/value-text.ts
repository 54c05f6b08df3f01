/** Values as text, JSON and hex, and the way back. Nothing here changes a byte that the user has not touched. */
import { fromHex, toHex } from "@quorate/base";

export type Format = "text" | "json" | "hex";
export type LineEnding = "\n" | "\r\n";

export const HEX_COLUMNS = 16;
export const BYTE_ORDER_MARK = "\uFEFF";

/** Keeps a byte order mark. */
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/** Only for valid JSON. A string's end is found by `stringEnd`: a pattern for it would overflow the stack. */
const JSON_TOKEN = /"|[{[]\s*[}\]]|[{}[\],:]|[^\s"{}[\],:]+/g;
/** Deeper levels are not indented further, or the text would grow quadratically. */
const MAX_INDENT = 32;
const ENDINGS: Readonly<Record<string, RegExp>> = { LF: /(?<!\r)\n/, CRLF: /\r\n/, CR: /\r(?!\n)/ };
/** The start of a document, an item of a list, or a key. */
const YAML_LINE = /^\uFEFF?(---|- |[\w"'./-]+:(\s|$))/m;
const YAML_WITHIN = 4_096;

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

export function looksLikeYaml(text: string): boolean {
  return YAML_LINE.test(text.slice(0, YAML_WITHIN));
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

/** Returns the line ending of the text's first line, or undefined if it has only one line. */
export function lineEndingOf(text: string): LineEnding | undefined {
  return /\r?\n/.exec(text)?.[0] as LineEnding | undefined;
}

/** The names of those that occur. */
export function lineEndingsIn(text: string): string[] {
  return Object.keys(ENDINGS).filter((name) => ENDINGS[name]!.test(text));
}

/** Such as "CRLF, final newline". Undefined for a single line without an ending. */
export function describeEndings(text: string): string | undefined {
  const names = lineEndingsIn(text);
  if (names.length === 0) return undefined;
  return `${names.join(" and ")}, ${/[\r\n]/.test(text.slice(-1)) ? "" : "no "}final newline`;
}
