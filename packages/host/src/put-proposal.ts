/** Wraps an encoded put or transaction in an InternalRaftRequest: copies the client's bytes and appends the header. */
import { sizeNumber, sizeRequestHeader, Writer, writeRequestHeader } from "@quorate/proto";
import { type Caller, NOBODY } from "./caller.ts";

/** Tags of an InternalRaftRequest. */
const PUT = 34;
const TXN = 50;
const REQUEST_HEADER = 802;
const BODY_TAG_BYTES = 1;
const HEADER_TAG_BYTES = 2;

type Allocator = { allocate(length: number): Uint8Array };

/** Wraps an encoded put in a proposal. The bytes are the same as `encodeInternalRaftRequest` would produce. */
export function encodePutProposal(id: bigint, put: Uint8Array, memory: Allocator, caller: Caller = NOBODY): Uint8Array {
  return encodeProposal(PUT, id, put, memory, caller);
}

/** Wraps an encoded transaction in a proposal for the raft log. */
export function encodeTxnProposal(id: bigint, txn: Uint8Array, memory: Allocator, caller: Caller): Uint8Array {
  return encodeProposal(TXN, id, txn, memory, caller);
}

function encodeProposal(
  tag: number,
  id: bigint,
  body: Uint8Array,
  memory: Allocator,
  { user: username, authRevision }: Caller,
): Uint8Array {
  const header = { ID: id, username, authRevision };
  const headerBytes = sizeRequestHeader(header);
  const length =
    BODY_TAG_BYTES + sizeNumber(body.length) + body.length + HEADER_TAG_BYTES + sizeNumber(headerBytes) + headerBytes;
  const w = new Writer(memory.allocate(length));
  w.number(tag);
  w.view(body);
  w.number(REQUEST_HEADER);
  w.number(headerBytes);
  writeRequestHeader(w, header);
  return w.bytes;
}
