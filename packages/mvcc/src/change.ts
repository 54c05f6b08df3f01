/** One put or deletion of one key. A write transaction reports its changes in this form, for the watchers. */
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

/** Lets a large transaction save memory by leaving some changes out of its report to the watchers. */
export interface ChangeFilter {
  omits(key: string): boolean;
}
