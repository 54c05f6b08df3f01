/** The types for a range request: its query, the state that it reads, and its result. */
import type { RangeRequest } from "@quorate/proto";
import type { TreeIndex } from "../indexes/tree-index.ts";
import type { RowReader } from "../rows/row-reader.ts";

/** The parts of a range request that the store reads. Linearizability is the caller's concern. */
export type RangeQuery = Omit<RangeRequest, "serializable"> & {
  /** Skips counting the keys in the range. Set it if the caller already knows the count. */
  readonly uncounted?: boolean;
  /**
   * Ends the range once its rows total this many bytes, as if it had reached `limit`. Use it only if the results are in
   * key order.
   */
  readonly maxBytes?: number;
};

export type RangeResult = {
  /** Encoded KeyValues, in the order of the response. */
  readonly rows: readonly Uint8Array[];
  /** True if the limit cut the result short. */
  readonly more: boolean;
  /** The number of keys in the interval at the revision read, regardless of the limit and the revision filters. */
  readonly count: number;
};

/** A source for range requests: the store, a view of the store at one revision, or an open write transaction. */
export interface ReadView {
  readonly rows: RowReader;
  readonly index: TreeIndex;
  /** The newest revision that a reader sees. */
  readonly currentRev: number;
  readonly compactRev: number;
}
