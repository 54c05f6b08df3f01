/**
 * Turns a batch of a long response into its bytes. The backend's thread copies the rows that it can. The event loop
 * then adds the tag and length before each row, and reads the rows that are left, such as those that are not committed.
 */
import type { CopiedRows, RowCopy } from "@quorate/base";
import type { RowBatch, Work } from "@quorate/machine";
import {
  type Budget,
  LOOK_UNITS,
  REVISION_BYTES,
  type RowPin,
  rowUnits,
  type Store,
  writeRevision,
} from "@quorate/mvcc";
import { Writer } from "@quorate/proto";
import { beginRow, sizeField } from "./encoding.ts";

/** The tag of a field that RangeResponse does not have. */
const UNKNOWN_FIELD = (15 << 3) | 2;
const KEY = new Uint8Array(REVISION_BYTES);

export function copyRequestOf({ places, byteLength }: RowBatch): RowCopy {
  const count = places.length / 3;
  const keys = new Uint8Array(count * REVISION_BYTES);
  const spans = new Uint32Array(2 * count);
  for (let i = 0, end = 0; i < count; i++) {
    const length = places[3 * i + 2]!;
    writeRevision(KEY, places[3 * i]!, places[3 * i + 1]!);
    keys.set(KEY, i * REVISION_BYTES);
    end += sizeField(length);
    spans[2 * i] = end - length;
    spans[2 * i + 1] = length;
  }
  return { bucket: "key", keys, spans, byteLength };
}

export type BatchSource = { readonly store: Store; readonly pin: RowPin; readonly copied: CopiedRows | undefined };

/**
 * Returns the bytes of a batch, or undefined if its rows cannot be read any more.
 * @throws an error with the code `Corrupt`.
 */
export function* encodeBatch(batch: RowBatch, source: BatchSource, budget: Budget): Work<Uint8Array | undefined> {
  const w = new Writer(source.copied?.bytes ?? new Uint8Array(batch.byteLength));
  for (let next = 0; ; yield) {
    if (!source.store.pins.has(source.pin)) return undefined;
    next = encodeSome(w, batch, next, source, budget);
    if (next < 0) return undefined;
    if (w.pos === batch.byteLength) return w.bytes;
  }
}

/** Encodes rows until the budget is used up. Returns the number of the next row, or -1 if a row did not fit. */
function encodeSome(w: Writer, batch: RowBatch, first: number, source: BatchSource, budget: Budget): number {
  const { places, isCached } = batch;
  const { store, pin, copied } = source;
  let i = first;
  for (; 3 * i < places.length && budget.left > 0; i++) {
    const length = places[3 * i + 2]!;
    beginRow(w, length);
    if (copied?.isCopied[i] === 1) budget.left -= LOOK_UNITS + (length >>> 8);
    else {
      const [main, sub] = [places[3 * i]!, places[3 * i + 1]!];
      const row = store.pins.take(pin, main, sub) ?? store.rows.borrow(main, sub, isCached);
      if (row.length !== length) {
        store.index.correctRowLength(row, main, sub);
        return -1;
      }
      w.bytes.set(row, w.pos);
      budget.left -= rowUnits(row);
    }
    w.pos += length;
  }
  return i;
}

/**
 * Returns valid protobuf that is as long as the batch, and has no rows. It completes a failed response: after half a
 * message, grpc-go reports `INTERNAL` whatever the status is, and clientv3 does not retry that.
 */
export function fillerOf({ places, byteLength }: RowBatch): Uint8Array {
  const w = new Writer(new Uint8Array(byteLength));
  for (let at = 2; at < places.length; at += 3) {
    w.number(UNKNOWN_FIELD);
    w.number(places[at]!);
    w.pos += places[at]!;
  }
  return w.bytes;
}
