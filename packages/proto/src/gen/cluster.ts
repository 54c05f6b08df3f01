/**
 * The Cluster service lists and changes the cluster's members. It is field-compatible with etcdserverpb.
 * Generated from proto/cluster.proto by `npm run protogen`; do not edit.
 */
import { type ResponseHeader, readResponseHeader, sizeResponseHeader, writeResponseHeader, type HistoryQuery, readHistoryQuery, sizeHistoryQuery, writeHistoryQuery } from "./header.ts";
import type { Method } from "../wire/method.ts";
import { Reader } from "../wire/reader.ts";
import { sizeId, sizeNumber, sizeString, Writer } from "../wire/writer.ts";

export type Member = {
  ID: bigint;
  /** Empty until the member has started. */
  name: string;
  peerURLs: string[];
  clientURLs: string[];
  isLearner: boolean;
  /** Quorate extension. True if the member is a read replica. A read replica also has `isLearner` set. */
  isReplica: boolean;
};

/** A Member with defaults for what `init` leaves out. */
export function newMember(init: Partial<Member> = {}): Member {
  return {
    ID: init.ID ?? 0n,
    name: init.name ?? "",
    peerURLs: init.peerURLs ?? [],
    clientURLs: init.clientURLs ?? [],
    isLearner: init.isLearner ?? false,
    isReplica: init.isReplica ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeMember(x: Member): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.name !== "") size += 1 + sizeString(x.name);
  for (let i = 0; i < x.peerURLs.length; i++) size += 1 + sizeString(x.peerURLs[i]!);
  for (let i = 0; i < x.clientURLs.length; i++) size += 1 + sizeString(x.clientURLs[i]!);
  if (x.isLearner) size += 2;
  if (x.isReplica) size += 3;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMember` bytes. */
export function writeMember(w: Writer, x: Member): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  if (x.name !== "") {
    w.number(18);
    w.string(x.name);
  }
  for (let i = 0; i < x.peerURLs.length; i++) {
    w.number(26);
    w.string(x.peerURLs[i]!);
  }
  for (let i = 0; i < x.clientURLs.length; i++) {
    w.number(34);
    w.string(x.clientURLs[i]!);
  }
  if (x.isLearner) {
    w.number(40);
    w.bool(x.isLearner);
  }
  if (x.isReplica) {
    w.number(8000);
    w.bool(x.isReplica);
  }
}

const memberNumbers: readonly number[] = [1, 2, 3, 4, 5, 1000];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMember(r: Reader): Member {
  let ID = 0n;
  let name = "";
  const peerURLs: string[] = [];
  const clientURLs: string[] = [];
  let isLearner = false;
  let isReplica = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      case 18:
        name = r.string();
        break;
      case 26:
        peerURLs.push(r.string());
        break;
      case 34:
        clientURLs.push(r.string());
        break;
      case 40:
        isLearner = r.bool();
        break;
      case 8000:
        isReplica = r.bool();
        break;
      default:
        r.skip(tag, memberNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    ID,
    name,
    peerURLs,
    clientURLs,
    isLearner,
    isReplica,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMember(x: Member): Uint8Array {
  const bytes = new Uint8Array(sizeMember(x));
  writeMember(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMember(bytes: Uint8Array): Member {
  return readMember(new Reader(bytes));
}

export type MemberAddRequest = {
  peerURLs: string[];
  isLearner: boolean;
  /** Quorate extension. Adds a read replica. Leave the request's own `peerURLs` empty. A member that does not know this field then rejects the request, instead of adding an ordinary member. */
  replica?: ReplicaAddition | undefined;
};

/** A MemberAddRequest with defaults for what `init` leaves out. */
export function newMemberAddRequest(init: Partial<MemberAddRequest> = {}): MemberAddRequest {
  return {
    peerURLs: init.peerURLs ?? [],
    isLearner: init.isLearner ?? false,
    replica: init.replica,
  };
}

/** Encoded length in bytes. */
export function sizeMemberAddRequest(x: MemberAddRequest): number {
  let size = 0;
  for (let i = 0; i < x.peerURLs.length; i++) size += 1 + sizeString(x.peerURLs[i]!);
  if (x.isLearner) size += 2;
  if (x.replica !== undefined) {
    const length = sizeReplicaAddition(x.replica);
    size += 2 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberAddRequest` bytes. */
export function writeMemberAddRequest(w: Writer, x: MemberAddRequest): void {
  for (let i = 0; i < x.peerURLs.length; i++) {
    w.number(10);
    w.string(x.peerURLs[i]!);
  }
  if (x.isLearner) {
    w.number(16);
    w.bool(x.isLearner);
  }
  if (x.replica !== undefined) {
    w.number(8002);
    w.number(sizeReplicaAddition(x.replica));
    writeReplicaAddition(w, x.replica);
  }
}

const memberAddRequestNumbers: readonly number[] = [1, 2, 1000];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberAddRequest(r: Reader): MemberAddRequest {
  const peerURLs: string[] = [];
  let isLearner = false;
  let replica: ReplicaAddition | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        r.bound(peerURLs.push(r.string()));
        break;
      case 16:
        isLearner = r.bool();
        break;
      case 8002: {
        const outer = r.enter();
        replica = readReplicaAddition(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, memberAddRequestNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    peerURLs,
    isLearner,
    replica,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberAddRequest(x: MemberAddRequest): Uint8Array {
  const bytes = new Uint8Array(sizeMemberAddRequest(x));
  writeMemberAddRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberAddRequest(bytes: Uint8Array): MemberAddRequest {
  return readMemberAddRequest(new Reader(bytes));
}

/** Quorate extension. Describes the read replica that a MemberAddRequest adds. */
export type ReplicaAddition = {
  peerURLs: string[];
};

/** A ReplicaAddition with defaults for what `init` leaves out. */
export function newReplicaAddition(init: Partial<ReplicaAddition> = {}): ReplicaAddition {
  return {
    peerURLs: init.peerURLs ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeReplicaAddition(x: ReplicaAddition): number {
  let size = 0;
  for (let i = 0; i < x.peerURLs.length; i++) size += 1 + sizeString(x.peerURLs[i]!);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeReplicaAddition` bytes. */
export function writeReplicaAddition(w: Writer, x: ReplicaAddition): void {
  for (let i = 0; i < x.peerURLs.length; i++) {
    w.number(10);
    w.string(x.peerURLs[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readReplicaAddition(r: Reader): ReplicaAddition {
  const peerURLs: string[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        peerURLs.push(r.string());
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    peerURLs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeReplicaAddition(x: ReplicaAddition): Uint8Array {
  const bytes = new Uint8Array(sizeReplicaAddition(x));
  writeReplicaAddition(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeReplicaAddition(bytes: Uint8Array): ReplicaAddition {
  return readReplicaAddition(new Reader(bytes));
}

export type MemberAddResponse = {
  header: ResponseHeader | undefined;
  member: Member | undefined;
  members: Member[];
};

/** A MemberAddResponse with defaults for what `init` leaves out. */
export function newMemberAddResponse(init: Partial<MemberAddResponse> = {}): MemberAddResponse {
  return {
    header: init.header,
    member: init.member,
    members: init.members ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeMemberAddResponse(x: MemberAddResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.member !== undefined) {
    const length = sizeMember(x.member);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.members.length; i++) {
    const length = sizeMember(x.members[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberAddResponse` bytes. */
export function writeMemberAddResponse(w: Writer, x: MemberAddResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  if (x.member !== undefined) {
    w.number(18);
    w.number(sizeMember(x.member));
    writeMember(w, x.member);
  }
  for (let i = 0; i < x.members.length; i++) {
    w.number(26);
    w.number(sizeMember(x.members[i]!));
    writeMember(w, x.members[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberAddResponse(r: Reader): MemberAddResponse {
  let header: ResponseHeader | undefined;
  let member: Member | undefined;
  const members: Member[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        member = readMember(r);
        r.leave(outer);
        break;
      }
      case 26: {
        const outer = r.enter();
        members.push(readMember(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 3);
    }
  }
  return {
    header,
    member,
    members,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberAddResponse(x: MemberAddResponse): Uint8Array {
  const bytes = new Uint8Array(sizeMemberAddResponse(x));
  writeMemberAddResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberAddResponse(bytes: Uint8Array): MemberAddResponse {
  return readMemberAddResponse(new Reader(bytes));
}

export type MemberRemoveRequest = {
  ID: bigint;
};

/** A MemberRemoveRequest with defaults for what `init` leaves out. */
export function newMemberRemoveRequest(init: Partial<MemberRemoveRequest> = {}): MemberRemoveRequest {
  return {
    ID: init.ID ?? 0n,
  };
}

/** Encoded length in bytes. */
export function sizeMemberRemoveRequest(x: MemberRemoveRequest): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberRemoveRequest` bytes. */
export function writeMemberRemoveRequest(w: Writer, x: MemberRemoveRequest): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberRemoveRequest(r: Reader): MemberRemoveRequest {
  let ID = 0n;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    ID,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberRemoveRequest(x: MemberRemoveRequest): Uint8Array {
  const bytes = new Uint8Array(sizeMemberRemoveRequest(x));
  writeMemberRemoveRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberRemoveRequest(bytes: Uint8Array): MemberRemoveRequest {
  return readMemberRemoveRequest(new Reader(bytes));
}

export type MemberRemoveResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
};

/** A MemberRemoveResponse with defaults for what `init` leaves out. */
export function newMemberRemoveResponse(init: Partial<MemberRemoveResponse> = {}): MemberRemoveResponse {
  return {
    header: init.header,
    members: init.members ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeMemberRemoveResponse(x: MemberRemoveResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.members.length; i++) {
    const length = sizeMember(x.members[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberRemoveResponse` bytes. */
export function writeMemberRemoveResponse(w: Writer, x: MemberRemoveResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  for (let i = 0; i < x.members.length; i++) {
    w.number(18);
    w.number(sizeMember(x.members[i]!));
    writeMember(w, x.members[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberRemoveResponse(r: Reader): MemberRemoveResponse {
  let header: ResponseHeader | undefined;
  const members: Member[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        members.push(readMember(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    header,
    members,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberRemoveResponse(x: MemberRemoveResponse): Uint8Array {
  const bytes = new Uint8Array(sizeMemberRemoveResponse(x));
  writeMemberRemoveResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberRemoveResponse(bytes: Uint8Array): MemberRemoveResponse {
  return readMemberRemoveResponse(new Reader(bytes));
}

export type MemberUpdateRequest = {
  ID: bigint;
  peerURLs: string[];
};

/** A MemberUpdateRequest with defaults for what `init` leaves out. */
export function newMemberUpdateRequest(init: Partial<MemberUpdateRequest> = {}): MemberUpdateRequest {
  return {
    ID: init.ID ?? 0n,
    peerURLs: init.peerURLs ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeMemberUpdateRequest(x: MemberUpdateRequest): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  for (let i = 0; i < x.peerURLs.length; i++) size += 1 + sizeString(x.peerURLs[i]!);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberUpdateRequest` bytes. */
export function writeMemberUpdateRequest(w: Writer, x: MemberUpdateRequest): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  for (let i = 0; i < x.peerURLs.length; i++) {
    w.number(18);
    w.string(x.peerURLs[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberUpdateRequest(r: Reader): MemberUpdateRequest {
  let ID = 0n;
  const peerURLs: string[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      case 18:
        r.bound(peerURLs.push(r.string()));
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    ID,
    peerURLs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberUpdateRequest(x: MemberUpdateRequest): Uint8Array {
  const bytes = new Uint8Array(sizeMemberUpdateRequest(x));
  writeMemberUpdateRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberUpdateRequest(bytes: Uint8Array): MemberUpdateRequest {
  return readMemberUpdateRequest(new Reader(bytes));
}

export type MemberUpdateResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
};

export const newMemberUpdateResponse: typeof newMemberRemoveResponse = newMemberRemoveResponse;
export const sizeMemberUpdateResponse: typeof sizeMemberRemoveResponse = sizeMemberRemoveResponse;
export const writeMemberUpdateResponse: typeof writeMemberRemoveResponse = writeMemberRemoveResponse;
export const readMemberUpdateResponse: typeof readMemberRemoveResponse = readMemberRemoveResponse;
export const encodeMemberUpdateResponse: typeof encodeMemberRemoveResponse = encodeMemberRemoveResponse;
export const decodeMemberUpdateResponse: typeof decodeMemberRemoveResponse = decodeMemberRemoveResponse;

export type MemberListRequest = {
  linearizable: boolean;
  /** Quorate extension. Asks for the responding member's history ID and state instead of the member list. Such a request needs neither a login nor a quorum. A gRPC proxy responds from its cache unless `linearizable` is set. */
  history?: HistoryQuery | undefined;
};

/** A MemberListRequest with defaults for what `init` leaves out. */
export function newMemberListRequest(init: Partial<MemberListRequest> = {}): MemberListRequest {
  return {
    linearizable: init.linearizable ?? false,
    history: init.history,
  };
}

/** Encoded length in bytes. */
export function sizeMemberListRequest(x: MemberListRequest): number {
  let size = 0;
  if (x.linearizable) size += 2;
  if (x.history !== undefined) {
    const length = sizeHistoryQuery(x.history);
    size += 2 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberListRequest` bytes. */
export function writeMemberListRequest(w: Writer, x: MemberListRequest): void {
  if (x.linearizable) {
    w.number(8);
    w.bool(x.linearizable);
  }
  if (x.history !== undefined) {
    w.number(8002);
    w.number(sizeHistoryQuery(x.history));
    writeHistoryQuery(w, x.history);
  }
}

const memberListRequestNumbers: readonly number[] = [1, 1000];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberListRequest(r: Reader): MemberListRequest {
  let linearizable = false;
  let history: HistoryQuery | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        linearizable = r.bool();
        break;
      case 8002: {
        const outer = r.enter();
        history = readHistoryQuery(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, memberListRequestNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    linearizable,
    history,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberListRequest(x: MemberListRequest): Uint8Array {
  const bytes = new Uint8Array(sizeMemberListRequest(x));
  writeMemberListRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberListRequest(bytes: Uint8Array): MemberListRequest {
  return readMemberListRequest(new Reader(bytes));
}

export type MemberListResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
  /** Quorate extension. The cluster's history ID (see HistoryQuery). It is set only if the request has `history`. */
  historyId: bigint;
  /** Quorate extension. True if `history_id` is 0 only because the server has not learned the ID yet. */
  isHistoryPending: boolean;
  /** Quorate extension. True if the responding member is a read replica. It is set only if the request has `history`. */
  isReplica: boolean;
  /** Quorate extension. True if the responding member was removed, is catching up, or is a read replica without a leader. */
  isStale: boolean;
  /** Quorate extension. True if `history_id` was generated during an upgrade, for data that was not restored. A client that knew a different ID must not take the change as proof of a restore. */
  isHistoryContinued: boolean;
};

/** A MemberListResponse with defaults for what `init` leaves out. */
export function newMemberListResponse(init: Partial<MemberListResponse> = {}): MemberListResponse {
  return {
    header: init.header,
    members: init.members ?? [],
    historyId: init.historyId ?? 0n,
    isHistoryPending: init.isHistoryPending ?? false,
    isReplica: init.isReplica ?? false,
    isStale: init.isStale ?? false,
    isHistoryContinued: init.isHistoryContinued ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeMemberListResponse(x: MemberListResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.members.length; i++) {
    const length = sizeMember(x.members[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.historyId !== 0n) size += 2 + sizeId(x.historyId);
  if (x.isHistoryPending) size += 3;
  if (x.isReplica) size += 3;
  if (x.isStale) size += 3;
  if (x.isHistoryContinued) size += 3;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberListResponse` bytes. */
export function writeMemberListResponse(w: Writer, x: MemberListResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  for (let i = 0; i < x.members.length; i++) {
    w.number(18);
    w.number(sizeMember(x.members[i]!));
    writeMember(w, x.members[i]!);
  }
  if (x.historyId !== 0n) {
    w.number(8000);
    w.id(x.historyId);
  }
  if (x.isHistoryPending) {
    w.number(8008);
    w.bool(x.isHistoryPending);
  }
  if (x.isReplica) {
    w.number(8016);
    w.bool(x.isReplica);
  }
  if (x.isStale) {
    w.number(8024);
    w.bool(x.isStale);
  }
  if (x.isHistoryContinued) {
    w.number(8032);
    w.bool(x.isHistoryContinued);
  }
}

const memberListResponseNumbers: readonly number[] = [1, 2, 1000, 1001, 1002, 1003, 1004];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberListResponse(r: Reader): MemberListResponse {
  let header: ResponseHeader | undefined;
  const members: Member[] = [];
  let historyId = 0n;
  let isHistoryPending = false;
  let isReplica = false;
  let isStale = false;
  let isHistoryContinued = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        members.push(readMember(r));
        r.leave(outer);
        break;
      }
      case 8000:
        historyId = r.id();
        break;
      case 8008:
        isHistoryPending = r.bool();
        break;
      case 8016:
        isReplica = r.bool();
        break;
      case 8024:
        isStale = r.bool();
        break;
      case 8032:
        isHistoryContinued = r.bool();
        break;
      default:
        r.skip(tag, memberListResponseNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    header,
    members,
    historyId,
    isHistoryPending,
    isReplica,
    isStale,
    isHistoryContinued,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberListResponse(x: MemberListResponse): Uint8Array {
  const bytes = new Uint8Array(sizeMemberListResponse(x));
  writeMemberListResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberListResponse(bytes: Uint8Array): MemberListResponse {
  return readMemberListResponse(new Reader(bytes));
}

export type MemberPromoteRequest = {
  ID: bigint;
};

export const newMemberPromoteRequest: typeof newMemberRemoveRequest = newMemberRemoveRequest;
export const sizeMemberPromoteRequest: typeof sizeMemberRemoveRequest = sizeMemberRemoveRequest;
export const writeMemberPromoteRequest: typeof writeMemberRemoveRequest = writeMemberRemoveRequest;
export const readMemberPromoteRequest: typeof readMemberRemoveRequest = readMemberRemoveRequest;
export const encodeMemberPromoteRequest: typeof encodeMemberRemoveRequest = encodeMemberRemoveRequest;
export const decodeMemberPromoteRequest: typeof decodeMemberRemoveRequest = decodeMemberRemoveRequest;

export type MemberPromoteResponse = {
  header: ResponseHeader | undefined;
  members: Member[];
};

export const newMemberPromoteResponse: typeof newMemberRemoveResponse = newMemberRemoveResponse;
export const sizeMemberPromoteResponse: typeof sizeMemberRemoveResponse = sizeMemberRemoveResponse;
export const writeMemberPromoteResponse: typeof writeMemberRemoveResponse = writeMemberRemoveResponse;
export const readMemberPromoteResponse: typeof readMemberRemoveResponse = readMemberRemoveResponse;
export const encodeMemberPromoteResponse: typeof encodeMemberRemoveResponse = encodeMemberRemoveResponse;
export const decodeMemberPromoteResponse: typeof decodeMemberRemoveResponse = decodeMemberRemoveResponse;

/** The methods of Cluster. */
export const ClusterService: {
  readonly memberAdd: Method<MemberAddRequest, MemberAddResponse>;
  readonly memberRemove: Method<MemberRemoveRequest, MemberRemoveResponse>;
  readonly memberUpdate: Method<MemberUpdateRequest, MemberUpdateResponse>;
  readonly memberList: Method<MemberListRequest, MemberListResponse>;
  readonly memberPromote: Method<MemberPromoteRequest, MemberPromoteResponse>;
} = {
  memberAdd: {
    path: "/etcdserverpb.Cluster/MemberAdd",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeMemberAddRequest,
    sizeRequest: sizeMemberAddRequest,
    writeRequest: writeMemberAddRequest,
    decodeRequest: decodeMemberAddRequest,
    encodeResponse: encodeMemberAddResponse,
    sizeResponse: sizeMemberAddResponse,
    writeResponse: writeMemberAddResponse,
    decodeResponse: decodeMemberAddResponse,
  },
  memberRemove: {
    path: "/etcdserverpb.Cluster/MemberRemove",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeMemberRemoveRequest,
    sizeRequest: sizeMemberRemoveRequest,
    writeRequest: writeMemberRemoveRequest,
    decodeRequest: decodeMemberRemoveRequest,
    encodeResponse: encodeMemberRemoveResponse,
    sizeResponse: sizeMemberRemoveResponse,
    writeResponse: writeMemberRemoveResponse,
    decodeResponse: decodeMemberRemoveResponse,
  },
  memberUpdate: {
    path: "/etcdserverpb.Cluster/MemberUpdate",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeMemberUpdateRequest,
    sizeRequest: sizeMemberUpdateRequest,
    writeRequest: writeMemberUpdateRequest,
    decodeRequest: decodeMemberUpdateRequest,
    encodeResponse: encodeMemberUpdateResponse,
    sizeResponse: sizeMemberUpdateResponse,
    writeResponse: writeMemberUpdateResponse,
    decodeResponse: decodeMemberUpdateResponse,
  },
  memberList: {
    path: "/etcdserverpb.Cluster/MemberList",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeMemberListRequest,
    sizeRequest: sizeMemberListRequest,
    writeRequest: writeMemberListRequest,
    decodeRequest: decodeMemberListRequest,
    encodeResponse: encodeMemberListResponse,
    sizeResponse: sizeMemberListResponse,
    writeResponse: writeMemberListResponse,
    decodeResponse: decodeMemberListResponse,
  },
  memberPromote: {
    path: "/etcdserverpb.Cluster/MemberPromote",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeMemberPromoteRequest,
    sizeRequest: sizeMemberPromoteRequest,
    writeRequest: writeMemberPromoteRequest,
    decodeRequest: decodeMemberPromoteRequest,
    encodeResponse: encodeMemberPromoteResponse,
    sizeResponse: sizeMemberPromoteResponse,
    writeResponse: writeMemberPromoteResponse,
    decodeResponse: decodeMemberPromoteResponse,
  },
};
