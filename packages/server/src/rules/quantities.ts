/**
 * Parses the numbers and sizes in a limits file. Exponents are accepted, because Helm writes a million as 1e+06.
 * Ambiguous forms such as 1,000 or 10Mb are rejected. Each function returns undefined for rejected text.
 */

const QUANTITY = /^\+?((?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?)\s*([a-z]*)$/i;
const COUNT_UNITS: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["k", 1e3],
  ["K", 1e3],
  ["M", 1e6],
]);
const SIZE_UNIT = /^(?:([kmgt])(i?))?b?$/;
/** These units are refused: in Kubernetes `m` is a thousandth, and `Mb` is commonly a megabit. */
const AMBIGUOUS_UNIT = /^(?:m|[KMGT]i?b)$/;
const MAX_NUMBER = 1e19;

export function parseNumber(text: string): number | undefined {
  const { amount, unit } = split(text);
  const product = amount * (COUNT_UNITS.get(unit) ?? Number.NaN);
  const value = unit === "" ? product : Math.round(product);
  return value <= MAX_NUMBER ? value : undefined;
}

export function parseSize(text: string): number | undefined {
  const { amount, unit } = split(text);
  const match = SIZE_UNIT.exec(unit.toLowerCase());
  if (match === null || AMBIGUOUS_UNIT.test(unit)) return undefined;
  const [, letter, binary] = match;
  const exponent = letter === undefined ? 0 : 1 + "kmgt".indexOf(letter);
  const bytes = Math.round(amount * (binary === "i" ? 1_024 : 1_000) ** exponent);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

function split(text: string): { readonly amount: number; readonly unit: string } {
  const [, digits, unit = ""] = QUANTITY.exec(text.trim().replaceAll("_", "")) ?? [];
  return { amount: Number(digits), unit };
}
