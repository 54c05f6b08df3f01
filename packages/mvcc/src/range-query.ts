/** The query, source and result of a range. */
import type { RangeRequest } from "@quorate/proto";
import type { RowReader } from "./row-reader.ts";
import type { TreeIndex } from "./tree-index.ts";

/** The parts of a range request that the store reads. Linearizability is the caller's concern. */
export type RangeQuery = Omit<RangeRequest, "serializable"> & {
  /** The caller knows the count, so none is computed. */
  readonly uncounted?: boolean;
  /** In key order only: the range ends, as at its limit, with the row that brings it to this size. */
  readonly maxBytes?: number;
};

export type RangeResult = {
  /** Encoded KeyValues, in the order of the response. */
  readonly rows: readonly Uint8Array[];
  /** There are keys beyond the limit. */
  readonly more: boolean;
  /** Keys in the interval at that revision: neither limit nor revision filters count. */
  readonly count: number;
};

/** Something that can be read at its revisions. */
export interface ReadView {
  readonly rows: RowReader;
  readonly index: TreeIndex;
  /** The newest revision that a reader sees. */
  readonly currentRev: number;
  readonly compactRev: number;
}
