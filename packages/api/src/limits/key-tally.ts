/**
 * Counts how many bytes of a response fall under each rule's prefixes. The rate limits need this count when a read or
 * watch also covers keys outside a prefix. One pass over the encoded rows serves all rules, and no key is copied.
 */
import { bytesFromLatin1 } from "@quorate/base";
import type { OpOutcome, RowBatch } from "@quorate/machine";
import { contains, type KeyRange, OPEN_END } from "@quorate/mvcc";
import { ProtoError, Reader } from "@quorate/proto";

/** For each kind of message, the path of protobuf tags to its KeyValues. */
const PATHS = { row: [], range: [18], rangeStream: [10, 18], events: [90, 18] } as const;
const KEY_TAG = 10;
const PREV_KV_TAG = 26;

/**
 * Returns the sorted starts and ends of the prefixes. A segment between two of these bounds is either entirely inside
 * or entirely outside each prefix.
 */
export function boundsOf(prefixes: readonly KeyRange[]): string[] {
  return [...new Set(["", OPEN_END, ...prefixes.flatMap(({ from, to }) => [from, to])])].sort();
}

export class KeyTally {
  readonly #bounds: readonly string[];
  /** Maps the start of each segment to the total size of the segment's rows. */
  readonly #sums = new Map<string, { bytes: number }>();
  /** The segment of the previous row, cached because the next row is usually in the same segment. */
  #last = { from: OPEN_END, to: OPEN_END, sum: { bytes: 0 } };

  constructor(bounds: readonly string[]) {
    this.#bounds = bounds;
  }

  bytesIn(prefixes: readonly KeyRange[]): number {
    let total = 0;
    for (const [from, { bytes }] of this.#sums) if (prefixes.some((prefix) => contains(prefix, from))) total += bytes;
    return total;
  }

  addOutcome(outcome: OpOutcome): void {
    switch (outcome.kind) {
      case "range":
        for (const part of outcome.packed?.parts ?? []) {
          if (part instanceof Uint8Array) this.add("range", part);
          else this.#addBatch(part);
        }
        for (const row of outcome.rows) this.add("row", row);
        return;
      case "put":
        if (outcome.prevRow !== undefined) this.add("row", outcome.prevRow);
        return;
      case "deleteRange":
        for (const row of outcome.prevRows) this.add("row", row);
        return;
      case "txn":
        for (const inner of outcome.outcomes) this.addOutcome(inner);
    }
  }

  add(kind: keyof typeof PATHS, message: Uint8Array): void {
    try {
      this.#walk(new Reader(message), message.length, PATHS[kind], 0);
    } catch (error) {
      // A damaged row is not charged. It is the job of the corruption checks to report it.
      if (!(error instanceof ProtoError)) throw error;
    }
  }

  /** A batch lies within one segment, because a new one begins at each of the account's `keyBounds`. */
  #addBatch({ firstKey, rowBytes }: RowBatch): void {
    this.#seek(new Reader(bytesFromLatin1(firstKey)), firstKey.length);
    this.#last.sum.bytes += rowBytes;
  }

  #walk(r: Reader, end: number, path: readonly number[], depth: number): void {
    if (depth === path.length) return this.#addRow(r, end);
    while (r.pos < end) {
      const tag = r.tag();
      if (tag === path[depth] || (path === PATHS.events && tag === PREV_KV_TAG)) {
        const length = r.length();
        this.#walk(r, r.pos + length, path, depth + 1);
      } else r.skip(tag, 0);
    }
  }

  /** Adds a row's size to the sum for its key. The key is the first field of an encoded row. */
  #addRow(r: Reader, end: number): void {
    const rowBytes = end - r.pos;
    const keyBytes = r.tag() === KEY_TAG ? r.length() : 0;
    if (isBelow(r, keyBytes, this.#last.from) || !isBelow(r, keyBytes, this.#last.to)) this.#seek(r, keyBytes);
    this.#last.sum.bytes += rowBytes;
    r.pos = end;
  }

  #seek(r: Reader, keyBytes: number): void {
    const bounds = this.#bounds;
    let [low, high] = [0, bounds.length - 1];
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (isBelow(r, keyBytes, bounds[middle]!)) high = middle;
      else low = middle;
    }
    const from = bounds[low]!;
    const sum = this.#sums.getOrInsertComputed(from, () => ({ bytes: 0 }));
    this.#last = { from, to: bounds[high]!, sum };
  }
}

/** Whether the key at the reader's position sorts before a latin1 string. */
function isBelow({ bytes, pos }: Reader, keyBytes: number, bound: string): boolean {
  const length = Math.min(keyBytes, bound.length);
  for (let i = 0; i < length; i++) {
    const difference = bytes[pos + i]! - bound.charCodeAt(i);
    if (difference !== 0) return difference < 0;
  }
  return keyBytes < bound.length;
}
