/** Resolves unquoted YAML 1.1 scalars as go-yaml does: yes and on are true, 010 is 8, 1_000 is 1000. */
import { parseGoInt } from "@quorate/flags";

export type YamlValue = string | number | boolean | null;

const WORDS: ReadonlyMap<string, YamlValue> = new Map([
  ...["y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"].map((word) => [word, true] as const),
  ...["n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"].map((word) => [word, false] as const),
  ...["", "~", "null", "Null", "NULL"].map((word) => [word, null] as const),
]);

/** Signed or unsigned 64-bit integers. */
const INT_BOUNDS = { min: -(2 ** 63), max: 2 ** 64 };
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;

export function resolveScalar(word: string): YamlValue {
  const known = WORDS.get(word);
  if (known !== undefined) return known;
  if (!/^[-+.\d]/.test(word)) return word;
  const plain = word.replaceAll("_", "");
  const whole = parseGoInt(plain, INT_BOUNDS);
  if ("value" in whole) return whole.value;
  // A number too large for a float, such as 12e4567, is a string.
  const float = FLOAT.test(plain) ? Number(plain) : Number.NaN;
  return Number.isFinite(float) ? float : word;
}
