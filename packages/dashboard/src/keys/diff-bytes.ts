/**
 * The diff of binary values, shown as a hex dump. It compares bytes and not lines of the dump, because one inserted
 * byte would change every later line.
 */
import { type Change, changesBetween, merged, newBudget } from "./align.ts";
import { type DiffLine, type Mark, markCutter, type TextLine, withContext } from "./diff-line.ts";
import { HEX_COLUMNS, hexLines } from "./value-text.ts";

const RUN = 16;
/** Changes at most this many bytes apart are merged, because such a short match is probably a coincidence. */
const GAP = 2;
const OFFSET_DIGITS = 6;
const MAX_OVERWRITTEN = 4_096;

/**
 * Returns the diff as the lines of a hex dump. An added line starts with its offset in `after`, and every other line
 * starts with its offset in `before`.
 */
export function diffBytes(before: Uint8Array, after: Uint8Array): DiffLine[] {
  const changes = changedBytes(before, after);
  const removed = markCutter(changes.map(({ from, to }) => [from, to]));
  const added = markCutter(changes.map(({ newFrom, newTo }) => [newFrom, newTo]));
  const hunks = merged(changes.map(widened), 0).map((bytes) => {
    return { from: bytes.from / HEX_COLUMNS, to: Math.ceil(Math.min(bytes.to, before.length) / HEX_COLUMNS), bytes };
  });
  return withContext(
    hunks,
    Math.ceil(before.length / HEX_COLUMNS),
    (line) => dump("same", before, line * HEX_COLUMNS, (line + 1) * HEX_COLUMNS, () => []),
    ({ bytes: { from, to, newFrom, newTo } }) => [
      ...dump("removed", before, from, to, removed),
      ...dump("added", after, newFrom, newTo, added),
    ],
  );
}

/**
 * Finds the changed bytes. In repetitive data, the general diff may report an overwritten byte as an insertion and a
 * distant removal. So values of equal length are also compared position by position. That result is preferred, unless
 * it has more edits than the general diff.
 */
function changedBytes(before: Uint8Array, after: Uint8Array): Change[] {
  const aligned = changesBetween(before, after, RUN, newBudget());
  const edits = aligned.reduce((sum, { from, to, newFrom, newTo }) => sum + to - from + newTo - newFrom, 0);
  const inPlace = before.length === after.length ? overwritten(before, after, edits / 2) : undefined;
  return merged(inPlace ?? aligned, GAP);
}

/** Compares values of equal length by position. Returns undefined if more than `most` bytes differ. */
function overwritten(before: Uint8Array, after: Uint8Array, most: number): Change[] | undefined {
  const changes: Change[] = [];
  for (let at = 0; at < before.length; at++) {
    if (before[at] !== after[at]) changes.push({ from: at, to: at + 1, newFrom: at, newTo: at + 1 });
    if (changes.length > Math.min(most, MAX_OVERWRITTEN)) return undefined;
  }
  return changes;
}

/** Extends a change to whole lines of the old value's hex dump. The result may end beyond the last byte. */
function widened({ from, to, newFrom, newTo }: Change): Change {
  const head = from % HEX_COLUMNS;
  const tail = (HEX_COLUMNS - (to % HEX_COLUMNS)) % HEX_COLUMNS;
  return { from: from - head, to: to + tail, newFrom: newFrom - head, newTo: newTo + tail };
}

function dump(
  kind: TextLine["kind"],
  bytes: Uint8Array,
  from: number,
  to: number,
  marksIn: (from: number, to: number) => Mark[],
): TextLine[] {
  return hexLines(bytes.subarray(from, to)).map((hex, i) => {
    const at = from + i * HEX_COLUMNS;
    const offset = `${at.toString(16).padStart(OFFSET_DIGITS, "0")}  `;
    const marks = marksIn(at, Math.min(at + HEX_COLUMNS, to)).map(
      ([start, end]): Mark => [offset.length + 3 * start, offset.length + 3 * end - 1],
    );
    return { kind, text: offset + hex, marks };
  });
}
