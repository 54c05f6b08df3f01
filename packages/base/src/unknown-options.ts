/** Warns about an option that a library does not have. It is usually a typo, and would be ignored silently. */

type MaybeNode = { readonly process?: { readonly emitWarning?: (message: string, options: object) => void } };

const MAX_NAME_LENGTH = 64;
const MAX_WARNINGS = 100;
const warned = new Set<string>();

/** Warns once about each option that is not in `known`. Does nothing on a runtime without `process.emitWarning`. */
export function warnOfUnknownOptions(call: string, options: object, known: readonly string[]): void {
  for (const key of Object.keys(options)) {
    if (known.includes(key) || warned.size >= MAX_WARNINGS) continue;
    const name = key.slice(0, MAX_NAME_LENGTH);
    const message = `${call} ignores the unknown option ${JSON.stringify(name)}; did you mean "${nearestName(name, known)}"?`;
    if (warned.has(message)) continue;
    warned.add(message);
    (globalThis as MaybeNode).process?.emitWarning?.(message, { code: "QUORATE_UNKNOWN_OPTION" });
  }
}

/**
 * Returns the known name with the smallest edit distance to `name`, ignoring case. Names that contain `name`, or are
 * contained in it, are preferred.
 */
function nearestName(name: string, known: readonly string[]): string | undefined {
  const given = name.toLowerCase();
  const distances = known.map((candidate) => {
    const lower = candidate.toLowerCase();
    return editDistance(given, lower) - (lower.includes(given) || given.includes(lower) ? MAX_NAME_LENGTH : 0);
  });
  return known[distances.indexOf(Math.min(...distances))];
}

function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++)
      next.push(Math.min(next[j]! + 1, row[j + 1]! + 1, row[j]! + Number(a[i] !== b[j])));
    row = next;
  }
  return row[b.length]!;
}
