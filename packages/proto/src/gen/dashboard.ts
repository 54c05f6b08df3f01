/**
 * The Dashboard service provides the calls that the web dashboard needs beyond etcd's API. Only Quorate has this
 * service. The browser talks only to the member that served the page, so that member collects the data from its peers.
 * No message contains a user's keys or values.
 * Generated from proto/dashboard.proto by `npm run protogen`; do not edit.
 */
import { type ResponseHeader, readResponseHeader, sizeResponseHeader, writeResponseHeader } from "./header.ts";
import { type AlarmMember, readAlarmMember, sizeAlarmMember, writeAlarmMember } from "./maintenance.ts";
import type { Method } from "../wire/method.ts";
import { Reader } from "../wire/reader.ts";
import { sizeId, sizeInt, sizeNumber, sizeString, Writer } from "../wire/writer.ts";

export type ReportRequest = {
  /** If set, the report includes each member's LoadHistory. */
  history?: LoadHistoryRequest | undefined;
};

/** A ReportRequest with defaults for what `init` leaves out. */
export function newReportRequest(init: Partial<ReportRequest> = {}): ReportRequest {
  return {
    history: init.history,
  };
}

/** Encoded length in bytes. */
export function sizeReportRequest(x: ReportRequest): number {
  let size = 0;
  if (x.history !== undefined) {
    const length = sizeLoadHistoryRequest(x.history);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeReportRequest` bytes. */
export function writeReportRequest(w: Writer, x: ReportRequest): void {
  if (x.history !== undefined) {
    w.number(10);
    w.number(sizeLoadHistoryRequest(x.history));
    writeLoadHistoryRequest(w, x.history);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readReportRequest(r: Reader): ReportRequest {
  let history: LoadHistoryRequest | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        history = readLoadHistoryRequest(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    history,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeReportRequest(x: ReportRequest): Uint8Array {
  const bytes = new Uint8Array(sizeReportRequest(x));
  writeReportRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeReportRequest(bytes: Uint8Array): ReportRequest {
  return readReportRequest(new Reader(bytes));
}

export type LoadHistoryRequest = Record<never, never>;

/** The LoadHistoryRequest. */
export function newLoadHistoryRequest(): LoadHistoryRequest {
  return {};
}

/** Encoded length in bytes. */
export function sizeLoadHistoryRequest(_x: LoadHistoryRequest): number {
  return 0;
}

/** Writes the fields; the writer's array must have space for `sizeLoadHistoryRequest` bytes. */
export function writeLoadHistoryRequest(_w: Writer, _x: LoadHistoryRequest): void {
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadHistoryRequest(r: Reader): LoadHistoryRequest {
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    r.skip(tag, 0);
  }
  return {};
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadHistoryRequest(x: LoadHistoryRequest): Uint8Array {
  const bytes = new Uint8Array(sizeLoadHistoryRequest(x));
  writeLoadHistoryRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadHistoryRequest(bytes: Uint8Array): LoadHistoryRequest {
  return readLoadHistoryRequest(new Reader(bytes));
}

export type ReportByPasswordRequest = {
  name: string;
  password: string;
};

/** A ReportByPasswordRequest with defaults for what `init` leaves out. */
export function newReportByPasswordRequest(init: Partial<ReportByPasswordRequest> = {}): ReportByPasswordRequest {
  return {
    name: init.name ?? "",
    password: init.password ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeReportByPasswordRequest(x: ReportByPasswordRequest): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.password !== "") size += 1 + sizeString(x.password);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeReportByPasswordRequest` bytes. */
export function writeReportByPasswordRequest(w: Writer, x: ReportByPasswordRequest): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.password !== "") {
    w.number(18);
    w.string(x.password);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readReportByPasswordRequest(r: Reader): ReportByPasswordRequest {
  let name = "";
  let password = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        password = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    name,
    password,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeReportByPasswordRequest(x: ReportByPasswordRequest): Uint8Array {
  const bytes = new Uint8Array(sizeReportByPasswordRequest(x));
  writeReportByPasswordRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeReportByPasswordRequest(bytes: Uint8Array): ReportByPasswordRequest {
  return readReportByPasswordRequest(new Reader(bytes));
}

export type MoveLeaderToRequest = {
  targetID: bigint;
};

/** A MoveLeaderToRequest with defaults for what `init` leaves out. */
export function newMoveLeaderToRequest(init: Partial<MoveLeaderToRequest> = {}): MoveLeaderToRequest {
  return {
    targetID: init.targetID ?? 0n,
  };
}

/** Encoded length in bytes. */
export function sizeMoveLeaderToRequest(x: MoveLeaderToRequest): number {
  let size = 0;
  if (x.targetID !== 0n) size += 1 + sizeId(x.targetID);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMoveLeaderToRequest` bytes. */
export function writeMoveLeaderToRequest(w: Writer, x: MoveLeaderToRequest): void {
  if (x.targetID !== 0n) {
    w.number(8);
    w.id(x.targetID);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMoveLeaderToRequest(r: Reader): MoveLeaderToRequest {
  let targetID = 0n;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        targetID = r.id();
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    targetID,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMoveLeaderToRequest(x: MoveLeaderToRequest): Uint8Array {
  const bytes = new Uint8Array(sizeMoveLeaderToRequest(x));
  writeMoveLeaderToRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMoveLeaderToRequest(bytes: Uint8Array): MoveLeaderToRequest {
  return readMoveLeaderToRequest(new Reader(bytes));
}

export type PassedOnResponse = Record<never, never>;

export const newPassedOnResponse: typeof newLoadHistoryRequest = newLoadHistoryRequest;
export const sizePassedOnResponse: typeof sizeLoadHistoryRequest = sizeLoadHistoryRequest;
export const writePassedOnResponse: typeof writeLoadHistoryRequest = writeLoadHistoryRequest;
export const readPassedOnResponse: typeof readLoadHistoryRequest = readLoadHistoryRequest;
export const encodePassedOnResponse: typeof encodeLoadHistoryRequest = encodeLoadHistoryRequest;
export const decodePassedOnResponse: typeof decodeLoadHistoryRequest = decodeLoadHistoryRequest;

export type DefragmentMemberRequest = {
  memberID: bigint;
};

/** A DefragmentMemberRequest with defaults for what `init` leaves out. */
export function newDefragmentMemberRequest(init: Partial<DefragmentMemberRequest> = {}): DefragmentMemberRequest {
  return {
    memberID: init.memberID ?? 0n,
  };
}

/** Encoded length in bytes. */
export function sizeDefragmentMemberRequest(x: DefragmentMemberRequest): number {
  let size = 0;
  if (x.memberID !== 0n) size += 1 + sizeId(x.memberID);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeDefragmentMemberRequest` bytes. */
export function writeDefragmentMemberRequest(w: Writer, x: DefragmentMemberRequest): void {
  if (x.memberID !== 0n) {
    w.number(8);
    w.id(x.memberID);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readDefragmentMemberRequest(r: Reader): DefragmentMemberRequest {
  let memberID = 0n;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        memberID = r.id();
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    memberID,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeDefragmentMemberRequest(x: DefragmentMemberRequest): Uint8Array {
  const bytes = new Uint8Array(sizeDefragmentMemberRequest(x));
  writeDefragmentMemberRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeDefragmentMemberRequest(bytes: Uint8Array): DefragmentMemberRequest {
  return readDefragmentMemberRequest(new Reader(bytes));
}

export type ClusterReport = {
  /** Identifies the member that gathered the report. `members` and `alarms` show that member's view of the cluster. */
  header: ResponseHeader | undefined;
  /** Ordered by name. */
  members: ReportedMember[];
  alarms: AlarmMember[];
  /** Empty until the cluster has agreed on a version. */
  clusterVersion: string;
  /** The time of the report, in milliseconds since the Unix epoch. */
  nowMs: number;
};

/** A ClusterReport with defaults for what `init` leaves out. */
export function newClusterReport(init: Partial<ClusterReport> = {}): ClusterReport {
  return {
    header: init.header,
    members: init.members ?? [],
    alarms: init.alarms ?? [],
    clusterVersion: init.clusterVersion ?? "",
    nowMs: init.nowMs ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeClusterReport(x: ClusterReport): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.members.length; i++) {
    const length = sizeReportedMember(x.members[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.alarms.length; i++) {
    const length = sizeAlarmMember(x.alarms[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.clusterVersion !== "") size += 1 + sizeString(x.clusterVersion);
  if (x.nowMs !== 0) size += 1 + sizeInt(x.nowMs);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeClusterReport` bytes. */
export function writeClusterReport(w: Writer, x: ClusterReport): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  for (let i = 0; i < x.members.length; i++) {
    w.number(18);
    w.number(sizeReportedMember(x.members[i]!));
    writeReportedMember(w, x.members[i]!);
  }
  for (let i = 0; i < x.alarms.length; i++) {
    w.number(26);
    w.number(sizeAlarmMember(x.alarms[i]!));
    writeAlarmMember(w, x.alarms[i]!);
  }
  if (x.clusterVersion !== "") {
    w.number(34);
    w.string(x.clusterVersion);
  }
  if (x.nowMs !== 0) {
    w.number(40);
    w.int(x.nowMs);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readClusterReport(r: Reader): ClusterReport {
  let header: ResponseHeader | undefined;
  const members: ReportedMember[] = [];
  const alarms: AlarmMember[] = [];
  let clusterVersion = "";
  let nowMs = 0;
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
        members.push(readReportedMember(r));
        r.leave(outer);
        break;
      }
      case 26: {
        const outer = r.enter();
        alarms.push(readAlarmMember(r));
        r.leave(outer);
        break;
      }
      case 34:
        clusterVersion = r.string();
        break;
      case 40:
        nowMs = r.int();
        break;
      default:
        r.skip(tag, 5);
    }
  }
  return {
    header,
    members,
    alarms,
    clusterVersion,
    nowMs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeClusterReport(x: ClusterReport): Uint8Array {
  const bytes = new Uint8Array(sizeClusterReport(x));
  writeClusterReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeClusterReport(bytes: Uint8Array): ClusterReport {
  return readClusterReport(new Reader(bytes));
}

/** Contact, with its numbers on the wire. */
export const Contact = {
  REPORTING: 0,
  UNREACHABLE: 1,
  ETCD: 2,
  OLDER_QUORATE: 3,
} as const;
export type Contact = (typeof Contact)[keyof typeof Contact];

const contactNames: readonly string[] = [
  "REPORTING",
  "UNREACHABLE",
  "ETCD",
  "OLDER_QUORATE",
];

/** The name of a number of Contact; a number without one as decimal text. */
export function contactName(value: number): string {
  return contactNames[value] ?? String(value);
}

export type ReportedMember = {
  ID: bigint;
  /** Empty until the member has started. */
  name: string;
  peerURLs: string[];
  clientURLs: string[];
  isLearner: boolean;
  contact: Contact;
  /** The reason why `report` is absent. */
  error: string;
  /** The etcd version that the member advertises. Empty if `contact` is UNREACHABLE. */
  version: string;
  /** Set only if `contact` is REPORTING. */
  report: MemberReport | undefined;
  /** True if the member is UNREACHABLE because it has stopped to repair its backend. */
  isRepairing: boolean;
  /** True if the member is a read replica. A read replica also has `isLearner` set. */
  isReplica: boolean;
};

/** A ReportedMember with defaults for what `init` leaves out. */
export function newReportedMember(init: Partial<ReportedMember> = {}): ReportedMember {
  return {
    ID: init.ID ?? 0n,
    name: init.name ?? "",
    peerURLs: init.peerURLs ?? [],
    clientURLs: init.clientURLs ?? [],
    isLearner: init.isLearner ?? false,
    contact: init.contact ?? 0,
    error: init.error ?? "",
    version: init.version ?? "",
    report: init.report,
    isRepairing: init.isRepairing ?? false,
    isReplica: init.isReplica ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeReportedMember(x: ReportedMember): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.name !== "") size += 1 + sizeString(x.name);
  for (let i = 0; i < x.peerURLs.length; i++) size += 1 + sizeString(x.peerURLs[i]!);
  for (let i = 0; i < x.clientURLs.length; i++) size += 1 + sizeString(x.clientURLs[i]!);
  if (x.isLearner) size += 2;
  if (x.contact !== 0) size += 1 + sizeInt(x.contact);
  if (x.error !== "") size += 1 + sizeString(x.error);
  if (x.version !== "") size += 1 + sizeString(x.version);
  if (x.report !== undefined) {
    const length = sizeMemberReport(x.report);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.isRepairing) size += 2;
  if (x.isReplica) size += 2;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeReportedMember` bytes. */
export function writeReportedMember(w: Writer, x: ReportedMember): void {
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
  if (x.contact !== 0) {
    w.number(48);
    w.int(x.contact);
  }
  if (x.error !== "") {
    w.number(58);
    w.string(x.error);
  }
  if (x.version !== "") {
    w.number(66);
    w.string(x.version);
  }
  if (x.report !== undefined) {
    w.number(74);
    w.number(sizeMemberReport(x.report));
    writeMemberReport(w, x.report);
  }
  if (x.isRepairing) {
    w.number(80);
    w.bool(x.isRepairing);
  }
  if (x.isReplica) {
    w.number(88);
    w.bool(x.isReplica);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readReportedMember(r: Reader): ReportedMember {
  let ID = 0n;
  let name = "";
  const peerURLs: string[] = [];
  const clientURLs: string[] = [];
  let isLearner = false;
  let contact: Contact = 0;
  let error = "";
  let version = "";
  let report: MemberReport | undefined;
  let isRepairing = false;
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
      case 48:
        contact = r.int32() as Contact;
        break;
      case 58:
        error = r.string();
        break;
      case 66:
        version = r.string();
        break;
      case 74: {
        const outer = r.enter();
        report = readMemberReport(r);
        r.leave(outer);
        break;
      }
      case 80:
        isRepairing = r.bool();
        break;
      case 88:
        isReplica = r.bool();
        break;
      default:
        r.skip(tag, 11);
    }
  }
  return {
    ID,
    name,
    peerURLs,
    clientURLs,
    isLearner,
    contact,
    error,
    version,
    report,
    isRepairing,
    isReplica,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeReportedMember(x: ReportedMember): Uint8Array {
  const bytes = new Uint8Array(sizeReportedMember(x));
  writeReportedMember(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeReportedMember(bytes: Uint8Array): ReportedMember {
  return readReportedMember(new Reader(bytes));
}

export type MemberReport = {
  version: string;
  /** The time since the member last started. It comes from a monotonic clock, so use it to compute rates. */
  uptimeMs: number;
  raft: RaftReport | undefined;
  store: StoreReport | undefined;
  load: LoadReport | undefined;
  certificates: CertificateReport[];
  repair: RepairReport | undefined;
  /** Set only while the member is much slower than its peers. */
  slowness: SlownessReport | undefined;
  /** The member's --leader-priority, which is 0 by default. */
  leaderPriority: number;
  /** Set only if the request has `history` and the member records its load history. */
  history?: LoadHistory | undefined;
  /** True if the member runs with --dashboard=off. */
  isDashboardOff: boolean;
  /** The release of Quorate that the member runs. Older releases leave this field empty. */
  quorateVersion: string;
  /** True while the member refuses to serve keys because its data may be stale. */
  isCatchingUp: boolean;
  /** The state of the audit log: "off", "ok", "blocked" or "refusing". In the last state the member refuses changes. Older releases leave this field empty. */
  auditLog: string;
  health?: HealthReport | undefined;
};

/** A MemberReport with defaults for what `init` leaves out. */
export function newMemberReport(init: Partial<MemberReport> = {}): MemberReport {
  return {
    version: init.version ?? "",
    uptimeMs: init.uptimeMs ?? 0,
    raft: init.raft,
    store: init.store,
    load: init.load,
    certificates: init.certificates ?? [],
    repair: init.repair,
    slowness: init.slowness,
    leaderPriority: init.leaderPriority ?? 0,
    history: init.history,
    isDashboardOff: init.isDashboardOff ?? false,
    quorateVersion: init.quorateVersion ?? "",
    isCatchingUp: init.isCatchingUp ?? false,
    auditLog: init.auditLog ?? "",
    health: init.health,
  };
}

/** Encoded length in bytes. */
export function sizeMemberReport(x: MemberReport): number {
  let size = 0;
  if (x.version !== "") size += 1 + sizeString(x.version);
  if (x.uptimeMs !== 0) size += 1 + sizeInt(x.uptimeMs);
  if (x.raft !== undefined) {
    const length = sizeRaftReport(x.raft);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.store !== undefined) {
    const length = sizeStoreReport(x.store);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.load !== undefined) {
    const length = sizeLoadReport(x.load);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.certificates.length; i++) {
    const length = sizeCertificateReport(x.certificates[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.repair !== undefined) {
    const length = sizeRepairReport(x.repair);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.slowness !== undefined) {
    const length = sizeSlownessReport(x.slowness);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.leaderPriority !== 0) size += 1 + sizeInt(x.leaderPriority);
  if (x.history !== undefined) {
    const length = sizeLoadHistory(x.history);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.isDashboardOff) size += 2;
  if (x.quorateVersion !== "") size += 1 + sizeString(x.quorateVersion);
  if (x.isCatchingUp) size += 2;
  if (x.auditLog !== "") size += 1 + sizeString(x.auditLog);
  if (x.health !== undefined) {
    const length = sizeHealthReport(x.health);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberReport` bytes. */
export function writeMemberReport(w: Writer, x: MemberReport): void {
  if (x.version !== "") {
    w.number(10);
    w.string(x.version);
  }
  if (x.uptimeMs !== 0) {
    w.number(16);
    w.int(x.uptimeMs);
  }
  if (x.raft !== undefined) {
    w.number(26);
    w.number(sizeRaftReport(x.raft));
    writeRaftReport(w, x.raft);
  }
  if (x.store !== undefined) {
    w.number(34);
    w.number(sizeStoreReport(x.store));
    writeStoreReport(w, x.store);
  }
  if (x.load !== undefined) {
    w.number(42);
    w.number(sizeLoadReport(x.load));
    writeLoadReport(w, x.load);
  }
  for (let i = 0; i < x.certificates.length; i++) {
    w.number(50);
    w.number(sizeCertificateReport(x.certificates[i]!));
    writeCertificateReport(w, x.certificates[i]!);
  }
  if (x.repair !== undefined) {
    w.number(58);
    w.number(sizeRepairReport(x.repair));
    writeRepairReport(w, x.repair);
  }
  if (x.slowness !== undefined) {
    w.number(66);
    w.number(sizeSlownessReport(x.slowness));
    writeSlownessReport(w, x.slowness);
  }
  if (x.leaderPriority !== 0) {
    w.number(72);
    w.int(x.leaderPriority);
  }
  if (x.history !== undefined) {
    w.number(82);
    w.number(sizeLoadHistory(x.history));
    writeLoadHistory(w, x.history);
  }
  if (x.isDashboardOff) {
    w.number(88);
    w.bool(x.isDashboardOff);
  }
  if (x.quorateVersion !== "") {
    w.number(98);
    w.string(x.quorateVersion);
  }
  if (x.isCatchingUp) {
    w.number(104);
    w.bool(x.isCatchingUp);
  }
  if (x.auditLog !== "") {
    w.number(114);
    w.string(x.auditLog);
  }
  if (x.health !== undefined) {
    w.number(122);
    w.number(sizeHealthReport(x.health));
    writeHealthReport(w, x.health);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberReport(r: Reader): MemberReport {
  let version = "";
  let uptimeMs = 0;
  let raft: RaftReport | undefined;
  let store: StoreReport | undefined;
  let load: LoadReport | undefined;
  const certificates: CertificateReport[] = [];
  let repair: RepairReport | undefined;
  let slowness: SlownessReport | undefined;
  let leaderPriority = 0;
  let history: LoadHistory | undefined;
  let isDashboardOff = false;
  let quorateVersion = "";
  let isCatchingUp = false;
  let auditLog = "";
  let health: HealthReport | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        version = r.string();
        break;
      case 16:
        uptimeMs = r.int();
        break;
      case 26: {
        const outer = r.enter();
        raft = readRaftReport(r);
        r.leave(outer);
        break;
      }
      case 34: {
        const outer = r.enter();
        store = readStoreReport(r);
        r.leave(outer);
        break;
      }
      case 42: {
        const outer = r.enter();
        load = readLoadReport(r);
        r.leave(outer);
        break;
      }
      case 50: {
        const outer = r.enter();
        certificates.push(readCertificateReport(r));
        r.leave(outer);
        break;
      }
      case 58: {
        const outer = r.enter();
        repair = readRepairReport(r);
        r.leave(outer);
        break;
      }
      case 66: {
        const outer = r.enter();
        slowness = readSlownessReport(r);
        r.leave(outer);
        break;
      }
      case 72:
        leaderPriority = r.int();
        break;
      case 82: {
        const outer = r.enter();
        history = readLoadHistory(r);
        r.leave(outer);
        break;
      }
      case 88:
        isDashboardOff = r.bool();
        break;
      case 98:
        quorateVersion = r.string();
        break;
      case 104:
        isCatchingUp = r.bool();
        break;
      case 114:
        auditLog = r.string();
        break;
      case 122: {
        const outer = r.enter();
        health = readHealthReport(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 15);
    }
  }
  return {
    version,
    uptimeMs,
    raft,
    store,
    load,
    certificates,
    repair,
    slowness,
    leaderPriority,
    history,
    isDashboardOff,
    quorateVersion,
    isCatchingUp,
    auditLog,
    health,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberReport(x: MemberReport): Uint8Array {
  const bytes = new Uint8Array(sizeMemberReport(x));
  writeMemberReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberReport(bytes: Uint8Array): MemberReport {
  return readMemberReport(new Reader(bytes));
}

/** Shows whether a member is making progress. Each string field holds a value from a fixed set, which later releases may extend. */
export type HealthReport = {
  /** The activity that has stalled: "disk", "commit", "append", "apply", "read" or "write". Empty if nothing has stalled. */
  stall: string;
  stallMs: number;
  /** The state of the member's disk space: "enough", "low", "full" or "away". "away" means that the member has disconnected from its clients and peers for lack of space. */
  disk: string;
  /** True if the member has recently received part of a large message from the leader. */
  isReceiving: boolean;
  /** True if the member has just started. Its peers' reports may then still describe it as it was before the restart. */
  hasJustStarted: boolean;
  /** True if the member stepped down as leader in the last ten minutes because it could not commit. */
  hasSteppedDown: boolean;
  peers: PeerHealth[];
  /** True if the member is closing new client connections because it has reached its limit of open files. */
  isOutOfFiles: boolean;
  /** The system error code, such as "ENOSPC", while a system error makes the audit log fail. */
  auditError: string;
  /** The member's lasting problems that no other field shows. */
  problems: ProblemReport[];
  /** The settings in which all members should agree. */
  settings: SettingReport[];
  /** The member's --initial-advertise-peer-urls, while the membership lacks one of them. */
  configuredPeerUrls: string[];
  /** Whether auth is enabled: "on" or "off". */
  auth: string;
  /** True if the member has no leader, and its data predates the cluster's last restore or forced start. */
  isSuperseded: boolean;
};

/** A HealthReport with defaults for what `init` leaves out. */
export function newHealthReport(init: Partial<HealthReport> = {}): HealthReport {
  return {
    stall: init.stall ?? "",
    stallMs: init.stallMs ?? 0,
    disk: init.disk ?? "",
    isReceiving: init.isReceiving ?? false,
    hasJustStarted: init.hasJustStarted ?? false,
    hasSteppedDown: init.hasSteppedDown ?? false,
    peers: init.peers ?? [],
    isOutOfFiles: init.isOutOfFiles ?? false,
    auditError: init.auditError ?? "",
    problems: init.problems ?? [],
    settings: init.settings ?? [],
    configuredPeerUrls: init.configuredPeerUrls ?? [],
    auth: init.auth ?? "",
    isSuperseded: init.isSuperseded ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeHealthReport(x: HealthReport): number {
  let size = 0;
  if (x.stall !== "") size += 1 + sizeString(x.stall);
  if (x.stallMs !== 0) size += 1 + sizeInt(x.stallMs);
  if (x.disk !== "") size += 1 + sizeString(x.disk);
  if (x.isReceiving) size += 2;
  if (x.hasJustStarted) size += 2;
  if (x.hasSteppedDown) size += 2;
  for (let i = 0; i < x.peers.length; i++) {
    const length = sizePeerHealth(x.peers[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.isOutOfFiles) size += 2;
  if (x.auditError !== "") size += 1 + sizeString(x.auditError);
  for (let i = 0; i < x.problems.length; i++) {
    const length = sizeProblemReport(x.problems[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.settings.length; i++) {
    const length = sizeSettingReport(x.settings[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.configuredPeerUrls.length; i++) size += 1 + sizeString(x.configuredPeerUrls[i]!);
  if (x.auth !== "") size += 1 + sizeString(x.auth);
  if (x.isSuperseded) size += 2;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeHealthReport` bytes. */
export function writeHealthReport(w: Writer, x: HealthReport): void {
  if (x.stall !== "") {
    w.number(10);
    w.string(x.stall);
  }
  if (x.stallMs !== 0) {
    w.number(16);
    w.int(x.stallMs);
  }
  if (x.disk !== "") {
    w.number(26);
    w.string(x.disk);
  }
  if (x.isReceiving) {
    w.number(32);
    w.bool(x.isReceiving);
  }
  if (x.hasJustStarted) {
    w.number(40);
    w.bool(x.hasJustStarted);
  }
  if (x.hasSteppedDown) {
    w.number(48);
    w.bool(x.hasSteppedDown);
  }
  for (let i = 0; i < x.peers.length; i++) {
    w.number(58);
    w.number(sizePeerHealth(x.peers[i]!));
    writePeerHealth(w, x.peers[i]!);
  }
  if (x.isOutOfFiles) {
    w.number(64);
    w.bool(x.isOutOfFiles);
  }
  if (x.auditError !== "") {
    w.number(74);
    w.string(x.auditError);
  }
  for (let i = 0; i < x.problems.length; i++) {
    w.number(82);
    w.number(sizeProblemReport(x.problems[i]!));
    writeProblemReport(w, x.problems[i]!);
  }
  for (let i = 0; i < x.settings.length; i++) {
    w.number(90);
    w.number(sizeSettingReport(x.settings[i]!));
    writeSettingReport(w, x.settings[i]!);
  }
  for (let i = 0; i < x.configuredPeerUrls.length; i++) {
    w.number(98);
    w.string(x.configuredPeerUrls[i]!);
  }
  if (x.auth !== "") {
    w.number(106);
    w.string(x.auth);
  }
  if (x.isSuperseded) {
    w.number(112);
    w.bool(x.isSuperseded);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readHealthReport(r: Reader): HealthReport {
  let stall = "";
  let stallMs = 0;
  let disk = "";
  let isReceiving = false;
  let hasJustStarted = false;
  let hasSteppedDown = false;
  const peers: PeerHealth[] = [];
  let isOutOfFiles = false;
  let auditError = "";
  const problems: ProblemReport[] = [];
  const settings: SettingReport[] = [];
  const configuredPeerUrls: string[] = [];
  let auth = "";
  let isSuperseded = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        stall = r.string();
        break;
      case 16:
        stallMs = r.int();
        break;
      case 26:
        disk = r.string();
        break;
      case 32:
        isReceiving = r.bool();
        break;
      case 40:
        hasJustStarted = r.bool();
        break;
      case 48:
        hasSteppedDown = r.bool();
        break;
      case 58: {
        const outer = r.enter();
        peers.push(readPeerHealth(r));
        r.leave(outer);
        break;
      }
      case 64:
        isOutOfFiles = r.bool();
        break;
      case 74:
        auditError = r.string();
        break;
      case 82: {
        const outer = r.enter();
        problems.push(readProblemReport(r));
        r.leave(outer);
        break;
      }
      case 90: {
        const outer = r.enter();
        settings.push(readSettingReport(r));
        r.leave(outer);
        break;
      }
      case 98:
        configuredPeerUrls.push(r.string());
        break;
      case 106:
        auth = r.string();
        break;
      case 112:
        isSuperseded = r.bool();
        break;
      default:
        r.skip(tag, 14);
    }
  }
  return {
    stall,
    stallMs,
    disk,
    isReceiving,
    hasJustStarted,
    hasSteppedDown,
    peers,
    isOutOfFiles,
    auditError,
    problems,
    settings,
    configuredPeerUrls,
    auth,
    isSuperseded,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeHealthReport(x: HealthReport): Uint8Array {
  const bytes = new Uint8Array(sizeHealthReport(x));
  writeHealthReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeHealthReport(bytes: Uint8Array): HealthReport {
  return readHealthReport(new Reader(bytes));
}

export type ProblemReport = {
  /** A fixed word, as in the label of the metric quorate_server_problem. */
  kind: string;
  /** The other members that the problem concerns, if any. */
  peers: bigint[];
  /** The size of the problem, such as the milliseconds of a sync for "slow_disk", or 0 if the kind has none. */
  amount: number;
  /** For "peer_duplicate", where each process of the peer connects from. Each such peer has a report of its own. */
  addresses: string[];
};

/** A ProblemReport with defaults for what `init` leaves out. */
export function newProblemReport(init: Partial<ProblemReport> = {}): ProblemReport {
  return {
    kind: init.kind ?? "",
    peers: init.peers ?? [],
    amount: init.amount ?? 0,
    addresses: init.addresses ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeProblemReport(x: ProblemReport): number {
  let size = 0;
  if (x.kind !== "") size += 1 + sizeString(x.kind);
  if (x.peers.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.peers.length; i++) length += sizeId(x.peers[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.amount !== 0) size += 1 + sizeInt(x.amount);
  for (let i = 0; i < x.addresses.length; i++) size += 1 + sizeString(x.addresses[i]!);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeProblemReport` bytes. */
export function writeProblemReport(w: Writer, x: ProblemReport): void {
  if (x.kind !== "") {
    w.number(10);
    w.string(x.kind);
  }
  if (x.peers.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.peers.length; i++) length += sizeId(x.peers[i]!);
    w.number(18);
    w.number(length);
    for (let i = 0; i < x.peers.length; i++) w.id(x.peers[i]!);
  }
  if (x.amount !== 0) {
    w.number(24);
    w.int(x.amount);
  }
  for (let i = 0; i < x.addresses.length; i++) {
    w.number(34);
    w.string(x.addresses[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readProblemReport(r: Reader): ProblemReport {
  let kind = "";
  const peers: bigint[] = [];
  let amount = 0;
  const addresses: string[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        kind = r.string();
        break;
      case 16:
        peers.push(r.id());
        break;
      case 18: {
        const outer = r.enter();
        while (r.pos < r.end) peers.push(r.id());
        r.leave(outer);
        break;
      }
      case 24:
        amount = r.int();
        break;
      case 34:
        addresses.push(r.string());
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    kind,
    peers,
    amount,
    addresses,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeProblemReport(x: ProblemReport): Uint8Array {
  const bytes = new Uint8Array(sizeProblemReport(x));
  writeProblemReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeProblemReport(bytes: Uint8Array): ProblemReport {
  return readProblemReport(new Reader(bytes));
}

export type SettingReport = {
  /** "quota", "request", "client_crl", "peer_crl", "token", "cert_auth", "compaction", "heartbeat" or "election". */
  name: string;
  /** A text that is equal on members that agree. Releases are compared with each other, so its form must not change. */
  value: string;
};

/** A SettingReport with defaults for what `init` leaves out. */
export function newSettingReport(init: Partial<SettingReport> = {}): SettingReport {
  return {
    name: init.name ?? "",
    value: init.value ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeSettingReport(x: SettingReport): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.value !== "") size += 1 + sizeString(x.value);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeSettingReport` bytes. */
export function writeSettingReport(w: Writer, x: SettingReport): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.value !== "") {
    w.number(18);
    w.string(x.value);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readSettingReport(r: Reader): SettingReport {
  let name = "";
  let value = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        value = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    name,
    value,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeSettingReport(x: SettingReport): Uint8Array {
  const bytes = new Uint8Array(sizeSettingReport(x));
  writeSettingReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeSettingReport(bytes: Uint8Array): SettingReport {
  return readSettingReport(new Reader(bytes));
}

/** The reporting member's view of one peer. */
export type PeerHealth = {
  ID: bigint;
  isConnected: boolean;
  /** Why attempts to connect to the peer keep failing: "refused", "timeout", "silent", "name", "usage", "their_certificate", "own_certificate", "tls", "rejected" or "other". Empty if the member can connect. */
  dialFailure: string;
  /** The problem with replication to the peer, or empty if there is none. Only the leader sets this field. "silent" means that the peer has not responded for a while. "stuck" means that the peer responds but has accepted no entries for a while. "snapshot" means that the peer needs a snapshot. */
  replication: string;
};

/** A PeerHealth with defaults for what `init` leaves out. */
export function newPeerHealth(init: Partial<PeerHealth> = {}): PeerHealth {
  return {
    ID: init.ID ?? 0n,
    isConnected: init.isConnected ?? false,
    dialFailure: init.dialFailure ?? "",
    replication: init.replication ?? "",
  };
}

/** Encoded length in bytes. */
export function sizePeerHealth(x: PeerHealth): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.isConnected) size += 2;
  if (x.dialFailure !== "") size += 1 + sizeString(x.dialFailure);
  if (x.replication !== "") size += 1 + sizeString(x.replication);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizePeerHealth` bytes. */
export function writePeerHealth(w: Writer, x: PeerHealth): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  if (x.isConnected) {
    w.number(16);
    w.bool(x.isConnected);
  }
  if (x.dialFailure !== "") {
    w.number(26);
    w.string(x.dialFailure);
  }
  if (x.replication !== "") {
    w.number(34);
    w.string(x.replication);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readPeerHealth(r: Reader): PeerHealth {
  let ID = 0n;
  let isConnected = false;
  let dialFailure = "";
  let replication = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      case 16:
        isConnected = r.bool();
        break;
      case 26:
        dialFailure = r.string();
        break;
      case 34:
        replication = r.string();
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    ID,
    isConnected,
    dialFailure,
    replication,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodePeerHealth(x: PeerHealth): Uint8Array {
  const bytes = new Uint8Array(sizePeerHealth(x));
  writePeerHealth(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodePeerHealth(bytes: Uint8Array): PeerHealth {
  return readPeerHealth(new Reader(bytes));
}

export type SlownessReport = {
  /** "disk", "event_loop" or "apply". */
  cause: string;
  /** The member's own delay from this cause. */
  ownMs: number;
  /** The median of the same delay among the member's peers. */
  peersMs: number;
};

/** A SlownessReport with defaults for what `init` leaves out. */
export function newSlownessReport(init: Partial<SlownessReport> = {}): SlownessReport {
  return {
    cause: init.cause ?? "",
    ownMs: init.ownMs ?? 0,
    peersMs: init.peersMs ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeSlownessReport(x: SlownessReport): number {
  let size = 0;
  if (x.cause !== "") size += 1 + sizeString(x.cause);
  if (x.ownMs !== 0) size += 1 + sizeInt(x.ownMs);
  if (x.peersMs !== 0) size += 1 + sizeInt(x.peersMs);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeSlownessReport` bytes. */
export function writeSlownessReport(w: Writer, x: SlownessReport): void {
  if (x.cause !== "") {
    w.number(10);
    w.string(x.cause);
  }
  if (x.ownMs !== 0) {
    w.number(16);
    w.int(x.ownMs);
  }
  if (x.peersMs !== 0) {
    w.number(24);
    w.int(x.peersMs);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readSlownessReport(r: Reader): SlownessReport {
  let cause = "";
  let ownMs = 0;
  let peersMs = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        cause = r.string();
        break;
      case 16:
        ownMs = r.int();
        break;
      case 24:
        peersMs = r.int();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    cause,
    ownMs,
    peersMs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeSlownessReport(x: SlownessReport): Uint8Array {
  const bytes = new Uint8Array(sizeSlownessReport(x));
  writeSlownessReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeSlownessReport(bytes: Uint8Array): SlownessReport {
  return readSlownessReport(new Reader(bytes));
}

/** Describes the repairs that a member has made to its own backend. */
export type RepairReport = {
  isInProgress: boolean;
  /** The number of repairs that finished in the last 24 hours. */
  recent: number;
  /** The number of all finished repairs. */
  total: number;
  /** When the last repair ended, in milliseconds since the Unix epoch. It is 0 if no repair has ended. */
  lastEndedMs: number;
};

/** A RepairReport with defaults for what `init` leaves out. */
export function newRepairReport(init: Partial<RepairReport> = {}): RepairReport {
  return {
    isInProgress: init.isInProgress ?? false,
    recent: init.recent ?? 0,
    total: init.total ?? 0,
    lastEndedMs: init.lastEndedMs ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeRepairReport(x: RepairReport): number {
  let size = 0;
  if (x.isInProgress) size += 2;
  if (x.recent !== 0) size += 1 + sizeInt(x.recent);
  if (x.total !== 0) size += 1 + sizeInt(x.total);
  if (x.lastEndedMs !== 0) size += 1 + sizeInt(x.lastEndedMs);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeRepairReport` bytes. */
export function writeRepairReport(w: Writer, x: RepairReport): void {
  if (x.isInProgress) {
    w.number(8);
    w.bool(x.isInProgress);
  }
  if (x.recent !== 0) {
    w.number(16);
    w.int(x.recent);
  }
  if (x.total !== 0) {
    w.number(24);
    w.int(x.total);
  }
  if (x.lastEndedMs !== 0) {
    w.number(32);
    w.int(x.lastEndedMs);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readRepairReport(r: Reader): RepairReport {
  let isInProgress = false;
  let recent = 0;
  let total = 0;
  let lastEndedMs = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        isInProgress = r.bool();
        break;
      case 16:
        recent = r.int();
        break;
      case 24:
        total = r.int();
        break;
      case 32:
        lastEndedMs = r.int();
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    isInProgress,
    recent,
    total,
    lastEndedMs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeRepairReport(x: RepairReport): Uint8Array {
  const bytes = new Uint8Array(sizeRepairReport(x));
  writeRepairReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeRepairReport(bytes: Uint8Array): RepairReport {
  return readRepairReport(new Reader(bytes));
}

/** RaftRole, with its numbers on the wire. */
export const RaftRole = {
  FOLLOWER: 0,
  CANDIDATE: 1,
  LEADER: 2,
  PRE_CANDIDATE: 3,
} as const;
export type RaftRole = (typeof RaftRole)[keyof typeof RaftRole];

const raftRoleNames: readonly string[] = [
  "FOLLOWER",
  "CANDIDATE",
  "LEADER",
  "PRE_CANDIDATE",
];

/** The name of a number of RaftRole; a number without one as decimal text. */
export function raftRoleName(value: number): string {
  return raftRoleNames[value] ?? String(value);
}

export type RaftReport = {
  role: RaftRole;
  term: number;
  /** The leader's member ID, or 0 if no leader is known. */
  leader: bigint;
  vote: bigint;
  /** The index of the first log entry in memory. A snapshot covers the earlier entries. */
  firstIndex: number;
  /** The last entry that is synced to this member's disk. */
  storedIndex: number;
  commitIndex: number;
  appliedIndex: number;
  /** The last stored entries. */
  entries: EntrySummary[];
  /** The replication progress of every other member. Only the leader reports it. */
  progress: ProgressReport[];
  /** The latest changes of role or leader since the member started, oldest first. */
  changes: RoleChange[];
  /** The term of the entry at `stored_index`. Releases before 0.7.0 leave it 0. */
  storedTerm: number;
};

/** A RaftReport with defaults for what `init` leaves out. */
export function newRaftReport(init: Partial<RaftReport> = {}): RaftReport {
  return {
    role: init.role ?? 0,
    term: init.term ?? 0,
    leader: init.leader ?? 0n,
    vote: init.vote ?? 0n,
    firstIndex: init.firstIndex ?? 0,
    storedIndex: init.storedIndex ?? 0,
    commitIndex: init.commitIndex ?? 0,
    appliedIndex: init.appliedIndex ?? 0,
    entries: init.entries ?? [],
    progress: init.progress ?? [],
    changes: init.changes ?? [],
    storedTerm: init.storedTerm ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeRaftReport(x: RaftReport): number {
  let size = 0;
  if (x.role !== 0) size += 1 + sizeInt(x.role);
  if (x.term !== 0) size += 1 + sizeNumber(x.term);
  if (x.leader !== 0n) size += 1 + sizeId(x.leader);
  if (x.vote !== 0n) size += 1 + sizeId(x.vote);
  if (x.firstIndex !== 0) size += 1 + sizeNumber(x.firstIndex);
  if (x.storedIndex !== 0) size += 1 + sizeNumber(x.storedIndex);
  if (x.commitIndex !== 0) size += 1 + sizeNumber(x.commitIndex);
  if (x.appliedIndex !== 0) size += 1 + sizeNumber(x.appliedIndex);
  for (let i = 0; i < x.entries.length; i++) {
    const length = sizeEntrySummary(x.entries[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.progress.length; i++) {
    const length = sizeProgressReport(x.progress[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.changes.length; i++) {
    const length = sizeRoleChange(x.changes[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.storedTerm !== 0) size += 1 + sizeNumber(x.storedTerm);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeRaftReport` bytes. */
export function writeRaftReport(w: Writer, x: RaftReport): void {
  if (x.role !== 0) {
    w.number(8);
    w.int(x.role);
  }
  if (x.term !== 0) {
    w.number(16);
    w.number(x.term);
  }
  if (x.leader !== 0n) {
    w.number(24);
    w.id(x.leader);
  }
  if (x.vote !== 0n) {
    w.number(32);
    w.id(x.vote);
  }
  if (x.firstIndex !== 0) {
    w.number(40);
    w.number(x.firstIndex);
  }
  if (x.storedIndex !== 0) {
    w.number(48);
    w.number(x.storedIndex);
  }
  if (x.commitIndex !== 0) {
    w.number(56);
    w.number(x.commitIndex);
  }
  if (x.appliedIndex !== 0) {
    w.number(64);
    w.number(x.appliedIndex);
  }
  for (let i = 0; i < x.entries.length; i++) {
    w.number(74);
    w.number(sizeEntrySummary(x.entries[i]!));
    writeEntrySummary(w, x.entries[i]!);
  }
  for (let i = 0; i < x.progress.length; i++) {
    w.number(82);
    w.number(sizeProgressReport(x.progress[i]!));
    writeProgressReport(w, x.progress[i]!);
  }
  for (let i = 0; i < x.changes.length; i++) {
    w.number(90);
    w.number(sizeRoleChange(x.changes[i]!));
    writeRoleChange(w, x.changes[i]!);
  }
  if (x.storedTerm !== 0) {
    w.number(96);
    w.number(x.storedTerm);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readRaftReport(r: Reader): RaftReport {
  let role: RaftRole = 0;
  let term = 0;
  let leader = 0n;
  let vote = 0n;
  let firstIndex = 0;
  let storedIndex = 0;
  let commitIndex = 0;
  let appliedIndex = 0;
  const entries: EntrySummary[] = [];
  const progress: ProgressReport[] = [];
  const changes: RoleChange[] = [];
  let storedTerm = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        role = r.int32() as RaftRole;
        break;
      case 16:
        term = r.number();
        break;
      case 24:
        leader = r.id();
        break;
      case 32:
        vote = r.id();
        break;
      case 40:
        firstIndex = r.number();
        break;
      case 48:
        storedIndex = r.number();
        break;
      case 56:
        commitIndex = r.number();
        break;
      case 64:
        appliedIndex = r.number();
        break;
      case 74: {
        const outer = r.enter();
        entries.push(readEntrySummary(r));
        r.leave(outer);
        break;
      }
      case 82: {
        const outer = r.enter();
        progress.push(readProgressReport(r));
        r.leave(outer);
        break;
      }
      case 90: {
        const outer = r.enter();
        changes.push(readRoleChange(r));
        r.leave(outer);
        break;
      }
      case 96:
        storedTerm = r.number();
        break;
      default:
        r.skip(tag, 12);
    }
  }
  return {
    role,
    term,
    leader,
    vote,
    firstIndex,
    storedIndex,
    commitIndex,
    appliedIndex,
    entries,
    progress,
    changes,
    storedTerm,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeRaftReport(x: RaftReport): Uint8Array {
  const bytes = new Uint8Array(sizeRaftReport(x));
  writeRaftReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeRaftReport(bytes: Uint8Array): RaftReport {
  return readRaftReport(new Reader(bytes));
}

export type EntrySummary = {
  index: number;
  term: number;
  /** Such as "put", "txn" or "auth". */
  kind: string;
  /** The entry's size in bytes. It is 0 for an "auth" entry, whose size would reveal the length of a name or password. */
  size: number;
};

/** An EntrySummary with defaults for what `init` leaves out. */
export function newEntrySummary(init: Partial<EntrySummary> = {}): EntrySummary {
  return {
    index: init.index ?? 0,
    term: init.term ?? 0,
    kind: init.kind ?? "",
    size: init.size ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeEntrySummary(x: EntrySummary): number {
  let size = 0;
  if (x.index !== 0) size += 1 + sizeNumber(x.index);
  if (x.term !== 0) size += 1 + sizeNumber(x.term);
  if (x.kind !== "") size += 1 + sizeString(x.kind);
  if (x.size !== 0) size += 1 + sizeInt(x.size);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeEntrySummary` bytes. */
export function writeEntrySummary(w: Writer, x: EntrySummary): void {
  if (x.index !== 0) {
    w.number(8);
    w.number(x.index);
  }
  if (x.term !== 0) {
    w.number(16);
    w.number(x.term);
  }
  if (x.kind !== "") {
    w.number(26);
    w.string(x.kind);
  }
  if (x.size !== 0) {
    w.number(32);
    w.int(x.size);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readEntrySummary(r: Reader): EntrySummary {
  let index = 0;
  let term = 0;
  let kind = "";
  let size = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        index = r.number();
        break;
      case 16:
        term = r.number();
        break;
      case 26:
        kind = r.string();
        break;
      case 32:
        size = r.int();
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    index,
    term,
    kind,
    size,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeEntrySummary(x: EntrySummary): Uint8Array {
  const bytes = new Uint8Array(sizeEntrySummary(x));
  writeEntrySummary(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeEntrySummary(bytes: Uint8Array): EntrySummary {
  return readEntrySummary(new Reader(bytes));
}

/** ProgressMode, with its numbers on the wire. */
export const ProgressMode = {
  PROBE: 0,
  REPLICATE: 1,
  SNAPSHOT: 2,
} as const;
export type ProgressMode = (typeof ProgressMode)[keyof typeof ProgressMode];

const progressModeNames: readonly string[] = [
  "PROBE",
  "REPLICATE",
  "SNAPSHOT",
];

/** The name of a number of ProgressMode; a number without one as decimal text. */
export function progressModeName(value: number): string {
  return progressModeNames[value] ?? String(value);
}

export type ProgressReport = {
  ID: bigint;
  state: ProgressMode;
  match: number;
  next: number;
  /** The number of append messages that the follower has not acknowledged yet. */
  inflight: number;
  isPaused: boolean;
  isConnected: boolean;
};

/** A ProgressReport with defaults for what `init` leaves out. */
export function newProgressReport(init: Partial<ProgressReport> = {}): ProgressReport {
  return {
    ID: init.ID ?? 0n,
    state: init.state ?? 0,
    match: init.match ?? 0,
    next: init.next ?? 0,
    inflight: init.inflight ?? 0,
    isPaused: init.isPaused ?? false,
    isConnected: init.isConnected ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeProgressReport(x: ProgressReport): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.state !== 0) size += 1 + sizeInt(x.state);
  if (x.match !== 0) size += 1 + sizeNumber(x.match);
  if (x.next !== 0) size += 1 + sizeNumber(x.next);
  if (x.inflight !== 0) size += 1 + sizeInt(x.inflight);
  if (x.isPaused) size += 2;
  if (x.isConnected) size += 2;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeProgressReport` bytes. */
export function writeProgressReport(w: Writer, x: ProgressReport): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  if (x.state !== 0) {
    w.number(16);
    w.int(x.state);
  }
  if (x.match !== 0) {
    w.number(24);
    w.number(x.match);
  }
  if (x.next !== 0) {
    w.number(32);
    w.number(x.next);
  }
  if (x.inflight !== 0) {
    w.number(40);
    w.int(x.inflight);
  }
  if (x.isPaused) {
    w.number(48);
    w.bool(x.isPaused);
  }
  if (x.isConnected) {
    w.number(56);
    w.bool(x.isConnected);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readProgressReport(r: Reader): ProgressReport {
  let ID = 0n;
  let state: ProgressMode = 0;
  let match = 0;
  let next = 0;
  let inflight = 0;
  let isPaused = false;
  let isConnected = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      case 16:
        state = r.int32() as ProgressMode;
        break;
      case 24:
        match = r.number();
        break;
      case 32:
        next = r.number();
        break;
      case 40:
        inflight = r.int();
        break;
      case 48:
        isPaused = r.bool();
        break;
      case 56:
        isConnected = r.bool();
        break;
      default:
        r.skip(tag, 7);
    }
  }
  return {
    ID,
    state,
    match,
    next,
    inflight,
    isPaused,
    isConnected,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeProgressReport(x: ProgressReport): Uint8Array {
  const bytes = new Uint8Array(sizeProgressReport(x));
  writeProgressReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeProgressReport(bytes: Uint8Array): ProgressReport {
  return readProgressReport(new Reader(bytes));
}

export type RoleChange = {
  /** The time from the change to this report. */
  ageMs: number;
  term: number;
  role: RaftRole;
  leader: bigint;
  vote: bigint;
};

/** A RoleChange with defaults for what `init` leaves out. */
export function newRoleChange(init: Partial<RoleChange> = {}): RoleChange {
  return {
    ageMs: init.ageMs ?? 0,
    term: init.term ?? 0,
    role: init.role ?? 0,
    leader: init.leader ?? 0n,
    vote: init.vote ?? 0n,
  };
}

/** Encoded length in bytes. */
export function sizeRoleChange(x: RoleChange): number {
  let size = 0;
  if (x.ageMs !== 0) size += 1 + sizeInt(x.ageMs);
  if (x.term !== 0) size += 1 + sizeNumber(x.term);
  if (x.role !== 0) size += 1 + sizeInt(x.role);
  if (x.leader !== 0n) size += 1 + sizeId(x.leader);
  if (x.vote !== 0n) size += 1 + sizeId(x.vote);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeRoleChange` bytes. */
export function writeRoleChange(w: Writer, x: RoleChange): void {
  if (x.ageMs !== 0) {
    w.number(8);
    w.int(x.ageMs);
  }
  if (x.term !== 0) {
    w.number(16);
    w.number(x.term);
  }
  if (x.role !== 0) {
    w.number(24);
    w.int(x.role);
  }
  if (x.leader !== 0n) {
    w.number(32);
    w.id(x.leader);
  }
  if (x.vote !== 0n) {
    w.number(40);
    w.id(x.vote);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readRoleChange(r: Reader): RoleChange {
  let ageMs = 0;
  let term = 0;
  let role: RaftRole = 0;
  let leader = 0n;
  let vote = 0n;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ageMs = r.int();
        break;
      case 16:
        term = r.number();
        break;
      case 24:
        role = r.int32() as RaftRole;
        break;
      case 32:
        leader = r.id();
        break;
      case 40:
        vote = r.id();
        break;
      default:
        r.skip(tag, 5);
    }
  }
  return {
    ageMs,
    term,
    role,
    leader,
    vote,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeRoleChange(x: RoleChange): Uint8Array {
  const bytes = new Uint8Array(sizeRoleChange(x));
  writeRoleChange(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeRoleChange(bytes: Uint8Array): RoleChange {
  return readRoleChange(new Reader(bytes));
}

export type StoreReport = {
  revision: number;
  compactRevision: number;
  keys: number;
  watchers: number;
  dbSize: number;
  dbSizeInUse: number;
  /** The backend quota in bytes, or 0 if there is no quota. */
  quota: number;
  /** "ok", "high" or "exhausted". */
  memory: string;
  /** True if old revisions are filling the quota and are not being compacted. */
  needsRetention: boolean;
  /** True if the database is short of space, and a compaction is known to free almost none. */
  hasFewOldRevisions: boolean;
  /** Releases before 0.7.0 leave it 0. */
  leases: number;
};

/** A StoreReport with defaults for what `init` leaves out. */
export function newStoreReport(init: Partial<StoreReport> = {}): StoreReport {
  return {
    revision: init.revision ?? 0,
    compactRevision: init.compactRevision ?? 0,
    keys: init.keys ?? 0,
    watchers: init.watchers ?? 0,
    dbSize: init.dbSize ?? 0,
    dbSizeInUse: init.dbSizeInUse ?? 0,
    quota: init.quota ?? 0,
    memory: init.memory ?? "",
    needsRetention: init.needsRetention ?? false,
    hasFewOldRevisions: init.hasFewOldRevisions ?? false,
    leases: init.leases ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeStoreReport(x: StoreReport): number {
  let size = 0;
  if (x.revision !== 0) size += 1 + sizeInt(x.revision);
  if (x.compactRevision !== 0) size += 1 + sizeInt(x.compactRevision);
  if (x.keys !== 0) size += 1 + sizeInt(x.keys);
  if (x.watchers !== 0) size += 1 + sizeInt(x.watchers);
  if (x.dbSize !== 0) size += 1 + sizeInt(x.dbSize);
  if (x.dbSizeInUse !== 0) size += 1 + sizeInt(x.dbSizeInUse);
  if (x.quota !== 0) size += 1 + sizeInt(x.quota);
  if (x.memory !== "") size += 1 + sizeString(x.memory);
  if (x.needsRetention) size += 2;
  if (x.hasFewOldRevisions) size += 2;
  if (x.leases !== 0) size += 1 + sizeInt(x.leases);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeStoreReport` bytes. */
export function writeStoreReport(w: Writer, x: StoreReport): void {
  if (x.revision !== 0) {
    w.number(8);
    w.int(x.revision);
  }
  if (x.compactRevision !== 0) {
    w.number(16);
    w.int(x.compactRevision);
  }
  if (x.keys !== 0) {
    w.number(24);
    w.int(x.keys);
  }
  if (x.watchers !== 0) {
    w.number(32);
    w.int(x.watchers);
  }
  if (x.dbSize !== 0) {
    w.number(40);
    w.int(x.dbSize);
  }
  if (x.dbSizeInUse !== 0) {
    w.number(48);
    w.int(x.dbSizeInUse);
  }
  if (x.quota !== 0) {
    w.number(56);
    w.int(x.quota);
  }
  if (x.memory !== "") {
    w.number(66);
    w.string(x.memory);
  }
  if (x.needsRetention) {
    w.number(72);
    w.bool(x.needsRetention);
  }
  if (x.hasFewOldRevisions) {
    w.number(80);
    w.bool(x.hasFewOldRevisions);
  }
  if (x.leases !== 0) {
    w.number(88);
    w.int(x.leases);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readStoreReport(r: Reader): StoreReport {
  let revision = 0;
  let compactRevision = 0;
  let keys = 0;
  let watchers = 0;
  let dbSize = 0;
  let dbSizeInUse = 0;
  let quota = 0;
  let memory = "";
  let needsRetention = false;
  let hasFewOldRevisions = false;
  let leases = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        revision = r.int();
        break;
      case 16:
        compactRevision = r.int();
        break;
      case 24:
        keys = r.int();
        break;
      case 32:
        watchers = r.int();
        break;
      case 40:
        dbSize = r.int();
        break;
      case 48:
        dbSizeInUse = r.int();
        break;
      case 56:
        quota = r.int();
        break;
      case 66:
        memory = r.string();
        break;
      case 72:
        needsRetention = r.bool();
        break;
      case 80:
        hasFewOldRevisions = r.bool();
        break;
      case 88:
        leases = r.int();
        break;
      default:
        r.skip(tag, 11);
    }
  }
  return {
    revision,
    compactRevision,
    keys,
    watchers,
    dbSize,
    dbSizeInUse,
    quota,
    memory,
    needsRetention,
    hasFewOldRevisions,
    leases,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeStoreReport(x: StoreReport): Uint8Array {
  const bytes = new Uint8Array(sizeStoreReport(x));
  writeStoreReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeStoreReport(bytes: Uint8Array): StoreReport {
  return readStoreReport(new Reader(bytes));
}

/** Totals since the member started. A member counts only the requests that clients sent directly to it. */
export type LoadReport = {
  /** Ranges and read-only transactions. */
  reads: DurationHistogram | undefined;
  /** Puts, deletions and other transactions. */
  writes: DurationHistogram | undefined;
  /** The number of reads and writes that failed. */
  failures: number;
  walFsyncs: DurationHistogram | undefined;
  backendCommits: DurationHistogram | undefined;
};

/** A LoadReport with defaults for what `init` leaves out. */
export function newLoadReport(init: Partial<LoadReport> = {}): LoadReport {
  return {
    reads: init.reads,
    writes: init.writes,
    failures: init.failures ?? 0,
    walFsyncs: init.walFsyncs,
    backendCommits: init.backendCommits,
  };
}

/** Encoded length in bytes. */
export function sizeLoadReport(x: LoadReport): number {
  let size = 0;
  if (x.reads !== undefined) {
    const length = sizeDurationHistogram(x.reads);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.writes !== undefined) {
    const length = sizeDurationHistogram(x.writes);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.failures !== 0) size += 1 + sizeInt(x.failures);
  if (x.walFsyncs !== undefined) {
    const length = sizeDurationHistogram(x.walFsyncs);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.backendCommits !== undefined) {
    const length = sizeDurationHistogram(x.backendCommits);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadReport` bytes. */
export function writeLoadReport(w: Writer, x: LoadReport): void {
  if (x.reads !== undefined) {
    w.number(10);
    w.number(sizeDurationHistogram(x.reads));
    writeDurationHistogram(w, x.reads);
  }
  if (x.writes !== undefined) {
    w.number(18);
    w.number(sizeDurationHistogram(x.writes));
    writeDurationHistogram(w, x.writes);
  }
  if (x.failures !== 0) {
    w.number(24);
    w.int(x.failures);
  }
  if (x.walFsyncs !== undefined) {
    w.number(34);
    w.number(sizeDurationHistogram(x.walFsyncs));
    writeDurationHistogram(w, x.walFsyncs);
  }
  if (x.backendCommits !== undefined) {
    w.number(42);
    w.number(sizeDurationHistogram(x.backendCommits));
    writeDurationHistogram(w, x.backendCommits);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadReport(r: Reader): LoadReport {
  let reads: DurationHistogram | undefined;
  let writes: DurationHistogram | undefined;
  let failures = 0;
  let walFsyncs: DurationHistogram | undefined;
  let backendCommits: DurationHistogram | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        reads = readDurationHistogram(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        writes = readDurationHistogram(r);
        r.leave(outer);
        break;
      }
      case 24:
        failures = r.int();
        break;
      case 34: {
        const outer = r.enter();
        walFsyncs = readDurationHistogram(r);
        r.leave(outer);
        break;
      }
      case 42: {
        const outer = r.enter();
        backendCommits = readDurationHistogram(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 5);
    }
  }
  return {
    reads,
    writes,
    failures,
    walFsyncs,
    backendCommits,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadReport(x: LoadReport): Uint8Array {
  const bytes = new Uint8Array(sizeLoadReport(x));
  writeLoadReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadReport(bytes: Uint8Array): LoadReport {
  return readLoadReport(new Reader(bytes));
}

/** A member's load over the last 15 minutes, or since it started if that was more recent. */
export type LoadHistory = {
  /** Consecutive intervals, oldest first. The last interval ends at the time of the report. */
  intervals: LoadInterval[];
};

/** A LoadHistory with defaults for what `init` leaves out. */
export function newLoadHistory(init: Partial<LoadHistory> = {}): LoadHistory {
  return {
    intervals: init.intervals ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeLoadHistory(x: LoadHistory): number {
  let size = 0;
  for (let i = 0; i < x.intervals.length; i++) {
    const length = sizeLoadInterval(x.intervals[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadHistory` bytes. */
export function writeLoadHistory(w: Writer, x: LoadHistory): void {
  for (let i = 0; i < x.intervals.length; i++) {
    w.number(10);
    w.number(sizeLoadInterval(x.intervals[i]!));
    writeLoadInterval(w, x.intervals[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadHistory(r: Reader): LoadHistory {
  const intervals: LoadInterval[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        intervals.push(readLoadInterval(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    intervals,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadHistory(x: LoadHistory): Uint8Array {
  const bytes = new Uint8Array(sizeLoadHistory(x));
  writeLoadHistory(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadHistory(bytes: Uint8Array): LoadHistory {
  return readLoadHistory(new Reader(bytes));
}

/** The increase in a LoadReport's totals during one interval. Each list holds the bucket counts of the histogram with the same name. Trailing zeros are omitted. */
export type LoadInterval = {
  durationMs: number;
  reads: number[];
  writes: number[];
  failures: number;
  walFsyncs: number[];
};

/** A LoadInterval with defaults for what `init` leaves out. */
export function newLoadInterval(init: Partial<LoadInterval> = {}): LoadInterval {
  return {
    durationMs: init.durationMs ?? 0,
    reads: init.reads ?? [],
    writes: init.writes ?? [],
    failures: init.failures ?? 0,
    walFsyncs: init.walFsyncs ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeLoadInterval(x: LoadInterval): number {
  let size = 0;
  if (x.durationMs !== 0) size += 1 + sizeInt(x.durationMs);
  if (x.reads.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.reads.length; i++) length += sizeInt(x.reads[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.writes.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.writes.length; i++) length += sizeInt(x.writes[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.failures !== 0) size += 1 + sizeInt(x.failures);
  if (x.walFsyncs.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.walFsyncs.length; i++) length += sizeInt(x.walFsyncs[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadInterval` bytes. */
export function writeLoadInterval(w: Writer, x: LoadInterval): void {
  if (x.durationMs !== 0) {
    w.number(8);
    w.int(x.durationMs);
  }
  if (x.reads.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.reads.length; i++) length += sizeInt(x.reads[i]!);
    w.number(18);
    w.number(length);
    for (let i = 0; i < x.reads.length; i++) w.int(x.reads[i]!);
  }
  if (x.writes.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.writes.length; i++) length += sizeInt(x.writes[i]!);
    w.number(26);
    w.number(length);
    for (let i = 0; i < x.writes.length; i++) w.int(x.writes[i]!);
  }
  if (x.failures !== 0) {
    w.number(32);
    w.int(x.failures);
  }
  if (x.walFsyncs.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.walFsyncs.length; i++) length += sizeInt(x.walFsyncs[i]!);
    w.number(42);
    w.number(length);
    for (let i = 0; i < x.walFsyncs.length; i++) w.int(x.walFsyncs[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadInterval(r: Reader): LoadInterval {
  let durationMs = 0;
  const reads: number[] = [];
  const writes: number[] = [];
  let failures = 0;
  const walFsyncs: number[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        durationMs = r.int();
        break;
      case 16:
        reads.push(r.int());
        break;
      case 18: {
        const outer = r.enter();
        while (r.pos < r.end) reads.push(r.int());
        r.leave(outer);
        break;
      }
      case 24:
        writes.push(r.int());
        break;
      case 26: {
        const outer = r.enter();
        while (r.pos < r.end) writes.push(r.int());
        r.leave(outer);
        break;
      }
      case 32:
        failures = r.int();
        break;
      case 40:
        walFsyncs.push(r.int());
        break;
      case 42: {
        const outer = r.enter();
        while (r.pos < r.end) walFsyncs.push(r.int());
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 5);
    }
  }
  return {
    durationMs,
    reads,
    writes,
    failures,
    walFsyncs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadInterval(x: LoadInterval): Uint8Array {
  const bytes = new Uint8Array(sizeLoadInterval(x));
  writeLoadInterval(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadInterval(bytes: Uint8Array): LoadInterval {
  return readLoadInterval(new Reader(bytes));
}

export type DurationHistogram = {
  /** The inclusive upper bound of each bucket, in microseconds. */
  boundsUs: number[];
  /** The number of samples in each bucket. The counts are not cumulative. The last bucket has no upper bound. */
  counts: number[];
  sumUs: number;
};

/** A DurationHistogram with defaults for what `init` leaves out. */
export function newDurationHistogram(init: Partial<DurationHistogram> = {}): DurationHistogram {
  return {
    boundsUs: init.boundsUs ?? [],
    counts: init.counts ?? [],
    sumUs: init.sumUs ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeDurationHistogram(x: DurationHistogram): number {
  let size = 0;
  if (x.boundsUs.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.boundsUs.length; i++) length += sizeInt(x.boundsUs[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.counts.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.counts.length; i++) length += sizeInt(x.counts[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.sumUs !== 0) size += 1 + sizeInt(x.sumUs);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeDurationHistogram` bytes. */
export function writeDurationHistogram(w: Writer, x: DurationHistogram): void {
  if (x.boundsUs.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.boundsUs.length; i++) length += sizeInt(x.boundsUs[i]!);
    w.number(10);
    w.number(length);
    for (let i = 0; i < x.boundsUs.length; i++) w.int(x.boundsUs[i]!);
  }
  if (x.counts.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.counts.length; i++) length += sizeInt(x.counts[i]!);
    w.number(18);
    w.number(length);
    for (let i = 0; i < x.counts.length; i++) w.int(x.counts[i]!);
  }
  if (x.sumUs !== 0) {
    w.number(24);
    w.int(x.sumUs);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readDurationHistogram(r: Reader): DurationHistogram {
  const boundsUs: number[] = [];
  const counts: number[] = [];
  let sumUs = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        boundsUs.push(r.int());
        break;
      case 10: {
        const outer = r.enter();
        while (r.pos < r.end) boundsUs.push(r.int());
        r.leave(outer);
        break;
      }
      case 16:
        counts.push(r.int());
        break;
      case 18: {
        const outer = r.enter();
        while (r.pos < r.end) counts.push(r.int());
        r.leave(outer);
        break;
      }
      case 24:
        sumUs = r.int();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    boundsUs,
    counts,
    sumUs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeDurationHistogram(x: DurationHistogram): Uint8Array {
  const bytes = new Uint8Array(sizeDurationHistogram(x));
  writeDurationHistogram(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeDurationHistogram(bytes: Uint8Array): DurationHistogram {
  return readDurationHistogram(new Reader(bytes));
}

export type CertificateReport = {
  /** "server", "peer", "peer-client" or "ca". */
  use: string;
  subject: string;
  validFromMs: number;
  validToMs: number;
};

/** A CertificateReport with defaults for what `init` leaves out. */
export function newCertificateReport(init: Partial<CertificateReport> = {}): CertificateReport {
  return {
    use: init.use ?? "",
    subject: init.subject ?? "",
    validFromMs: init.validFromMs ?? 0,
    validToMs: init.validToMs ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeCertificateReport(x: CertificateReport): number {
  let size = 0;
  if (x.use !== "") size += 1 + sizeString(x.use);
  if (x.subject !== "") size += 1 + sizeString(x.subject);
  if (x.validFromMs !== 0) size += 1 + sizeInt(x.validFromMs);
  if (x.validToMs !== 0) size += 1 + sizeInt(x.validToMs);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeCertificateReport` bytes. */
export function writeCertificateReport(w: Writer, x: CertificateReport): void {
  if (x.use !== "") {
    w.number(10);
    w.string(x.use);
  }
  if (x.subject !== "") {
    w.number(18);
    w.string(x.subject);
  }
  if (x.validFromMs !== 0) {
    w.number(24);
    w.int(x.validFromMs);
  }
  if (x.validToMs !== 0) {
    w.number(32);
    w.int(x.validToMs);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readCertificateReport(r: Reader): CertificateReport {
  let use = "";
  let subject = "";
  let validFromMs = 0;
  let validToMs = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        use = r.string();
        break;
      case 18:
        subject = r.string();
        break;
      case 24:
        validFromMs = r.int();
        break;
      case 32:
        validToMs = r.int();
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    use,
    subject,
    validFromMs,
    validToMs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeCertificateReport(x: CertificateReport): Uint8Array {
  const bytes = new Uint8Array(sizeCertificateReport(x));
  writeCertificateReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeCertificateReport(bytes: Uint8Array): CertificateReport {
  return readCertificateReport(new Reader(bytes));
}

export type TraceWriteRequest = Record<never, never>;

export const newTraceWriteRequest: typeof newLoadHistoryRequest = newLoadHistoryRequest;
export const sizeTraceWriteRequest: typeof sizeLoadHistoryRequest = sizeLoadHistoryRequest;
export const writeTraceWriteRequest: typeof writeLoadHistoryRequest = writeLoadHistoryRequest;
export const readTraceWriteRequest: typeof readLoadHistoryRequest = readLoadHistoryRequest;
export const encodeTraceWriteRequest: typeof encodeLoadHistoryRequest = encodeLoadHistoryRequest;
export const decodeTraceWriteRequest: typeof decodeLoadHistoryRequest = decodeLoadHistoryRequest;

export type WriteTrace = {
  /** Identifies the member that made the put, and holds the put's revision. */
  header: ResponseHeader | undefined;
  key: string;
  /** False if the deletion failed. The key then expires with its lease. */
  isDeleted: boolean;
  index: number;
  /** Ordered by name. */
  members: MemberTrace[];
};

/** A WriteTrace with defaults for what `init` leaves out. */
export function newWriteTrace(init: Partial<WriteTrace> = {}): WriteTrace {
  return {
    header: init.header,
    key: init.key ?? "",
    isDeleted: init.isDeleted ?? false,
    index: init.index ?? 0,
    members: init.members ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeWriteTrace(x: WriteTrace): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.key !== "") size += 1 + sizeString(x.key);
  if (x.isDeleted) size += 2;
  if (x.index !== 0) size += 1 + sizeNumber(x.index);
  for (let i = 0; i < x.members.length; i++) {
    const length = sizeMemberTrace(x.members[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeWriteTrace` bytes. */
export function writeWriteTrace(w: Writer, x: WriteTrace): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  if (x.key !== "") {
    w.number(18);
    w.string(x.key);
  }
  if (x.isDeleted) {
    w.number(24);
    w.bool(x.isDeleted);
  }
  if (x.index !== 0) {
    w.number(32);
    w.number(x.index);
  }
  for (let i = 0; i < x.members.length; i++) {
    w.number(42);
    w.number(sizeMemberTrace(x.members[i]!));
    writeMemberTrace(w, x.members[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readWriteTrace(r: Reader): WriteTrace {
  let header: ResponseHeader | undefined;
  let key = "";
  let isDeleted = false;
  let index = 0;
  const members: MemberTrace[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18:
        key = r.string();
        break;
      case 24:
        isDeleted = r.bool();
        break;
      case 32:
        index = r.number();
        break;
      case 42: {
        const outer = r.enter();
        members.push(readMemberTrace(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 5);
    }
  }
  return {
    header,
    key,
    isDeleted,
    index,
    members,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeWriteTrace(x: WriteTrace): Uint8Array {
  const bytes = new Uint8Array(sizeWriteTrace(x));
  writeWriteTrace(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeWriteTrace(bytes: Uint8Array): WriteTrace {
  return readWriteTrace(new Reader(bytes));
}

export type MemberTrace = {
  ID: bigint;
  name: string;
  /** The reason why `events` is empty. */
  error: string;
  /** The events in time order. Each time is relative to the PROPOSED event, and has been converted to the clock of the member that made the put. */
  events: TraceEvent[];
  /** Converting between clocks may have shifted all of this member's times by up to this much, in either direction. The intervals between the member's events are exact. */
  uncertaintyUs: number;
};

/** A MemberTrace with defaults for what `init` leaves out. */
export function newMemberTrace(init: Partial<MemberTrace> = {}): MemberTrace {
  return {
    ID: init.ID ?? 0n,
    name: init.name ?? "",
    error: init.error ?? "",
    events: init.events ?? [],
    uncertaintyUs: init.uncertaintyUs ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeMemberTrace(x: MemberTrace): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.error !== "") size += 1 + sizeString(x.error);
  for (let i = 0; i < x.events.length; i++) {
    const length = sizeTraceEvent(x.events[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.uncertaintyUs !== 0) size += 1 + sizeInt(x.uncertaintyUs);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberTrace` bytes. */
export function writeMemberTrace(w: Writer, x: MemberTrace): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  if (x.name !== "") {
    w.number(18);
    w.string(x.name);
  }
  if (x.error !== "") {
    w.number(26);
    w.string(x.error);
  }
  for (let i = 0; i < x.events.length; i++) {
    w.number(34);
    w.number(sizeTraceEvent(x.events[i]!));
    writeTraceEvent(w, x.events[i]!);
  }
  if (x.uncertaintyUs !== 0) {
    w.number(40);
    w.int(x.uncertaintyUs);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberTrace(r: Reader): MemberTrace {
  let ID = 0n;
  let name = "";
  let error = "";
  const events: TraceEvent[] = [];
  let uncertaintyUs = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      case 18:
        name = r.string();
        break;
      case 26:
        error = r.string();
        break;
      case 34: {
        const outer = r.enter();
        events.push(readTraceEvent(r));
        r.leave(outer);
        break;
      }
      case 40:
        uncertaintyUs = r.int();
        break;
      default:
        r.skip(tag, 5);
    }
  }
  return {
    ID,
    name,
    error,
    events,
    uncertaintyUs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberTrace(x: MemberTrace): Uint8Array {
  const bytes = new Uint8Array(sizeMemberTrace(x));
  writeMemberTrace(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberTrace(bytes: Uint8Array): MemberTrace {
  return readMemberTrace(new Reader(bytes));
}

/** TracePoint, with its numbers on the wire. */
export const TracePoint = {
  PROPOSED: 0,
  FORWARD_SENT: 1,
  FORWARD_RECEIVED: 2,
  STORING: 3,
  STORED: 4,
  APPEND_SENT: 5,
  APPEND_RECEIVED: 6,
  ACK_SENT: 7,
  ACK_RECEIVED: 8,
  COMMITTED: 9,
  COMMIT_SENT: 10,
  COMMIT_RECEIVED: 11,
  APPLIED: 12,
  RESPONDED: 13,
} as const;
export type TracePoint = (typeof TracePoint)[keyof typeof TracePoint];

const tracePointNames: readonly string[] = [
  "PROPOSED",
  "FORWARD_SENT",
  "FORWARD_RECEIVED",
  "STORING",
  "STORED",
  "APPEND_SENT",
  "APPEND_RECEIVED",
  "ACK_SENT",
  "ACK_RECEIVED",
  "COMMITTED",
  "COMMIT_SENT",
  "COMMIT_RECEIVED",
  "APPLIED",
  "RESPONDED",
];

/** The name of a number of TracePoint; a number without one as decimal text. */
export function tracePointName(value: number): string {
  return tracePointNames[value] ?? String(value);
}

export type TraceEvent = {
  point: TracePoint;
  atUs: number;
  /** If the event is about a message, this is the ID of the peer that the message went to or came from. */
  peer: bigint;
};

/** A TraceEvent with defaults for what `init` leaves out. */
export function newTraceEvent(init: Partial<TraceEvent> = {}): TraceEvent {
  return {
    point: init.point ?? 0,
    atUs: init.atUs ?? 0,
    peer: init.peer ?? 0n,
  };
}

/** Encoded length in bytes. */
export function sizeTraceEvent(x: TraceEvent): number {
  let size = 0;
  if (x.point !== 0) size += 1 + sizeInt(x.point);
  if (x.atUs !== 0) size += 1 + sizeInt(x.atUs);
  if (x.peer !== 0n) size += 1 + sizeId(x.peer);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeTraceEvent` bytes. */
export function writeTraceEvent(w: Writer, x: TraceEvent): void {
  if (x.point !== 0) {
    w.number(8);
    w.int(x.point);
  }
  if (x.atUs !== 0) {
    w.number(16);
    w.int(x.atUs);
  }
  if (x.peer !== 0n) {
    w.number(24);
    w.id(x.peer);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readTraceEvent(r: Reader): TraceEvent {
  let point: TracePoint = 0;
  let atUs = 0;
  let peer = 0n;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        point = r.int32() as TracePoint;
        break;
      case 16:
        atUs = r.int();
        break;
      case 24:
        peer = r.id();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    point,
    atUs,
    peer,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeTraceEvent(x: TraceEvent): Uint8Array {
  const bytes = new Uint8Array(sizeTraceEvent(x));
  writeTraceEvent(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeTraceEvent(bytes: Uint8Array): TraceEvent {
  return readTraceEvent(new Reader(bytes));
}

/** The events that one member recorded during a trace. They are sent to the member that made the put. The times are on the recording member's clock. */
export type TraceRecording = {
  events: TraceEvent[];
  index: number;
  /** When this response was made. */
  nowUs: number;
};

/** A TraceRecording with defaults for what `init` leaves out. */
export function newTraceRecording(init: Partial<TraceRecording> = {}): TraceRecording {
  return {
    events: init.events ?? [],
    index: init.index ?? 0,
    nowUs: init.nowUs ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeTraceRecording(x: TraceRecording): number {
  let size = 0;
  for (let i = 0; i < x.events.length; i++) {
    const length = sizeTraceEvent(x.events[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.index !== 0) size += 1 + sizeNumber(x.index);
  if (x.nowUs !== 0) size += 1 + sizeInt(x.nowUs);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeTraceRecording` bytes. */
export function writeTraceRecording(w: Writer, x: TraceRecording): void {
  for (let i = 0; i < x.events.length; i++) {
    w.number(10);
    w.number(sizeTraceEvent(x.events[i]!));
    writeTraceEvent(w, x.events[i]!);
  }
  if (x.index !== 0) {
    w.number(16);
    w.number(x.index);
  }
  if (x.nowUs !== 0) {
    w.number(24);
    w.int(x.nowUs);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readTraceRecording(r: Reader): TraceRecording {
  const events: TraceEvent[] = [];
  let index = 0;
  let nowUs = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        events.push(readTraceEvent(r));
        r.leave(outer);
        break;
      }
      case 16:
        index = r.number();
        break;
      case 24:
        nowUs = r.int();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    events,
    index,
    nowUs,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeTraceRecording(x: TraceRecording): Uint8Array {
  const bytes = new Uint8Array(sizeTraceRecording(x));
  writeTraceRecording(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeTraceRecording(bytes: Uint8Array): TraceRecording {
  return readTraceRecording(new Reader(bytes));
}

/** The methods of Dashboard. */
export const DashboardService: {
  /** Reports the state of every member. The call needs no quorum. */
  readonly report: Method<ReportRequest, ClusterReport>;
  /** Like Report, but takes the name and password of a user with the root role. Logging in needs a leader, so this call exists for a member that has no leader. A member that has a leader refuses the call. */
  readonly reportByPassword: Method<ReportByPasswordRequest, ClusterReport>;
  /** Puts a new key, records when its log entry reaches each stage on every member, and then deletes the key. */
  readonly traceWrite: Method<TraceWriteRequest, WriteTrace>;
  /** Forwards a Maintenance.MoveLeader call to the leader. */
  readonly moveLeader: Method<MoveLeaderToRequest, PassedOnResponse>;
  /** Forwards a Maintenance.Defragment call to the given member. */
  readonly defragment: Method<DefragmentMemberRequest, PassedOnResponse>;
} = {
  report: {
    path: "/quoratepb.Dashboard/Report",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeReportRequest,
    sizeRequest: sizeReportRequest,
    writeRequest: writeReportRequest,
    decodeRequest: decodeReportRequest,
    encodeResponse: encodeClusterReport,
    sizeResponse: sizeClusterReport,
    writeResponse: writeClusterReport,
    decodeResponse: decodeClusterReport,
  },
  reportByPassword: {
    path: "/quoratepb.Dashboard/ReportByPassword",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeReportByPasswordRequest,
    sizeRequest: sizeReportByPasswordRequest,
    writeRequest: writeReportByPasswordRequest,
    decodeRequest: decodeReportByPasswordRequest,
    encodeResponse: encodeClusterReport,
    sizeResponse: sizeClusterReport,
    writeResponse: writeClusterReport,
    decodeResponse: decodeClusterReport,
  },
  traceWrite: {
    path: "/quoratepb.Dashboard/TraceWrite",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeTraceWriteRequest,
    sizeRequest: sizeTraceWriteRequest,
    writeRequest: writeTraceWriteRequest,
    decodeRequest: decodeTraceWriteRequest,
    encodeResponse: encodeWriteTrace,
    sizeResponse: sizeWriteTrace,
    writeResponse: writeWriteTrace,
    decodeResponse: decodeWriteTrace,
  },
  moveLeader: {
    path: "/quoratepb.Dashboard/MoveLeader",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeMoveLeaderToRequest,
    sizeRequest: sizeMoveLeaderToRequest,
    writeRequest: writeMoveLeaderToRequest,
    decodeRequest: decodeMoveLeaderToRequest,
    encodeResponse: encodePassedOnResponse,
    sizeResponse: sizePassedOnResponse,
    writeResponse: writePassedOnResponse,
    decodeResponse: decodePassedOnResponse,
  },
  defragment: {
    path: "/quoratepb.Dashboard/Defragment",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeDefragmentMemberRequest,
    sizeRequest: sizeDefragmentMemberRequest,
    writeRequest: writeDefragmentMemberRequest,
    decodeRequest: decodeDefragmentMemberRequest,
    encodeResponse: encodePassedOnResponse,
    sizeResponse: sizePassedOnResponse,
    writeResponse: writePassedOnResponse,
    decodeResponse: decodePassedOnResponse,
  },
};
