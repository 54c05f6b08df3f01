/**
 * Leases in the backend, and peers' requests about them. Field-compatible with etcd's leasepb.
 * Generated from proto/leasepb.proto by `npm run protogen`; do not edit.
 */
import { type LeaseTimeToLiveRequest, readLeaseTimeToLiveRequest, sizeLeaseTimeToLiveRequest, writeLeaseTimeToLiveRequest, type LeaseTimeToLiveResponse, readLeaseTimeToLiveResponse, sizeLeaseTimeToLiveResponse, writeLeaseTimeToLiveResponse } from "./lease.ts";
import { Reader } from "../wire/reader.ts";
import { sizeId, sizeInt, sizeNumber, Writer } from "../wire/writer.ts";

export type Lease = {
  ID: bigint;
  TTL: number;
  /** The seconds that remained at the last checkpoint. 0 means that the full TTL applies. */
  RemainingTTL: number;
};

/** A Lease with defaults for what `init` leaves out. */
export function newLease(init: Partial<Lease> = {}): Lease {
  return {
    ID: init.ID ?? 0n,
    TTL: init.TTL ?? 0,
    RemainingTTL: init.RemainingTTL ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeLease(x: Lease): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.TTL !== 0) size += 1 + sizeInt(x.TTL);
  if (x.RemainingTTL !== 0) size += 1 + sizeInt(x.RemainingTTL);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLease` bytes. */
export function writeLease(w: Writer, x: Lease): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  if (x.TTL !== 0) {
    w.number(16);
    w.int(x.TTL);
  }
  if (x.RemainingTTL !== 0) {
    w.number(24);
    w.int(x.RemainingTTL);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLease(r: Reader): Lease {
  let ID = 0n;
  let TTL = 0;
  let RemainingTTL = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.signedId();
        break;
      case 16:
        TTL = r.int();
        break;
      case 24:
        RemainingTTL = r.int();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    ID,
    TTL,
    RemainingTTL,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLease(x: Lease): Uint8Array {
  const bytes = new Uint8Array(sizeLease(x));
  writeLease(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLease(bytes: Uint8Array): Lease {
  return readLease(new Reader(bytes));
}

export type LeaseInternalRequest = {
  leaseTimeToLiveRequest: LeaseTimeToLiveRequest | undefined;
};

/** A LeaseInternalRequest with defaults for what `init` leaves out. */
export function newLeaseInternalRequest(init: Partial<LeaseInternalRequest> = {}): LeaseInternalRequest {
  return {
    leaseTimeToLiveRequest: init.leaseTimeToLiveRequest,
  };
}

/** Encoded length in bytes. */
export function sizeLeaseInternalRequest(x: LeaseInternalRequest): number {
  let size = 0;
  if (x.leaseTimeToLiveRequest !== undefined) {
    const length = sizeLeaseTimeToLiveRequest(x.leaseTimeToLiveRequest);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLeaseInternalRequest` bytes. */
export function writeLeaseInternalRequest(w: Writer, x: LeaseInternalRequest): void {
  if (x.leaseTimeToLiveRequest !== undefined) {
    w.number(10);
    w.number(sizeLeaseTimeToLiveRequest(x.leaseTimeToLiveRequest));
    writeLeaseTimeToLiveRequest(w, x.leaseTimeToLiveRequest);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLeaseInternalRequest(r: Reader): LeaseInternalRequest {
  let leaseTimeToLiveRequest: LeaseTimeToLiveRequest | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        leaseTimeToLiveRequest = readLeaseTimeToLiveRequest(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    leaseTimeToLiveRequest,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLeaseInternalRequest(x: LeaseInternalRequest): Uint8Array {
  const bytes = new Uint8Array(sizeLeaseInternalRequest(x));
  writeLeaseInternalRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLeaseInternalRequest(bytes: Uint8Array): LeaseInternalRequest {
  return readLeaseInternalRequest(new Reader(bytes));
}

export type LeaseInternalResponse = {
  leaseTimeToLiveResponse: LeaseTimeToLiveResponse | undefined;
};

/** A LeaseInternalResponse with defaults for what `init` leaves out. */
export function newLeaseInternalResponse(init: Partial<LeaseInternalResponse> = {}): LeaseInternalResponse {
  return {
    leaseTimeToLiveResponse: init.leaseTimeToLiveResponse,
  };
}

/** Encoded length in bytes. */
export function sizeLeaseInternalResponse(x: LeaseInternalResponse): number {
  let size = 0;
  if (x.leaseTimeToLiveResponse !== undefined) {
    const length = sizeLeaseTimeToLiveResponse(x.leaseTimeToLiveResponse);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLeaseInternalResponse` bytes. */
export function writeLeaseInternalResponse(w: Writer, x: LeaseInternalResponse): void {
  if (x.leaseTimeToLiveResponse !== undefined) {
    w.number(10);
    w.number(sizeLeaseTimeToLiveResponse(x.leaseTimeToLiveResponse));
    writeLeaseTimeToLiveResponse(w, x.leaseTimeToLiveResponse);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLeaseInternalResponse(r: Reader): LeaseInternalResponse {
  let leaseTimeToLiveResponse: LeaseTimeToLiveResponse | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        leaseTimeToLiveResponse = readLeaseTimeToLiveResponse(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    leaseTimeToLiveResponse,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLeaseInternalResponse(x: LeaseInternalResponse): Uint8Array {
  const bytes = new Uint8Array(sizeLeaseInternalResponse(x));
  writeLeaseInternalResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLeaseInternalResponse(bytes: Uint8Array): LeaseInternalResponse {
  return readLeaseInternalResponse(new Reader(bytes));
}

/** Quorate extension. A batch of lease renewals that a follower forwards to the leader. */
export type LeaseBatchRequest = {
  ids: bigint[];
  /** The follower's member ID. */
  sender: bigint;
  /** The follower's raft term. The follower reads its term after it has received every renewal in the batch. */
  term: number;
};

/** A LeaseBatchRequest with defaults for what `init` leaves out. */
export function newLeaseBatchRequest(init: Partial<LeaseBatchRequest> = {}): LeaseBatchRequest {
  return {
    ids: init.ids ?? [],
    sender: init.sender ?? 0n,
    term: init.term ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeLeaseBatchRequest(x: LeaseBatchRequest): number {
  let size = 0;
  if (x.ids.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.ids.length; i++) length += sizeId(x.ids[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.sender !== 0n) size += 1 + sizeId(x.sender);
  if (x.term !== 0) size += 1 + sizeNumber(x.term);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLeaseBatchRequest` bytes. */
export function writeLeaseBatchRequest(w: Writer, x: LeaseBatchRequest): void {
  if (x.ids.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.ids.length; i++) length += sizeId(x.ids[i]!);
    w.number(10);
    w.number(length);
    for (let i = 0; i < x.ids.length; i++) w.id(x.ids[i]!);
  }
  if (x.sender !== 0n) {
    w.number(16);
    w.id(x.sender);
  }
  if (x.term !== 0) {
    w.number(24);
    w.number(x.term);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLeaseBatchRequest(r: Reader): LeaseBatchRequest {
  const ids: bigint[] = [];
  let sender = 0n;
  let term = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ids.push(r.signedId());
        break;
      case 10: {
        const outer = r.enter();
        while (r.pos < r.end) ids.push(r.signedId());
        r.leave(outer);
        break;
      }
      case 16:
        sender = r.id();
        break;
      case 24:
        term = r.number();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    ids,
    sender,
    term,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLeaseBatchRequest(x: LeaseBatchRequest): Uint8Array {
  const bytes = new Uint8Array(sizeLeaseBatchRequest(x));
  writeLeaseBatchRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLeaseBatchRequest(bytes: Uint8Array): LeaseBatchRequest {
  return readLeaseBatchRequest(new Reader(bytes));
}

export type LeaseBatchResponse = {
  /** One result for each requested lease, in order. A result is the TTL in seconds, 0 if the lease does not exist, or -1 if the follower must send the renewal again. */
  ttls: number[];
};

/** A LeaseBatchResponse with defaults for what `init` leaves out. */
export function newLeaseBatchResponse(init: Partial<LeaseBatchResponse> = {}): LeaseBatchResponse {
  return {
    ttls: init.ttls ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeLeaseBatchResponse(x: LeaseBatchResponse): number {
  let size = 0;
  if (x.ttls.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.ttls.length; i++) length += sizeInt(x.ttls[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLeaseBatchResponse` bytes. */
export function writeLeaseBatchResponse(w: Writer, x: LeaseBatchResponse): void {
  if (x.ttls.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.ttls.length; i++) length += sizeInt(x.ttls[i]!);
    w.number(10);
    w.number(length);
    for (let i = 0; i < x.ttls.length; i++) w.int(x.ttls[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLeaseBatchResponse(r: Reader): LeaseBatchResponse {
  const ttls: number[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ttls.push(r.int());
        break;
      case 10: {
        const outer = r.enter();
        while (r.pos < r.end) ttls.push(r.int());
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    ttls,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLeaseBatchResponse(x: LeaseBatchResponse): Uint8Array {
  const bytes = new Uint8Array(sizeLeaseBatchResponse(x));
  writeLeaseBatchResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLeaseBatchResponse(bytes: Uint8Array): LeaseBatchResponse {
  return readLeaseBatchResponse(new Reader(bytes));
}
