/**
 * Binary search: the first index below `count` for which `is` holds, or `count`. `is` must also hold for all later
 * indexes.
 */
export function firstIndex(count: number, is: (i: number) => boolean): number {
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (is(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
