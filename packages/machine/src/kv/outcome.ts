/**
 * The results of KV requests. Results hold KeyValues in their stored encoding, so the server can copy them straight
 * into a response. For callers that need objects, functions such as `toTxnResponse` decode the KeyValues.
 */
import type { RangeScope } from "@quorate/mvcc";
import {
  type DeleteRangeResponse,
  decodeKeyValue,
  newDeleteRangeResponse,
  newPutResponse,
  newRangeResponse,
  newResponseHeader,
  newTxnResponse,
  type PutResponse,
  type RangeResponse,
  type ResponseHeader,
  type ResponseOp,
  type TxnResponse,
} from "@quorate/proto";

/** Adjacent KeyValues of a long range response that have not been read yet. */
export type RowBatch = {
  readonly scope: RangeScope;
  readonly firstKey: string;
  /** Three numbers for each row: its main revision, its sub revision and its length. */
  readonly places: Float64Array;
  /** The sum of the rows' lengths. */
  readonly rowBytes: number;
  /** The bytes that the rows take in the response. */
  readonly byteLength: number;
  /** Whether the rows should go through the store's cache of short rows. */
  readonly isCached: boolean;
};

/** The `kvs` field of a long range response, as encoded bytes and batches. The caller's RowBuffer produces it. */
export type PackedRows = { readonly parts: readonly (Uint8Array | RowBatch)[]; readonly byteLength: number };

/**
 * The result of a range. `revision` is the store's revision, for the response header. Inside a transaction it reflects
 * the writes of the earlier operations.
 */
export type RangeOutcome = {
  readonly kind: "range";
  readonly revision: number;
  /** The first rows of the result, if they are already encoded for the response. `rows` has the remaining rows. */
  readonly packed?: PackedRows;
  readonly rows: readonly Uint8Array[];
  readonly more: boolean;
  readonly count: number;
  /** The number of keys visited. It is set only for a multi-key range in a transaction that went through the log. */
  readonly scanned?: number;
};
export type PutOutcome = { readonly kind: "put"; readonly revision: number; readonly prevRow: Uint8Array | undefined };
export type DeleteRangeOutcome = {
  readonly kind: "deleteRange";
  readonly revision: number;
  readonly deleted: number;
  readonly prevRows: readonly Uint8Array[];
  /** The first keys that a range deletion removed, as latin1 strings in byte order. The audit log lists them. */
  readonly firstKeys?: readonly string[];
};
export type TxnOutcome = {
  readonly kind: "txn";
  readonly revision: number;
  readonly succeeded: boolean;
  readonly outcomes: readonly OpOutcome[];
};
export type OpOutcome = RangeOutcome | PutOutcome | DeleteRangeOutcome | TxnOutcome;

export function toRangeResponse({ rows, more, count }: RangeOutcome, header: ResponseHeader): RangeResponse {
  return newRangeResponse({ header, kvs: rows.map(decodeKeyValue), more, count });
}

export function toPutResponse({ prevRow }: PutOutcome, header: ResponseHeader): PutResponse {
  return newPutResponse({ header, prevKv: prevRow === undefined ? undefined : decodeKeyValue(prevRow) });
}

export function toDeleteRangeResponse(outcome: DeleteRangeOutcome, header: ResponseHeader): DeleteRangeResponse {
  return newDeleteRangeResponse({ header, deleted: outcome.deleted, prevKvs: outcome.prevRows.map(decodeKeyValue) });
}

/**
 * Converts the outcome of a transaction into its response.
 * @param header The header of the whole response. Each operation's own header has only a revision, and the header of a
 * nested transaction is empty.
 */
export function toTxnResponse({ succeeded, outcomes }: TxnOutcome, header: ResponseHeader): TxnResponse {
  return newTxnResponse({ header, succeeded, responses: outcomes.map(toResponseOp) });
}

function toResponseOp(outcome: OpOutcome): ResponseOp {
  const header = newResponseHeader({ revision: outcome.revision });
  switch (outcome.kind) {
    case "range":
      return { response: { kind: "responseRange", value: toRangeResponse(outcome, header) } };
    case "put":
      return { response: { kind: "responsePut", value: toPutResponse(outcome, header) } };
    case "deleteRange":
      return { response: { kind: "responseDeleteRange", value: toDeleteRangeResponse(outcome, header) } };
    case "txn":
      return { response: { kind: "responseTxn", value: toTxnResponse(outcome, newResponseHeader()) } };
  }
}
