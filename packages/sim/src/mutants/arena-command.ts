/** What the process of a mutant reports to the runner. */

/** A seed that failed. */
export type Finding = { readonly seed: number; readonly rule: string; readonly sentence: string };

/** Exit code of a process in which a seed failed; 0: none did. Any other code is an error. */
export const EXIT_SEED_FAILED = 1;

/** Parses a line that reports a failed seed; undefined for any other line. */
export function findingOf(line: string): Finding | undefined {
  if (!line.startsWith("{")) return undefined;
  let json: unknown;
  try {
    json = JSON.parse(line);
  } catch {
    return undefined;
  }
  if (typeof json !== "object" || json === null || !("seed" in json) || typeof json.seed !== "number") return undefined;
  const { rule, sentence } = json as { readonly rule?: unknown; readonly sentence?: unknown };
  return { seed: json.seed, rule: textOf(rule), sentence: textOf(sentence) };
}

/** Whether the patch simply broke the code. Every seed would find that, which proves nothing. */
export function isBrokenPatch({ rule, sentence }: Finding): boolean {
  return /\b(?:ReferenceError|TypeError|SyntaxError)\b/.test(`${rule} ${sentence}`);
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}
