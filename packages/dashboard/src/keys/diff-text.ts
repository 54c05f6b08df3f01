/** The diff of two texts. It marks the changed lines and words, and points out characters that look alike. */
import { formatCount } from "../ui/format.ts";
import { type Budget, changesBetween, merged, newBudget, numbered } from "./align.ts";
import { type DiffLine, type Mark, markCutter, type TextLine, withContext } from "./diff-line.ts";

/** Matches a line including its line feed, so that a missing final newline counts as a difference. */
const LINE = /[^\n]+\n?|\n/g;
const WORD = /[\p{L}\p{N}\p{M}]+|./gsu;
/** A long line is shown in pieces, so that a page of lines has a bounded size. */
const PIECE = /[^\n]{1,400}\n?|\n/gu;
/** Visible characters that may look like others. Invisible ones are shown as escapes. */
const CONFUSABLE = /[^\0-\x7f\p{C}\p{Z}\p{Unified_Ideograph}\p{Default_Ignorable_Code_Point}]/gu;
const RUN = { lines: 2, words: 8 } as const;
/** A longer word, such as a hash, is compared character by character. */
const MAX_WORD = 32;
/**
 * A note in the diff lists the changed non-ASCII characters, because they may look like other characters. If more than
 * this many have changed, the difference is obvious and the note is left out.
 */
const MAX_NAMED = 4;

export function diffTexts(before: string, after: string): DiffLine[] {
  const [a, b]: [string[], string[]] = [before.match(LINE) ?? [], after.match(LINE) ?? []];
  const budget = newBudget();
  const isEndChanged = before !== "" && after !== "" && before.endsWith("\n") !== after.endsWith("\n");
  const side = (kind: TextLine["kind"], lines: readonly string[], marks: readonly Mark[] | undefined): DiffLine[] => {
    const shown = shownLines(kind, lines, marks);
    const lacksEnd = isEndChanged && lines.at(-1)?.endsWith("\n") === false;
    return lacksEnd ? [...shown, { kind: "note", text: "No newline at the end" }] : shown;
  };
  return withContext(
    changesBetween(...numbered(a, b), RUN.lines, budget),
    a.length,
    (index) => shownLines("same", [a[index]!], []),
    ({ from, to, newFrom, newTo }) => {
      const [removed, added] = [a.slice(from, to), b.slice(newFrom, newTo)];
      if (removed.length === 0 || added.length === 0)
        return [...side("removed", removed, undefined), ...side("added", added, undefined)];
      const texts = [removed.join(""), added.join("")] as const;
      const marks = changedWords(...texts, budget);
      return [...side("removed", removed, marks[0]), ...side("added", added, marks[1]), ...lookalikes(...texts)];
    },
  );
}

function changedWords(before: string, after: string, budget: Budget): [Mark[], Mark[]] {
  const [a, b] = [wordsOf(before), wordsOf(after)];
  const [oldAt, newAt] = [offsetsOf(a), offsetsOf(b)];
  const changes = merged(changesBetween(...numbered(a, b), RUN.words, budget), 1);
  return [
    changes.map(({ from, to }) => [oldAt[from]!, oldAt[to]!]),
    changes.map(({ newFrom, newTo }) => [newAt[newFrom]!, newAt[newTo]!]),
  ];
}

function wordsOf(text: string): string[] {
  return (text.match(WORD) ?? []).flatMap((word) => (word.length > MAX_WORD ? [...word] : word));
}

/** Where each word starts, and where the last one ends. */
function offsetsOf(words: readonly string[]): number[] {
  const offsets = [0];
  for (const word of words) offsets.push(offsets.at(-1)! + word.length);
  return offsets;
}

/**
 * Splits lines into pieces for display. Unchanged pieces of a long line are left out, except for its first piece.
 * @param marks the changed ranges, as offsets into the joined lines. Undefined if whole lines were removed or added.
 */
function shownLines(kind: TextLine["kind"], lines: readonly string[], marks: readonly Mark[] | undefined): DiffLine[] {
  const marksIn = markCutter(marks ?? []);
  // Where the other version has extra text, this version's changed range is empty. The text around that place must
  // still be shown, so widen each range by one character on both sides.
  const touches = markCutter(marks?.map(([from, to]) => [from - 1, to + 1]) ?? []);
  const shown: DiffLine[] = [];
  let at = 0;
  for (const line of lines) {
    let hidden = 0;
    for (const [i, text] of line.match(PIECE)!.entries()) {
      const range = [at, at + text.length] as const;
      at += text.length;
      if (i > 0 && marks !== undefined && touches(...range).length === 0) hidden += text.length;
      else {
        shown.push(...hiddenNote(hidden), { kind, text, marks: marksIn(...range), isContinued: i > 0 });
        hidden = 0;
      }
    }
    shown.push(...hiddenNote(hidden));
  }
  return shown;
}

function hiddenNote(characters: number): DiffLine[] {
  return characters === 0 ? [] : [{ kind: "note", text: `Unchanged characters: ${formatCount(characters)}` }];
}

/** Returns a note that names changed non-ASCII characters, because a Cyrillic "a", say, looks like a Latin one. */
function lookalikes(before: string, after: string): DiffLine[] {
  const gains = new Map<string, number>();
  for (const character of before.match(CONFUSABLE) ?? []) gains.set(character, (gains.get(character) ?? 0) - 1);
  for (const character of after.match(CONFUSABLE) ?? []) gains.set(character, (gains.get(character) ?? 0) + 1);
  const changed = [...gains].filter(([, gain]) => gain !== 0);
  if (changed.length === 0 || changed.length > MAX_NAMED) return [];
  const names = changed.map(([character, gain]) => {
    const code = character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0");
    return `U+${code} was ${gain < 0 ? "removed" : "added"}`;
  });
  return [{ kind: "note", text: `Not ASCII: ${names.join(", ")}` }];
}
