/**
 * The header of every response of etcdserverpb.
 * Generated from proto/header.proto by `npm run protogen`; do not edit.
 */
import { Reader } from "../wire/reader.ts";
import { sizeId, sizeInt, sizeNumber, Writer } from "../wire/writer.ts";

/** Identifies the responding member, and gives its revision and raft term. */
export type ResponseHeader = {
  clusterId: bigint;
  memberId: bigint;
  revision: number;
  raftTerm: number;
};

/** A ResponseHeader with defaults for what `init` leaves out. */
export function newResponseHeader(init: Partial<ResponseHeader> = {}): ResponseHeader {
  return {
    clusterId: init.clusterId ?? 0n,
    memberId: init.memberId ?? 0n,
    revision: init.revision ?? 0,
    raftTerm: init.raftTerm ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeResponseHeader(x: ResponseHeader): number {
  let size = 0;
  if (x.clusterId !== 0n) size += 1 + sizeId(x.clusterId);
  if (x.memberId !== 0n) size += 1 + sizeId(x.memberId);
  if (x.revision !== 0) size += 1 + sizeInt(x.revision);
  if (x.raftTerm !== 0) size += 1 + sizeNumber(x.raftTerm);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeResponseHeader` bytes. */
export function writeResponseHeader(w: Writer, x: ResponseHeader): void {
  if (x.clusterId !== 0n) {
    w.number(8);
    w.id(x.clusterId);
  }
  if (x.memberId !== 0n) {
    w.number(16);
    w.id(x.memberId);
  }
  if (x.revision !== 0) {
    w.number(24);
    w.int(x.revision);
  }
  if (x.raftTerm !== 0) {
    w.number(32);
    w.number(x.raftTerm);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readResponseHeader(r: Reader): ResponseHeader {
  let clusterId = 0n;
  let memberId = 0n;
  let revision = 0;
  let raftTerm = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        clusterId = r.id();
        break;
      case 16:
        memberId = r.id();
        break;
      case 24:
        revision = r.int();
        break;
      case 32:
        raftTerm = r.number();
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    clusterId,
    memberId,
    revision,
    raftTerm,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeResponseHeader(x: ResponseHeader): Uint8Array {
  const bytes = new Uint8Array(sizeResponseHeader(x));
  writeResponseHeader(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeResponseHeader(bytes: Uint8Array): ResponseHeader {
  return readResponseHeader(new Reader(bytes));
}

/** Quorate extension. Asks for the cluster's history ID, which lets a client detect that the data was replaced. Every bootstrap, restore and --force-new-cluster generates a new ID. etcd ignores this query. The response's `history_id` is 0 if the cluster has no ID, for example because members run etcd or Quorate 0.1. */
export type HistoryQuery = {
  /** The history ID that the caller saw last, or 0. If this field is nonzero, a member that is still waiting for its ID fails the call with Unavailable. A response without an ID could make the caller miss a restore. */
  knownId: bigint;
};

/** A HistoryQuery with defaults for what `init` leaves out. */
export function newHistoryQuery(init: Partial<HistoryQuery> = {}): HistoryQuery {
  return {
    knownId: init.knownId ?? 0n,
  };
}

/** Encoded length in bytes. */
export function sizeHistoryQuery(x: HistoryQuery): number {
  let size = 0;
  if (x.knownId !== 0n) size += 1 + sizeId(x.knownId);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeHistoryQuery` bytes. */
export function writeHistoryQuery(w: Writer, x: HistoryQuery): void {
  if (x.knownId !== 0n) {
    w.number(8);
    w.id(x.knownId);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readHistoryQuery(r: Reader): HistoryQuery {
  let knownId = 0n;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        knownId = r.id();
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    knownId,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeHistoryQuery(x: HistoryQuery): Uint8Array {
  const bytes = new Uint8Array(sizeHistoryQuery(x));
  writeHistoryQuery(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeHistoryQuery(bytes: Uint8Array): HistoryQuery {
  return readHistoryQuery(new Reader(bytes));
}
