/** Cursors over the rows of a bucket, in key order. */
import { compareBytes } from "@quorate/base";
import type { ChangeCursor } from "./buffer/overlay.ts";

export type Row = { readonly key: Uint8Array; readonly value: Uint8Array };
/** `next` returns undefined after the last row. `end` releases the cursor. */
export type RowCursor = { readonly next: () => Row | undefined; readonly end: () => void };

/**
 * Returns a cursor over the committed `rows` with the uncommitted `changes` applied. It reads no row while
 * the caller has the previous one, because that may be borrowed.
 */
export function overlaid(rows: RowCursor, changes: ChangeCursor): RowCursor {
  let row: Row | undefined;
  let isUsed = true;
  const next = (): Row | undefined => {
    for (;;) {
      if (isUsed) row = rows.next();
      const change = changes.current;
      if (change === undefined || (row !== undefined && compareBytes(row.key, change.key) < 0)) {
        isUsed = row !== undefined;
        return row;
      }
      isUsed = row !== undefined && compareBytes(row.key, change.key) === 0;
      changes.next();
      const { key, value } = change;
      if (value !== undefined) return { key, value };
    }
  };
  return { next, end: rows.end };
}

/** Visits rows until `visit` returns false or no row is left. Always releases the cursor. */
export function visitRows(rows: RowCursor, visit: (key: Uint8Array, value: Uint8Array) => boolean): void {
  try {
    for (let row = rows.next(); row !== undefined; row = rows.next()) if (!visit(row.key, row.value)) return;
  } finally {
    rows.end();
  }
}
