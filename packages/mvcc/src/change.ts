/** One put or deletion of one key. A write transaction reports its changes in this form, for the watchers. */
import type { KeyRange } from "./key-range.ts";
import type { Revision } from "./rows/revision.ts";

export type Change = {
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
  /** The encoded KeyValue. For a tombstone it has only the key. */
  readonly row: Uint8Array;
  /** The key's previous revision, if the transaction knew it. It saves an index lookup for a watch with `prev_kv`. */
  readonly replaced?: Revision | undefined;
};

/** The limits on events allow for a key of this length. */
const SHORT_KEY_BYTES = 256;
/** An event of a short key takes about 600 bytes, and a key is in memory four times on its way to a watcher. */
const KEY_BYTES_PER_EVENT = 150;

/** Returns how many events of short keys take as much memory as an event of this key. */
export function eventWeight(key: string): number {
  return key.length <= SHORT_KEY_BYTES ? 1 : 1 + Math.floor((key.length - SHORT_KEY_BYTES) / KEY_BYTES_PER_EVENT);
}

/** Lets a large transaction save memory by leaving some changes out of its report to the watchers. */
export interface ChangeFilter {
  /** @param deleting the range whose deletion has reached `key`, or undefined for a put. */
  omits(key: string, deleting: KeyRange | undefined): boolean;
}
