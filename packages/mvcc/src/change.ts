/** One put or deletion of one key. A write transaction reports its changes in this form, for the watchers. */
import type { Revision } from "./revision.ts";

export type Change = {
  readonly key: string;
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
  /** The encoded KeyValue. For a tombstone it has only the key. */
  readonly row: Uint8Array;
  /** The revision of the key's previous row, if the writer knew it: `prev_kv` then needs no index lookup. */
  readonly replaced?: Revision | undefined;
};

/** Decides which changes a large transaction leaves out of the list that it reports. */
export interface ChangeFilter {
  omits(key: string): boolean;
}
