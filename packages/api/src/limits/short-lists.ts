/** Builds the lists that the limits need for each request, which mostly have one item. */

/** Returns the list with the item at its end. An empty list is replaced, since its first push allocates 17 slots. */
export function appended<T>(list: T[] | undefined, item: T): T[] {
  if (list === undefined || list.length === 0) return [item];
  list.push(item);
  return list;
}
