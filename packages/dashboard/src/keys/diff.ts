/** The changed lines between two values, with a few lines around them. The work is bounded. */
import { formatOf, hexLines, indentJson, utf8Of } from "./value-text.ts";

export type DiffLine =
  | { readonly kind: "same" | "removed" | "added"; readonly text: string }
  | { readonly kind: "skipped"; readonly count: number };

/** With its line feed, so that a missing last one is a difference. A long line counts as several. */
const LINE = /[^\n]{1,400}\n?|\n/gu;
const CONTEXT = 3;
/** Beyond so many pairs of lines, all between the first and the last change counts as replaced. */
const MAX_PAIRS = 4_000_000;

/** JSON is compared in its indented form, unless that would hide the whole difference. */
export function diffValues(before: Uint8Array, after: Uint8Array): DiffLine[] {
  const formats = [formatOf(before), formatOf(after)];
  if (formats.includes("hex")) return diffLines(hexLines(before), hexLines(after));
  const texts = [utf8Of(before)!, utf8Of(after)!];
  const indented = texts.map((text, i) => (formats[i] === "json" ? indentJson(text) : text));
  const [a = "", b = ""] = indented[0] === indented[1] ? texts : indented;
  return diffLines(a.match(LINE) ?? [], b.match(LINE) ?? []);
}

export function diffLines(a: readonly string[], b: readonly string[]): DiffLine[] {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head++;
  let tail = 0;
  while (tail < shorter - head && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const middle = align(a.slice(head, a.length - tail), b.slice(head, b.length - tail));
  return fold([...linesOf("same", a.slice(0, head)), ...middle, ...linesOf("same", a.slice(a.length - tail))]);
}

function linesOf(kind: "same" | "removed" | "added", texts: readonly string[]): DiffLine[] {
  return texts.map((text) => ({ kind, text }));
}

/** Keeps a longest common subsequence. */
function align(a: readonly string[], b: readonly string[]): DiffLine[] {
  if (a.length * b.length > MAX_PAIRS) return [...linesOf("removed", a), ...linesOf("added", b)];
  const width = b.length + 1;
  const common = new Uint16Array((a.length + 1) * width);
  const at = (i: number, j: number): number => common[i * width + j]!;
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      common[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
  const lines: DiffLine[] = [];
  let i = 0;
  let j = 0;
  while (i < a.length && j < b.length) {
    if (a[i] === b[j]) {
      lines.push({ kind: "same", text: a[i++]! });
      j++;
    } else if (at(i + 1, j) >= at(i, j + 1)) lines.push({ kind: "removed", text: a[i++]! });
    else lines.push({ kind: "added", text: b[j++]! });
  }
  return [...lines, ...linesOf("removed", a.slice(i)), ...linesOf("added", b.slice(j))];
}

/** Replaces the unchanged lines that are far from any change by their number. */
function fold(lines: readonly DiffLine[]): DiffLine[] {
  const folded: DiffLine[] = [];
  for (const [i, line] of lines.entries()) {
    const last = folded.at(-1);
    if (lines.slice(Math.max(i - CONTEXT, 0), i + CONTEXT + 1).some(({ kind }) => kind !== "same")) folded.push(line);
    else if (last?.kind === "skipped") folded[folded.length - 1] = { kind: "skipped", count: last.count + 1 };
    else folded.push({ kind: "skipped", count: 1 });
  }
  return folded;
}
