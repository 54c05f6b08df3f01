/** One put or deletion of one key. A write transaction reports its changes in this form, for the watchers. */
import type { Revision } from "./revision.ts";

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

/** Decides which changes a large transaction does not report to the watchers, to save memory. */
export interface ChangeFilter {
  omits(key: string): boolean;
}
