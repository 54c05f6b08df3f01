/**
 * Collects the rows of a range for its response. A short result stays a list of rows. A long one is divided into parts,
 * which long-response.ts sends. Its first part is encoded at once. The others are batches, which only say where their
 * rows are, so that the rows can be read when the client is ready for them.
 *
 * The rows of a sorted or keys-only range are all encoded at once, because they are sorted or built during the read.
 */
import { freeBytes } from "@quorate/base";
import type { PackedRows, RowBatch, RowBuffer } from "@quorate/machine";
import { cacheBytes, type KeyIndex, RANGE_CACHE_BYTES, type RangeScope } from "@quorate/mvcc";
import { Writer } from "@quorate/proto";
import { beginRow, encodeRows, sizeField } from "./encoding.ts";

/** When the collected rows reach either of these limits, the result is long. */
export const PART_BYTES: number = 128 * 1024;
const PART_ROWS = 1_000;

export type ResponseRowsOptions = {
  /** The size of an encoded part. A batch is twice as large. */
  readonly partBytes?: number;
  /** Sorted keys at which a new batch must begin. */
  readonly bounds?: readonly string[] | undefined;
  /** Receives the memory that each new part takes. */
  readonly onPart?: (bytes: number) => void;
};

/** A batch that is being collected. `bound` is the next of the bounds, if the range reaches it. */
type OpenBatch = Pick<RowBatch, "scope" | "firstKey"> & {
  readonly bound: string | undefined;
  readonly places: number[];
  rowBytes: number;
  byteLength: number;
};

export class ResponseRows implements RowBuffer {
  readonly #options: ResponseRowsOptions;
  readonly #partBytes: number;
  readonly #parts: (Uint8Array | RowBatch)[] = [];
  #packedBytes = 0;
  #rows: Uint8Array[] = [];
  #rowBytes = 0;
  /**
   * Once the result is long, rows are written directly into this buffer, and `#rows` stays empty. A part is a copy of
   * the buffer's used bytes, because only an array that covers its whole buffer is freed as soon as it is sent.
   */
  #open: Writer | undefined = undefined;
  #batch: OpenBatch | undefined = undefined;
  /** How much more of the row cache the batches may fill. */
  #cacheBytesLeft = RANGE_CACHE_BYTES;

  constructor(options: ResponseRowsOptions = {}) {
    this.#options = options;
    this.#partBytes = options.partBytes ?? PART_BYTES;
  }

  /** True once the result is long. */
  get borrowsRows(): boolean {
    return this.#packedBytes > 0;
  }

  get rows(): readonly Uint8Array[] {
    return this.#rows;
  }

  /** The parts of a long result. Reading this finishes the current part, so read it only after the last row. */
  get packed(): PackedRows | undefined {
    this.#closePart();
    this.#closeBatch();
    if (this.#open !== undefined) freeBytes(this.#open.bytes);
    return this.borrowsRows ? { parts: this.#parts, byteLength: this.#packedBytes } : undefined;
  }

  push(row: Uint8Array): void {
    const w = this.reserve(row.length);
    if (w !== undefined) {
      w.bytes.set(row, w.pos);
      w.pos += row.length;
      return;
    }
    // The row is longer than the buffer, so it becomes a part of its own.
    if (this.borrowsRows) return this.#addPart(encodeRows([row]));
    this.#rows.push(row);
    this.#rowBytes += row.length;
    if (this.#rowBytes >= this.#partBytes || this.#rows.length >= PART_ROWS)
      this.#addPart(encodeRows(this.#rows.splice(0)));
  }

  /**
   * Returns a writer that puts a row of `length` bytes directly into the encoded response. Returns undefined while the
   * response is still short, or if the row is longer than a part. The caller must then use `push`.
   */
  reserve(length: number): Writer | undefined {
    if (!this.borrowsRows) return undefined;
    this.#open ??= new Writer(new Uint8Array(this.#partBytes));
    const w = this.#open;
    if (beginRow(w, length)) return w;
    this.#closePart();
    return beginRow(w, length) ? w : undefined;
  }

  defer(scope: RangeScope, key: KeyIndex, at: number, length: number): void {
    const bound = this.#batch?.bound;
    if (bound !== undefined && key.name >= bound) this.#closeBatch();
    this.#batch ??= this.#openBatch(scope, key.name);
    const batch = this.#batch;
    batch.places.push(key.mainAt(at), key.subAt(at), length);
    batch.rowBytes += length;
    batch.byteLength += sizeField(length);
    if (batch.byteLength >= 2 * this.#partBytes || batch.places.length >= 6 * PART_ROWS) this.#closeBatch();
  }

  #openBatch(scope: RangeScope, firstKey: string): OpenBatch {
    const bound = this.#options.bounds?.find((one) => one > firstKey && one < scope.to);
    return { scope, firstKey, bound, places: [], rowBytes: 0, byteLength: 0 };
  }

  #closeBatch(): void {
    if (this.#batch === undefined) return;
    const { scope, firstKey, rowBytes, byteLength } = this.#batch;
    const places = Float64Array.from(this.#batch.places);
    this.#batch = undefined;
    const count = places.length / 3;
    const cached = count * cacheBytes(rowBytes / count);
    this.#cacheBytesLeft -= cached;
    const isCached = cached > 0 && this.#cacheBytesLeft >= 0;
    this.#addPart({ scope, firstKey, places, rowBytes, byteLength, isCached }, places.byteLength);
  }

  #closePart(): void {
    const w = this.#open;
    if (w === undefined || w.pos === 0) return;
    this.#addPart(w.bytes.slice(0, w.pos));
    w.pos = 0;
  }

  #addPart(part: Uint8Array | RowBatch, heldBytes: number = part.byteLength): void {
    this.#parts.push(part);
    this.#packedBytes += part.byteLength;
    this.#options.onPart?.(heldBytes);
  }
}
