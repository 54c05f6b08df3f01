/** Compares figures that were measured in pairs, so that what both of a pair have in common cancels. */

/** Covers 95 % of a normal distribution, which the mean of some dozens of pairs has. */
const STANDARD_ERRORS = 2;

export type Fraction = readonly [numerator: number, denominator: number];

/** `margin` is half the width of the ratio's confidence interval; NaN for one pair. */
type Comparison = { readonly quotient: number; readonly ratio: number; readonly margin: number };

/** Compares the quotients of the totals. Those of single measurements would be infinite where a load has stalled. */
export function compare(measured: readonly Fraction[], baseline: readonly Fraction[]): Comparison {
  const [ours, theirs] = [totalOf(measured), totalOf(baseline)];
  const count = measured.length;
  const ratio = ours.quotient / theirs.quotient;
  const variance = (sum(ours.errors.map((error, i) => (error - theirs.errors[i]!) ** 2)) * count) / (count - 1);
  return { quotient: ours.quotient, ratio, margin: STANDARD_ERRORS * ratio * Math.sqrt(variance) };
}

/** `errors` are the relative changes of the quotient that each measurement causes. */
function totalOf(fractions: readonly Fraction[]): { readonly quotient: number; readonly errors: number[] } {
  const [above, below] = [sum(fractions.map(([n]) => n)), sum(fractions.map(([, d]) => d))];
  return { quotient: above / below, errors: fractions.map(([n, d]) => n / above - d / below) };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}
