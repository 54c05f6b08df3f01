/** Compares figures that were measured in pairs, so that what both of a pair have in common cancels. */

/** Covers 95 % of a normal distribution, which the mean of some dozens of pairs has. */
const STANDARD_ERRORS = 2;

/** The ratio of the means, and the half width of its confidence interval; NaN for one pair. */
export function ratioOf(figures: readonly number[], baseline: readonly number[]): { ratio: number; margin: number } {
  const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
  const count = figures.length;
  const ratio = sum(figures) / sum(baseline);
  const variance = sum(figures.map((figure, i) => (figure - ratio * baseline[i]!) ** 2)) / (count - 1);
  return { ratio, margin: (STANDARD_ERRORS * Math.sqrt(variance * count)) / sum(baseline) };
}
