/**
 * Limits the KeyValues that a write collects for its response. Unlike those of a read, they must all be in memory at
 * once, and the write cannot be refused any more. So beyond the limit the write is completed without a response.
 */

/** The memory of a row besides its bytes. */
const ROW_OVERHEAD_BYTES = 128;

export class ResponseRoom {
  #bytesLeft: number;

  constructor(maxBytes: number = Number.POSITIVE_INFINITY) {
    this.#bytesLeft = maxBytes;
  }

  get isExceeded(): boolean {
    return this.#bytesLeft < 0;
  }

  /** Counts the rows from position `from` on. Returns the position at which to continue when there are more. */
  count(rows: readonly Uint8Array[], from = 0): number {
    for (let i = from; i < rows.length; i++) this.#bytesLeft -= rows[i]!.length + ROW_OVERHEAD_BYTES;
    return rows.length;
  }
}
