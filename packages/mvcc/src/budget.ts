/**
 * Long operations run in short parts, called slices, so that they do not block the event loop. A budget says how much
 * work one slice may do. Work is counted rather than timed, because this code has no clock. One unit is about a tenth
 * of a microsecond. A slice can exceed its budget by the cost of the last item that it started.
 */

/**
 * The work that may still be done before yielding to the event loop. The scheduler creates the budget, and each
 * operation subtracts its cost.
 */
export type Budget = {
  left: number;
  /** If set, range requests add the number of keys that they visit to `rowsScanned`. */
  tally?: { rowsScanned: number } | undefined;
};

/** Returns an unlimited budget, for work that should finish in one call. */
export function endless(): Budget {
  return { left: Number.POSITIVE_INFINITY };
}

/** The cost of looking up a key in the index. */
export const LOOK_UNITS = 1;
/** The fixed cost of putting or deleting a key. It does not include the cost of the bytes written. */
export const WRITE_UNITS = 50;
const ROW_UNITS = 20;
const BUILT_ROW_UNITS = 1;
const UNIT_BYTES_LOG2 = 7;
/** A key costs `LONG_KEY_UNITS` more for every 256 bytes. */
const LONG_KEY_BYTES_LOG2 = 8;
const LONG_KEY_UNITS = 32;

/**
 * The extra cost of changing a long key, which the index converts and compares byte by byte. The fixed costs cover a
 * key of less than 256 bytes.
 */
export function longKeyUnits(key: string): number {
  return (key.length >>> LONG_KEY_BYTES_LOG2) * LONG_KEY_UNITS;
}

/** The cost of reading a row from the backend, or of adding one to a response. */
export function rowUnits(row: Uint8Array): number {
  return ROW_UNITS + (row.length >>> UNIT_BYTES_LOG2);
}

/** The part of a row's cost that grows with its length. */
export function rowByteUnits(byteLength: number): number {
  return byteLength >>> UNIT_BYTES_LOG2;
}

/** The cost of building a keys-only KeyValue from the index, without a backend read, and adding it to a response. */
export function builtRowUnits(byteLength: number): number {
  return BUILT_ROW_UNITS + (byteLength >>> UNIT_BYTES_LOG2);
}

/** The cost of applying a log entry with one change. */
export function entryUnits(byteLength: number): number {
  return WRITE_UNITS + (byteLength >>> UNIT_BYTES_LOG2);
}
