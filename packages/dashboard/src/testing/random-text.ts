/** Generates random texts from characters that editors tend to alter, such as line endings and invisible characters. */
import type { Prng } from "@quorate/base";

const PLAIN = ["a", "b", "key: ", "{", " ", "  ", "\t", "\n", "\n", "\r\n", "\r\n", "\r"];
const UNUSUAL = ["\0", "\uFEFF", "\u00a0", "\u200b", "\u202e", "\u2028", "\u0085", "\uffff", "e\u0301", "\u{1f600}"];

export function randomText(prng: Prng): string {
  const parts = Array.from({ length: prng.below(30) }, () => prng.pick(prng.below(4) === 0 ? UNUSUAL : PLAIN));
  return prng.pick(["", "\uFEFF"]) + parts.join("");
}
