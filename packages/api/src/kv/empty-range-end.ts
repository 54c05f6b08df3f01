/**
 * A client may send a `range_end` that is present but empty. That selects a single key, as an absent field does. The
 * field is dropped as soon as a request is decoded, so permissions, limits and the read itself all see the same range.
 *
 * Log entries are decoded elsewhere, and are not affected. No release proposes an empty field.
 */
import type { TxnRequest } from "@quorate/proto";

/** Changes `request`, and returns it. */
export function dropEmptyEnd<T extends { rangeEnd: Uint8Array | undefined }>(request: T): T {
  if (request.rangeEnd?.length === 0) request.rangeEnd = undefined;
  return request;
}

/** Changes the comparisons and operations of a transaction at every depth. */
export function dropEmptyEnds({ compare, success, failure }: TxnRequest): void {
  for (const comparison of compare) dropEmptyEnd(comparison);
  for (const { request } of success.concat(failure)) {
    if (request?.kind === "requestTxn") dropEmptyEnds(request.value);
    else if (request !== undefined && request.kind !== "requestPut") dropEmptyEnd(request.value);
  }
}
