/**
 * Chooses whether two values are compared as stored or in a more readable form, such as indented JSON. Values that
 * differ are never shown as equal.
 */
import { decodeUtf8 } from "@quorate/base";
import { diffBytes } from "./diff-bytes.ts";
import type { DiffLine } from "./diff-line.ts";
import { diffTexts } from "./diff-text.ts";
import { formatOf, indentJson } from "./value-text.ts";

/** Two values as texts that are easier to compare than what is stored. */
export type ReadableForm = {
  readonly texts: readonly [before: string, after: string];
  /** A sentence that tells the user which differences the texts may hide, if any. */
  readonly omits: string | undefined;
};

export type Diff = {
  readonly lines: readonly DiffLine[];
  readonly isHex: boolean;
  readonly omits: string | undefined;
};

/**
 * Diffs the readable texts in `form`. If `form` is undefined or its texts are equal, diffs the stored bytes instead.
 */
export function diffValues(before: Uint8Array, after: Uint8Array, form: ReadableForm | undefined): Diff {
  if (form !== undefined && form.texts[0] !== form.texts[1])
    return { lines: diffTexts(...form.texts), isHex: false, omits: form.omits };
  const isHex = formatOf(before) === "hex" || formatOf(after) === "hex";
  const lines = isHex ? diffBytes(before, after) : diffTexts(decodeUtf8(before)!, decodeUtf8(after)!);
  return { lines, isHex, omits: undefined };
}

/** Returns JSON values indented for comparison, unless both already span several lines. */
export function readableForm(before: Uint8Array, after: Uint8Array): ReadableForm | undefined {
  const formats = [formatOf(before), formatOf(after)];
  if (formats.includes("hex") || !formats.includes("json")) return undefined;
  const stored = [decodeUtf8(before)!, decodeUtf8(after)!];
  const isPlain = (text: string): boolean => text === "" || text.trim().includes("\n");
  // If only one version is valid JSON, indenting just that version would make every line differ.
  if (stored.every(isPlain) || (formats.includes("text") && !stored.includes(""))) return undefined;
  const [a = "", b = ""] = stored.map((text) => text && indentJson(text));
  const isExact = stored.includes("") || !stored.some(hasInnerSpace);
  return { texts: [a, b], omits: isExact ? undefined : "The JSON was indented, so its white space is not compared." };
}

/** Whether valid JSON has white space between its tokens. */
function hasInnerSpace(json: string): boolean {
  const outsideStrings = json
    .trim()
    .replace(/\\./g, "")
    .replace(/"[^"]*"/g, "");
  return /\s/.test(outsideStrings);
}
