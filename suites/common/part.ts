/** The input and result of every part of `npm run suite -- clients`. */
import type { Falsifier } from "./falsifier.ts";
import type { Reference } from "./reference.ts";
import type { Recipe } from "./system.ts";

export type Part = {
  /** The reference first, the subject second. */
  readonly recipes: readonly [Recipe, Recipe];
  readonly reference: Reference;
  readonly seed: number;
  /** Whether to also run what takes minutes. */
  readonly isPatient: boolean;
  /** Whether to leave out what needs Go, Python or etcd 3.7, and what `npm test` runs too. */
  readonly isQuick: boolean;
  /** Falsifies the subject's responses; only with `--bite`. */
  readonly falsifier: Falsifier | undefined;
};

export type PartResult = {
  readonly count: number;
  /** What was counted: "commands". */
  readonly unit: string;
  /** Empty if the subject conforms. */
  readonly failures: readonly Difference[];
  /** Figures to print on the part's line. */
  readonly note?: string;
  /** The reason, if the part was skipped. */
  readonly skipped?: string;
};

/** A difference: summarized, and with both responses in full. */
export type Difference = { readonly short: string; readonly whole: string };

export function differenceOf(what: string, expected: string | undefined, actual: string | undefined): Difference {
  const [a, b] = [(expected ?? "nothing").split("\n"), (actual ?? "nothing").split("\n")];
  let same = 0;
  while (same < a.length && same < b.length && a[same] === b[same]) same++;
  const short = `${what}\n  - ${a[same] ?? "(end)"}\n  + ${b[same] ?? "(end)"}`;
  const indented = (lines: readonly string[]): string => lines.map((line) => `    ${line}`).join("\n");
  return { short, whole: `${short}\n  reference:\n${indented(a)}\n  subject:\n${indented(b)}` };
}
