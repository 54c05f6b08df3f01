/** The lines of a diff, and what the diffs of text and of bytes share. */

/** A range of a line's text. */
export type Mark = readonly [from: number, to: number];

export type TextLine = {
  readonly kind: "same" | "removed" | "added";
  /** The text of the line, including its line feed. */
  readonly text: string;
  /** What has changed within the line, in order. */
  readonly marks: readonly Mark[];
  /** Set if this is a further piece of a long line. */
  readonly isContinued?: boolean;
};

export type DiffLine =
  | TextLine
  | { readonly kind: "skipped"; readonly count: number }
  /** A remark on a difference that is hard to see in the lines above, such as a missing final newline. */
  | { readonly kind: "note"; readonly text: string };

const CONTEXT = 3;

/**
 * Renders each change with CONTEXT unchanged lines around it, and collapses the other unchanged lines into counts.
 * `total` is the number of lines in the old value.
 */
export function withContext<T extends { readonly from: number; readonly to: number }>(
  changes: readonly T[],
  total: number,
  unchanged: (index: number) => DiffLine[],
  changed: (change: T) => DiffLine[],
): DiffLine[] {
  const some = (from: number, to: number): DiffLine[] =>
    Array.from({ length: to - from }, (_, i) => unchanged(from + i)).flat();
  const between = (previous: T | undefined, next: T | undefined): DiffLine[] => {
    const [from, to] = [previous?.to ?? 0, next?.from ?? total];
    const [start, end] = [previous ? from + CONTEXT : from, next ? to - CONTEXT : to];
    if (start >= end) return some(from, to);
    return [...some(from, start), { kind: "skipped", count: end - start }, ...some(end, to)];
  };
  const lines = changes.flatMap((change, i) => [...between(changes[i - 1], change), ...changed(change)]);
  return [...lines, ...between(changes.at(-1), undefined)];
}

/**
 * Returns a function that clips the highlighted ranges in `marks` to [from, to), and makes their offsets relative to
 * `from`. It must be called with ascending positions.
 */
export function markCutter(marks: readonly Mark[]): (from: number, to: number) => Mark[] {
  let first = 0;
  return (from, to) => {
    while (first < marks.length && marks[first]![1] <= from) first++;
    const cut: Mark[] = [];
    for (let i = first; i < marks.length && marks[i]![0] < to; i++) {
      const [start, end] = marks[i]!;
      if (start < end) cut.push([Math.max(start, from) - from, Math.min(end, to) - from]);
    }
    return cut;
  };
}
