/** Lists a range of keys page by page, as Kubernetes does. */
import { freeBytes } from "@quorate/base";
import { decodeRangeResponse, encodeRangeRequest, type RangeRequest } from "@quorate/proto";
import { type Connections, RANGE } from "./connections.ts";

/** This is the default page size of Kubernetes' clients. */
export const LIST_PAGE = 500;

export type Listed = { keys: number; valueBytes: number };

/**
 * Reads all pages at the revision of the first.
 * @throws Error if they do not add up to its count.
 */
export async function list(connections: Connections, worker: number, first: RangeRequest): Promise<Listed> {
  const request = { ...first };
  const listed = { keys: 0, valueBytes: 0 };
  let expected: number | undefined;
  for (let hasMore = true; hasMore;) {
    const bytes = await connections.call(worker, RANGE, encodeRangeRequest(request));
    const { header, kvs, count, more } = decodeRangeResponse(bytes);
    expected ??= count;
    listed.keys += kvs.length;
    for (const { value } of kvs) listed.valueBytes += value.length;
    request.revision ||= header?.revision ?? 0;
    request.key = Uint8Array.of(...(kvs.at(-1)?.key ?? []), 0);
    hasMore = more;
    freeBytes(bytes);
  }
  if (listed.keys !== expected) throw new Error(`a list has ${listed.keys} of ${expected} objects`);
  return listed;
}
