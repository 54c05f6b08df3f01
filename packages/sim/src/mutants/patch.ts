/** Applies patches to a module's source text. */
import type { Patch } from "./mutant.ts";

/** A patch does not apply: the code has changed, and the mutant must be updated. */
export class PatchError extends Error {
  override readonly name = "PatchError";
}

/**
 * The source with all patches in it.
 * @throws PatchError if one does not occur exactly once.
 */
export function patched(source: string, patches: readonly Patch[]): string {
  let text = source;
  for (const { module, find, replace } of patches) {
    const pattern = patternOf(find);
    const count = [...text.matchAll(pattern)].length;
    if (count !== 1) throw new PatchError(`${module} has ${count} matches for: ${find}`);
    text = text.replace(pattern, () => replace);
  }
  return text;
}

/** Ignores differences in white space, which the formatter controls. */
function patternOf(find: string): RegExp {
  const words = find.trim().split(/\s+/).map(RegExp.escape);
  return new RegExp(words.join("\\s+"), "g");
}
