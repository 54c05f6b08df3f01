/** Builds the lists that the limits need for each request, which mostly have one item. */

/**
 * Appends an item and returns the list. An empty list is replaced, since V8 allocates 17 elements on the first push.
 */
export function appended<T>(list: T[] | undefined, item: T): T[] {
  if (list === undefined || list.length === 0) return [item];
  list.push(item);
  return list;
}
