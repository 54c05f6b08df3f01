/** Delta debugging (Zeller and Hildebrandt's ddmin): finds a minimal sublist for which a predicate still holds. */

/**
 * @param holds must be true for `items`. It is called with sublists, which keep their order.
 * @returns a sublist for which `holds` is true and from which no single item can be removed, unless `holds` has started
 * to reject everything.
 */
export function ddmin<T>(items: readonly T[], holds: (part: readonly T[]) => boolean): readonly T[] {
  if (items.length === 0 || holds([])) return [];
  let kept = items;
  let parts = 2;
  while (kept.length >= 2) {
    const smaller = smallerPart(kept, parts, holds);
    if (smaller !== undefined) {
      // After reducing to one part, start again with halves. After removing one part, keep the other boundaries.
      parts = smaller.isOnePart ? 2 : Math.max(2, parts - 1);
      kept = smaller.items;
    } else if (parts < kept.length) parts = Math.min(kept.length, 2 * parts);
    else break;
  }
  return kept;
}

type Smaller<T> = { readonly items: readonly T[]; readonly isOnePart: boolean };

function smallerPart<T>(
  items: readonly T[],
  parts: number,
  holds: (part: readonly T[]) => boolean,
): Smaller<T> | undefined {
  const bounds = Array.from({ length: parts + 1 }, (_, i) => Math.floor((i * items.length) / parts));
  for (let i = 0; i < parts; i++) {
    const part = items.slice(bounds[i], bounds[i + 1]);
    if (holds(part)) return { items: part, isOnePart: true };
  }
  // With two parts, the complements have already been tested.
  if (parts === 2) return undefined;
  for (let i = 0; i < parts; i++) {
    const rest = [...items.slice(0, bounds[i]), ...items.slice(bounds[i + 1])];
    if (holds(rest)) return { items: rest, isOnePart: false };
  }
  return undefined;
}
