/**
 * Parses the list of seeds and plans that once failed, each with the failing version and a description. Parsing is
 * strict, because a skipped line would be an untested regression.
 */
import { CodedError } from "@quorate/base";

export class RegressionsError extends CodedError<{ readonly code: "REGRESSIONS"; readonly line: number }> {
  constructor(line: number, message: string) {
    super(`line ${line}: ${message}`, { code: "REGRESSIONS", line });
  }
}

export type Regression = {
  readonly line: number;
  /**
   * A seed, or the name of a stored plan. A seed's plan changes whenever the drawing code does; a stored plan does not.
   */
  readonly what: { readonly kind: "seed"; readonly seed: number } | { readonly kind: "plan"; readonly file: string };
  /** The commit or version that failed. */
  readonly version: string;
  readonly story: string;
};

/**
 * Parses lines of `seed  version  # description` or `plan:NAME.json  version  # description`. Empty lines and lines
 * that start with # are ignored.
 * @throws RegressionsError for any other line, and for a duplicate.
 */
export function parseRegressions(text: string): Regression[] {
  const found: Regression[] = [];
  const seen = new Set<string>();
  for (const [i, content] of text.split("\n").entries()) {
    if (content.trim() === "" || content.startsWith("#")) continue;
    const line = i + 1;
    const [, first = "", version = "", story = ""] = /^(\S+)\s+(\S+)\s+#\s*(\S.*)$/.exec(content) ?? [];
    if (first === "") throw new RegressionsError(line, "expected: SEED VERSION # DESCRIPTION");
    if (seen.has(first)) throw new RegressionsError(line, `${first} is listed twice`);
    seen.add(first);
    found.push({ line, what: parseWhat(first, line), version, story: story.trim() });
  }
  return found;
}

function parseWhat(text: string, line: number): Regression["what"] {
  const file = /^plan:([A-Za-z0-9._-]+\.json)$/.exec(text)?.[1];
  if (file !== undefined) return { kind: "plan", file };
  const seed = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(seed))
    throw new RegressionsError(line, `neither a seed nor plan:NAME.json: ${text}`);
  return { kind: "seed", seed };
}
