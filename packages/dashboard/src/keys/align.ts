/**
 * Finds the differences between two sequences of bytes, words or lines. It uses the algorithm from Myers, "An O(ND)
 * Difference Algorithm and Its Variations", but limits the work. The diff is always correct. If there are few changes,
 * the diff is also minimal.
 */

/** `a[from, to)` has become `b[newFrom, newTo)`. */
export type Change = { readonly from: number; readonly to: number; readonly newFrom: number; readonly newTo: number };

/**
 * The number of steps that a diff may still take. When the steps run out, each range that has not been compared yet is
 * reported as one change.
 */
export type Budget = { steps: number };

type Items = ArrayLike<number>;

const STEPS = 20_000_000;
/** Myers' algorithm gives up after this many edits. The span is then split at a run of equal items. */
const MAX_EDITS = 400;
const MAX_SAMPLES = 4_096;

export function newBudget(): Budget {
  return { steps: STEPS };
}

/**
 * Returns the changes from `a` to `b`, in order. If a minimal diff needs too many edits, the function looks for `run`
 * consecutive items that both inputs share. It then compares the parts before and after those items separately.
 */
export function changesBetween(a: Items, b: Items, run: number, budget: Budget): Change[] {
  const changes: Change[] = [];
  const pending: Change[] = [{ from: 0, to: a.length, newFrom: 0, newTo: b.length }];
  while (pending.length > 0) {
    const span = trimmed(a, b, pending.pop()!);
    const [removed, added] = [span.to - span.from, span.newTo - span.newFrom];
    if (removed + added === 0) continue;
    const found = removed === 0 || added === 0 || budget.steps <= 0 ? [span] : shortestEdits(a, b, span, budget);
    if (found !== undefined) changes.push(...found);
    else {
      const [x, y] = commonRun(a, b, span, run, budget) ?? [];
      if (x === undefined || y === undefined) changes.push(span);
      else pending.push({ ...span, from: x + run, newFrom: y + run }, { ...span, to: x, newTo: y });
    }
  }
  return merged(changes, 0);
}

/** Joins the changes that have at most `gap` equal items between them. */
export function merged(changes: readonly Change[], gap: number): Change[] {
  const joined: Change[] = [];
  for (const change of changes) {
    const last = joined.at(-1);
    if (last === undefined || change.from - last.to > gap) joined.push(change);
    else joined[joined.length - 1] = { ...last, to: change.to, newTo: change.newTo };
  }
  return joined;
}

/** Replaces strings with numbers for fast comparison. Equal strings get the same number. */
export function numbered(a: readonly string[], b: readonly string[]): [number[], number[]] {
  const numbers = new Map<string, number>();
  const numberOf = (text: string): number => numbers.get(text) ?? numbers.set(text, numbers.size).size - 1;
  return [a.map(numberOf), b.map(numberOf)];
}

function trimmed(a: Items, b: Items, span: Change): Change {
  let { from, to, newFrom, newTo } = span;
  for (; from < to && newFrom < newTo && a[from] === b[newFrom]; from++) newFrom++;
  for (; from < to && newFrom < newTo && a[to - 1] === b[newTo - 1]; to--) newTo--;
  return { from, to, newFrom, newTo };
}

/** Runs Myers' algorithm on a span. Returns undefined if it exceeds MAX_EDITS or the budget. */
function shortestEdits(a: Items, b: Items, span: Change, budget: Budget): Change[] | undefined {
  const { from, to, newFrom, newTo } = span;
  // rows[d][i] is the furthest index in `a` after d edits, of which i are removals.
  const rows: Int32Array[] = [];
  for (let d = 0; d <= MAX_EDITS && budget.steps > 0; d++) {
    const row = new Int32Array(d + 1);
    const last = rows[d - 1];
    rows.push(row);
    for (let i = 0; i <= d; i++) {
      const start = last === undefined ? from : isAddition(last, i) ? last[i]! : last[i - 1]! + 1;
      const shift = newFrom - from + d - 2 * i;
      let x = start;
      while (x < to && x + shift < newTo && a[x] === b[x + shift]) x++;
      row[i] = x;
      budget.steps -= 1 + x - start;
      if (x === to && x + shift === newTo) return traceBack(rows, i, newFrom - from);
    }
  }
  return undefined;
}

function isAddition(last: Int32Array, removals: number): boolean {
  return removals === 0 || (removals < last.length && last[removals - 1]! < last[removals]!);
}

function traceBack(rows: readonly Int32Array[], removals: number, firstShift: number): Change[] {
  const edits: Change[] = [];
  for (let d = rows.length - 2, i = removals; d >= 0; d--) {
    const added = isAddition(rows[d]!, i) ? 1 : 0;
    i -= 1 - added;
    const from = rows[d]![i]!;
    const newFrom = from + firstShift + d - 2 * i;
    edits.push({ from, to: from + 1 - added, newFrom, newTo: newFrom + added });
  }
  return edits.reverse();
}

/**
 * Finds `run` consecutive items that `a` and `b` share, and returns their start in each. The search begins in the
 * middle, so that splitting the span there gives halves of similar size.
 */
function commonRun(a: Items, b: Items, span: Change, run: number, budget: Budget): [number, number] | undefined {
  const hashAt = (items: Items, at: number): number => {
    let hash = 0;
    for (let i = at; i < at + run; i++) hash = Math.imul(hash + items[i]! + 1, 0x9e3779b1) >> 1;
    budget.steps--;
    return hash;
  };
  // Maps the hash of a run in `b` to its position. A run that occurs twice is ambiguous, and maps to undefined.
  const samples = new Map<number, number | undefined>();
  const stride = Math.ceil((span.newTo - span.newFrom) / MAX_SAMPLES);
  for (let y = span.newFrom; y + run <= span.newTo; y += stride) {
    const hash = hashAt(b, y);
    samples.set(hash, samples.has(hash) ? undefined : y);
  }
  const starts = span.to - span.from - run + 1;
  for (let i = 0; i < starts && budget.steps > 0; i++) {
    const x = span.from + ((i + Math.floor(starts / 2)) % starts);
    const y = samples.get(hashAt(a, x));
    if (y !== undefined && trimmed(a, b, { from: x, to: x + run, newFrom: y, newTo: y + run }).from === x + run)
      return [x, y];
  }
  return undefined;
}
