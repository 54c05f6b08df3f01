/**
 * Finds an option that a library does not have. It is usually a typo, and ignoring it could make a conditional write
 * unconditional, or put data into a temporary folder. Each library throws its own error with the message from here.
 */

/** Lists that contain only names of options of `T`. */
export type OptionLists<T> = readonly (readonly (keyof T & string)[])[];

/** Accepts options of the type `T` only if `Names` has all of their names. The compiler's error shows the others. */
export type AllListed<T, Names> = [keyof T] extends [Names] ? T : { readonly unlisted: Exclude<keyof T, Names> };

const MAX_NAME_LENGTH = 64;
const MAX_TYPOS = 3;

/** Returns a message about the first option that is in none of the lists, or undefined if there is no such option. */
export function unknownOptionIn(options: object, known: readonly (readonly string[])[]): string | undefined {
  for (const key in options) {
    if (known.some((names) => names.includes(key))) continue;
    const name = key.slice(0, MAX_NAME_LENGTH);
    const [nearest] = known.flat().sort((a, b) => distance(name, a) - distance(name, b));
    return `unknown option ${JSON.stringify(name)}; did you mean "${nearest}"?`;
  }
  return undefined;
}

/** Returns the known name that `given` is probably a typo of, if there is one. */
export function meantName(given: string, known: readonly string[]): string | undefined {
  const name = given.slice(0, MAX_NAME_LENGTH);
  const [nearest] = known.toSorted((a, b) => edits(name, a) - edits(name, b));
  return nearest !== undefined && edits(name, nearest) <= Math.min(MAX_TYPOS, name.length / 3) ? nearest : undefined;
}

/** Returns the edit distance of two names, ignoring case. It is lower still if one name contains the other. */
function distance(given: string, known: string): number {
  const [a, b] = [given.toLowerCase(), known.toLowerCase()];
  return edits(a, b) - (b.includes(a) || a.includes(b) ? MAX_NAME_LENGTH : 0);
}

function edits(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++)
      next.push(Math.min(next[j]! + 1, row[j + 1]! + 1, row[j]! + Number(a[i] !== b[j])));
    row = next;
  }
  return row[b.length]!;
}
