/**
 * Builds short lists cheaply. The limits create several lists for each request, and most of these lists have one item.
 */

/**
 * Appends an item and returns the list. If the list is empty, returns a new array of one item instead, because the
 * first `push` would make V8 allocate space for 17 items.
 */
export function appended<T>(list: T[] | undefined, item: T): T[] {
  if (list === undefined || list.length === 0) return [item];
  list.push(item);
  return list;
}
