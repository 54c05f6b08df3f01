/**
 * How much long work may do before it yields. It is counted, not measured, because the cores have no clock: a unit is
 * about a tenth of a microsecond. Work exceeds it by at most one piece.
 */

/** Owned by the scheduler of the turn; work draws from it. */
export type Budget = {
  left: number;
  /** Ranges add the keys that they visit to it. */
  tally?: { rowsScanned: number } | undefined;
};

/** For work that is done in one go. */
export function endless(): Budget {
  return { left: Number.POSITIVE_INFINITY };
}

/** A lookup of a key in the index. */
export const LOOK_UNITS = 1;
/** A change of a key, without its bytes. */
export const WRITE_UNITS = 50;
const ROW_UNITS = 20;
const BUILT_ROW_UNITS = 1;
const UNIT_BYTES_LOG2 = 7;

/** The cost of reading a row from the backend, or of adding one to a response. */
export function rowUnits(row: Uint8Array): number {
  return ROW_UNITS + (row.length >>> UNIT_BYTES_LOG2);
}

/** The cost of building a row from the index and adding it to a response. */
export function builtRowUnits(byteLength: number): number {
  return BUILT_ROW_UNITS + (byteLength >>> UNIT_BYTES_LOG2);
}

/** The cost of applying a log entry with one change. */
export function entryUnits(byteLength: number): number {
  return WRITE_UNITS + (byteLength >>> UNIT_BYTES_LOG2);
}
