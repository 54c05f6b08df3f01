/**
 * Intervals of keys. A request's key and range end are converted to a KeyRange in this one place, so the code that
 * checks a request and the code that executes it cannot disagree about the interval.
 *
 *     range_end    interval
 *     absent       the key alone:  [key, key + "\0")
 *     "\0"         [key, no end)
 *     other        [key, range_end), empty where range_end <= key
 */
import { latin1FromBytes } from "@quorate/base";

/** The keys with `from <= key < to`. Keys are latin1 strings, with one character per byte. */
export type KeyRange = {
  readonly from: string;
  /** The exclusive end of the interval, or `OPEN_END` if the interval has no upper bound. */
  readonly to: string;
  /** True if the request named a single key, which is in `from`. */
  readonly single: boolean;
};

/** The end of an interval without an upper bound. It sorts after every latin1 string. */
export const OPEN_END = "\u0100";

/**
 * Returns the interval that a request's key and range end describe.
 * @param rangeEnd Undefined selects the single key. An empty array means no upper bound, as in etcd's store. In a
 * client's request an empty range end means a single key, so the API passes undefined for it.
 */
export function keyRange(key: Uint8Array, rangeEnd?: Uint8Array): KeyRange {
  const from = latin1FromBytes(key);
  if (rangeEnd === undefined) return singleKeyRange(from);
  const open = rangeEnd.length === 0 || (rangeEnd.length === 1 && rangeEnd[0] === 0);
  return { from, to: open ? OPEN_END : latin1FromBytes(rangeEnd), single: false };
}

export function singleKeyRange(key: string): KeyRange {
  return { from: key, to: `${key}\0`, single: true };
}

/** Returns true if no key can be in the interval. */
export function isEmptyRange(range: KeyRange): boolean {
  return range.from >= range.to;
}

export function contains(range: KeyRange, key: string): boolean {
  return key >= range.from && key < range.to;
}
