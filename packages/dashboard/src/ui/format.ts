/** Formats numbers and durations for display. */

const TIME_UNITS = [
  ["d", 86_400],
  ["h", 3_600],
  ["min", 60],
  ["s", 1],
] as const;
const counts = new Intl.NumberFormat("en");

export function formatCount(count: number): string {
  return counts.format(count);
}

/**
 * Rounds a number to at most three significant digits, as in 0.42 or 3.14. From 100 on, it rounds to a whole number.
 */
export function formatNumber(value: number): string {
  return formatCount(Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(value < 1 ? 2 : 3)));
}

export function formatMs(ms: number): string {
  return ms < 1000 ? `${formatNumber(ms)} ms` : `${formatNumber(ms / 1000)} s`;
}

/** Formats a duration with its two largest units, as in "4 min 10 s". */
export function formatSeconds(seconds: number): string {
  const whole = Math.max(0, Math.round(seconds));
  const first = TIME_UNITS.findIndex(([, size]) => whole >= size);
  const [unit, size] = TIME_UNITS.at(first)!;
  const [nextUnit, nextSize] = TIME_UNITS[first + 1] ?? ["s", 1];
  const rest = Math.floor((whole % size) / nextSize);
  return `${formatCount(Math.floor(whole / size))} ${unit}${rest === 0 ? "" : ` ${rest} ${nextUnit}`}`;
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${formatCount(count)} ${count === 1 ? one : many}`;
}
