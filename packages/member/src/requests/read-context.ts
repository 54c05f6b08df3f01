/** Encodes the id of a request for a read index as raft's context, in etcd's format. */
import type { ReadState } from "@quorate/raft";

const REQUEST_ID_BYTES = 8;

export function readContextOf(id: bigint): Uint8Array {
  const context = new Uint8Array(REQUEST_ID_BYTES);
  new DataView(context.buffer).setBigUint64(0, id);
  return context;
}

/** Decodes the request id of a read state. Returns an empty array if the context is not in this format. */
export function readStateOf({
  requestCtx: context,
  index,
}: ReadState): { readonly id: bigint; readonly index: number }[] {
  if (context.length !== REQUEST_ID_BYTES) return [];
  return [{ id: new DataView(context.buffer, context.byteOffset, REQUEST_ID_BYTES).getBigUint64(0), index }];
}
