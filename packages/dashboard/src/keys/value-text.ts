/** Converts values to and from text, JSON and hex. Nothing here changes a byte that the user has not edited. */
import { decodeUtf8 } from "@quorate/base";

export type Format = "text" | "json" | "hex";
export type LineEnding = "\n" | "\r\n";

export const HEX_COLUMNS = 16;
export const BYTE_ORDER_MARK = "\uFEFF";

/**
 * Matches a token of valid JSON. For a string it matches only the opening quote, because a regular expression would
 * overflow the stack on a long string. `stringEnd` finds the end of the string.
 */
const JSON_TOKEN = /"|[{[]\s*[}\]]|[{}[\],:]|[^\s"{}[\],:]+/g;
/** Deeper levels are not indented further, or the text would grow quadratically. */
const MAX_INDENT = 32;
const ENDINGS: Readonly<Record<string, RegExp>> = { LF: /(?<!\r)\n/, CRLF: /\r\n/, CR: /\r(?!\n)/ };
/** Matches a line that looks like YAML: a document marker, a list item or a mapping key. */
const YAML_LINE = /^\uFEFF?(---|- |[\w"'./-]+:(\s|$))/m;
const YAML_WITHIN = 4_096;

export function formatOf(bytes: Uint8Array): Format {
  const text = decodeUtf8(bytes);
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
 * Indents valid JSON by changing only the white space between its tokens. This preserves big numbers, escapes,
 * duplicate names, the order of names, a byte order mark and a final newline.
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
    lines.push(
      bytes
        .subarray(at, at + HEX_COLUMNS)
        .toHex()
        .replace(/..(?!$)/g, "$& "),
    );
  return lines;
}

/** Parses pairs of hex digits with optional white space between them. Returns undefined for any other text. */
export function parseHex(text: string): Uint8Array | undefined {
  const words = text.split(/\s+/);
  return words.every((word) => word.length % 2 === 0 && /^[\da-f]*$/i.test(word))
    ? Uint8Array.fromHex(words.join(""))
    : undefined;
}

/** Returns the line ending of the text's first line, or undefined if it has only one line. */
export function lineEndingOf(text: string): LineEnding | undefined {
  return /\r?\n/.exec(text)?.[0] as LineEnding | undefined;
}

/** Returns the kinds of line ending that occur in `text`: "LF", "CRLF" or "CR". */
export function lineEndingsIn(text: string): string[] {
  return Object.keys(ENDINGS).filter((name) => ENDINGS[name]!.test(text));
}

/** Describes the line endings, as in "CRLF, final newline". Returns undefined if the text has no line break. */
export function describeEndings(text: string): string | undefined {
  const names = lineEndingsIn(text);
  if (names.length === 0) return undefined;
  return `${names.join(" and ")}, ${/[\r\n]/.test(text.slice(-1)) ? "" : "no "}final newline`;
}
