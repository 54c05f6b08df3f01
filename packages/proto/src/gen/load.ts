/**
 * The Load service reports which clients and keys cause a member's load. Only Quorate has this service. The reports
 * contain keys, so every member checks for itself that the caller has the root role.
 * Generated from proto/load.proto by `npm run protogen`; do not edit.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { type ResponseHeader, readResponseHeader, sizeResponseHeader, writeResponseHeader } from "./header.ts";
import type { Method } from "../wire/method.ts";
import { Reader } from "../wire/reader.ts";
import { sizeId, sizeInt, sizeNumber, sizeString, Writer } from "../wire/writer.ts";

export type LoadRequest = {
  /** If true, the member also collects its peers' reports, using the caller's token. */
  cluster: boolean;
  /** The length of each ranking: the top rows for each counter, the slow requests, and the lagging watchers. 0 means 20. The maximum is 100. */
  limit: number;
};

/** A LoadRequest with defaults for what `init` leaves out. */
export function newLoadRequest(init: Partial<LoadRequest> = {}): LoadRequest {
  return {
    cluster: init.cluster ?? false,
    limit: init.limit ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeLoadRequest(x: LoadRequest): number {
  let size = 0;
  if (x.cluster) size += 2;
  if (x.limit !== 0) size += 1 + sizeNumber(x.limit);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadRequest` bytes. */
export function writeLoadRequest(w: Writer, x: LoadRequest): void {
  if (x.cluster) {
    w.number(8);
    w.bool(x.cluster);
  }
  if (x.limit !== 0) {
    w.number(16);
    w.number(x.limit);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadRequest(r: Reader): LoadRequest {
  let cluster = false;
  let limit = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        cluster = r.bool();
        break;
      case 16:
        limit = r.uint32();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    cluster,
    limit,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadRequest(x: LoadRequest): Uint8Array {
  const bytes = new Uint8Array(sizeLoadRequest(x));
  writeLoadRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadRequest(bytes: Uint8Array): LoadRequest {
  return readLoadRequest(new Reader(bytes));
}

export type LoadResponse = {
  header: ResponseHeader | undefined;
  /** All members, ordered by name. */
  members: LoadMember[];
};

/** A LoadResponse with defaults for what `init` leaves out. */
export function newLoadResponse(init: Partial<LoadResponse> = {}): LoadResponse {
  return {
    header: init.header,
    members: init.members ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeLoadResponse(x: LoadResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.members.length; i++) {
    const length = sizeLoadMember(x.members[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadResponse` bytes. */
export function writeLoadResponse(w: Writer, x: LoadResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  for (let i = 0; i < x.members.length; i++) {
    w.number(18);
    w.number(sizeLoadMember(x.members[i]!));
    writeLoadMember(w, x.members[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadResponse(r: Reader): LoadResponse {
  let header: ResponseHeader | undefined;
  const members: LoadMember[] = [];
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
        members.push(readLoadMember(r));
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
export function encodeLoadResponse(x: LoadResponse): Uint8Array {
  const bytes = new Uint8Array(sizeLoadResponse(x));
  writeLoadResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadResponse(bytes: Uint8Array): LoadResponse {
  return readLoadResponse(new Reader(bytes));
}

export type LoadMember = {
  ID: bigint;
  name: string;
  clientURLs: string[];
  load: MemberLoad | undefined;
  /** The reason why `load` is absent. Empty if the member was not asked for its load. */
  error: string;
};

/** A LoadMember with defaults for what `init` leaves out. */
export function newLoadMember(init: Partial<LoadMember> = {}): LoadMember {
  return {
    ID: init.ID ?? 0n,
    name: init.name ?? "",
    clientURLs: init.clientURLs ?? [],
    load: init.load,
    error: init.error ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeLoadMember(x: LoadMember): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.name !== "") size += 1 + sizeString(x.name);
  for (let i = 0; i < x.clientURLs.length; i++) size += 1 + sizeString(x.clientURLs[i]!);
  if (x.load !== undefined) {
    const length = sizeMemberLoad(x.load);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.error !== "") size += 1 + sizeString(x.error);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadMember` bytes. */
export function writeLoadMember(w: Writer, x: LoadMember): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  if (x.name !== "") {
    w.number(18);
    w.string(x.name);
  }
  for (let i = 0; i < x.clientURLs.length; i++) {
    w.number(26);
    w.string(x.clientURLs[i]!);
  }
  if (x.load !== undefined) {
    w.number(34);
    w.number(sizeMemberLoad(x.load));
    writeMemberLoad(w, x.load);
  }
  if (x.error !== "") {
    w.number(42);
    w.string(x.error);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadMember(r: Reader): LoadMember {
  let ID = 0n;
  let name = "";
  const clientURLs: string[] = [];
  let load: MemberLoad | undefined;
  let error = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      case 18:
        name = r.string();
        break;
      case 26:
        clientURLs.push(r.string());
        break;
      case 34: {
        const outer = r.enter();
        load = readMemberLoad(r);
        r.leave(outer);
        break;
      }
      case 42:
        error = r.string();
        break;
      default:
        r.skip(tag, 5);
    }
  }
  return {
    ID,
    name,
    clientURLs,
    load,
    error,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadMember(x: LoadMember): Uint8Array {
  const bytes = new Uint8Array(sizeLoadMember(x));
  writeLoadMember(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadMember(bytes: Uint8Array): LoadMember {
  return readLoadMember(new Reader(bytes));
}

/** The requests that a member has received from its own clients. */
export type MemberLoad = {
  /** The length of the period that the counts cover. The period ends now and lasts at most a minute. */
  windowMs: number;
  total: LoadCounts | undefined;
  users: LoadTable | undefined;
  addresses: LoadTable | undefined;
  prefixes: LoadTable | undefined;
  keys: LoadTable | undefined;
  /** True if some counts were estimated from a sample. */
  isSampled: boolean;
  /** Ordered by duration, slowest first. */
  slow: SlowRequest[];
  /** Ordered by lag, largest first. */
  watchers: LaggingWatcher[];
  /** Absent if the member runs without --limits. */
  limits: RuleFileReport | undefined;
  /** Absent if the member runs without --audit-policy. */
  auditPolicy: RuleFileReport | undefined;
  /** The clients that hold the most memory, largest first, and then those with the most connections. Releases before 0.7.0 leave it empty. */
  holders: Holder[];
};

/** A MemberLoad with defaults for what `init` leaves out. */
export function newMemberLoad(init: Partial<MemberLoad> = {}): MemberLoad {
  return {
    windowMs: init.windowMs ?? 0,
    total: init.total,
    users: init.users,
    addresses: init.addresses,
    prefixes: init.prefixes,
    keys: init.keys,
    isSampled: init.isSampled ?? false,
    slow: init.slow ?? [],
    watchers: init.watchers ?? [],
    limits: init.limits,
    auditPolicy: init.auditPolicy,
    holders: init.holders ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeMemberLoad(x: MemberLoad): number {
  let size = 0;
  if (x.windowMs !== 0) size += 1 + sizeInt(x.windowMs);
  if (x.total !== undefined) {
    const length = sizeLoadCounts(x.total);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.users !== undefined) {
    const length = sizeLoadTable(x.users);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.addresses !== undefined) {
    const length = sizeLoadTable(x.addresses);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.prefixes !== undefined) {
    const length = sizeLoadTable(x.prefixes);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.keys !== undefined) {
    const length = sizeLoadTable(x.keys);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.isSampled) size += 2;
  for (let i = 0; i < x.slow.length; i++) {
    const length = sizeSlowRequest(x.slow[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.watchers.length; i++) {
    const length = sizeLaggingWatcher(x.watchers[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.limits !== undefined) {
    const length = sizeRuleFileReport(x.limits);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.auditPolicy !== undefined) {
    const length = sizeRuleFileReport(x.auditPolicy);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.holders.length; i++) {
    const length = sizeHolder(x.holders[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberLoad` bytes. */
export function writeMemberLoad(w: Writer, x: MemberLoad): void {
  if (x.windowMs !== 0) {
    w.number(8);
    w.int(x.windowMs);
  }
  if (x.total !== undefined) {
    w.number(18);
    w.number(sizeLoadCounts(x.total));
    writeLoadCounts(w, x.total);
  }
  if (x.users !== undefined) {
    w.number(26);
    w.number(sizeLoadTable(x.users));
    writeLoadTable(w, x.users);
  }
  if (x.addresses !== undefined) {
    w.number(34);
    w.number(sizeLoadTable(x.addresses));
    writeLoadTable(w, x.addresses);
  }
  if (x.prefixes !== undefined) {
    w.number(42);
    w.number(sizeLoadTable(x.prefixes));
    writeLoadTable(w, x.prefixes);
  }
  if (x.keys !== undefined) {
    w.number(50);
    w.number(sizeLoadTable(x.keys));
    writeLoadTable(w, x.keys);
  }
  if (x.isSampled) {
    w.number(56);
    w.bool(x.isSampled);
  }
  for (let i = 0; i < x.slow.length; i++) {
    w.number(66);
    w.number(sizeSlowRequest(x.slow[i]!));
    writeSlowRequest(w, x.slow[i]!);
  }
  for (let i = 0; i < x.watchers.length; i++) {
    w.number(74);
    w.number(sizeLaggingWatcher(x.watchers[i]!));
    writeLaggingWatcher(w, x.watchers[i]!);
  }
  if (x.limits !== undefined) {
    w.number(82);
    w.number(sizeRuleFileReport(x.limits));
    writeRuleFileReport(w, x.limits);
  }
  if (x.auditPolicy !== undefined) {
    w.number(90);
    w.number(sizeRuleFileReport(x.auditPolicy));
    writeRuleFileReport(w, x.auditPolicy);
  }
  for (let i = 0; i < x.holders.length; i++) {
    w.number(98);
    w.number(sizeHolder(x.holders[i]!));
    writeHolder(w, x.holders[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberLoad(r: Reader): MemberLoad {
  let windowMs = 0;
  let total: LoadCounts | undefined;
  let users: LoadTable | undefined;
  let addresses: LoadTable | undefined;
  let prefixes: LoadTable | undefined;
  let keys: LoadTable | undefined;
  let isSampled = false;
  const slow: SlowRequest[] = [];
  const watchers: LaggingWatcher[] = [];
  let limits: RuleFileReport | undefined;
  let auditPolicy: RuleFileReport | undefined;
  const holders: Holder[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        windowMs = r.int();
        break;
      case 18: {
        const outer = r.enter();
        total = readLoadCounts(r);
        r.leave(outer);
        break;
      }
      case 26: {
        const outer = r.enter();
        users = readLoadTable(r);
        r.leave(outer);
        break;
      }
      case 34: {
        const outer = r.enter();
        addresses = readLoadTable(r);
        r.leave(outer);
        break;
      }
      case 42: {
        const outer = r.enter();
        prefixes = readLoadTable(r);
        r.leave(outer);
        break;
      }
      case 50: {
        const outer = r.enter();
        keys = readLoadTable(r);
        r.leave(outer);
        break;
      }
      case 56:
        isSampled = r.bool();
        break;
      case 66: {
        const outer = r.enter();
        slow.push(readSlowRequest(r));
        r.leave(outer);
        break;
      }
      case 74: {
        const outer = r.enter();
        watchers.push(readLaggingWatcher(r));
        r.leave(outer);
        break;
      }
      case 82: {
        const outer = r.enter();
        limits = readRuleFileReport(r);
        r.leave(outer);
        break;
      }
      case 90: {
        const outer = r.enter();
        auditPolicy = readRuleFileReport(r);
        r.leave(outer);
        break;
      }
      case 98: {
        const outer = r.enter();
        holders.push(readHolder(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 12);
    }
  }
  return {
    windowMs,
    total,
    users,
    addresses,
    prefixes,
    keys,
    isSampled,
    slow,
    watchers,
    limits,
    auditPolicy,
    holders,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberLoad(x: MemberLoad): Uint8Array {
  const bytes = new Uint8Array(sizeMemberLoad(x));
  writeMemberLoad(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberLoad(bytes: Uint8Array): MemberLoad {
  return readMemberLoad(new Reader(bytes));
}

/** What one client has open at a member. A holder is a user if there is one, and otherwise an address. Connections always count for their address. */
export type Holder = {
  user: string;
  /** For a user, this is one of its addresses. */
  address: string;
  /** An estimate of the memory that it all takes. */
  bytes: number;
  connections: number;
  streams: number;
  watches: number;
  /** The calls of Lock and Campaign that wait. */
  locks: number;
  observers: number;
  /** The responses that wait because the client does not read its watches. */
  events: number;
};

/** A Holder with defaults for what `init` leaves out. */
export function newHolder(init: Partial<Holder> = {}): Holder {
  return {
    user: init.user ?? "",
    address: init.address ?? "",
    bytes: init.bytes ?? 0,
    connections: init.connections ?? 0,
    streams: init.streams ?? 0,
    watches: init.watches ?? 0,
    locks: init.locks ?? 0,
    observers: init.observers ?? 0,
    events: init.events ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeHolder(x: Holder): number {
  let size = 0;
  if (x.user !== "") size += 1 + sizeString(x.user);
  if (x.address !== "") size += 1 + sizeString(x.address);
  if (x.bytes !== 0) size += 1 + sizeInt(x.bytes);
  if (x.connections !== 0) size += 1 + sizeInt(x.connections);
  if (x.streams !== 0) size += 1 + sizeInt(x.streams);
  if (x.watches !== 0) size += 1 + sizeInt(x.watches);
  if (x.locks !== 0) size += 1 + sizeInt(x.locks);
  if (x.observers !== 0) size += 1 + sizeInt(x.observers);
  if (x.events !== 0) size += 1 + sizeInt(x.events);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeHolder` bytes. */
export function writeHolder(w: Writer, x: Holder): void {
  if (x.user !== "") {
    w.number(10);
    w.string(x.user);
  }
  if (x.address !== "") {
    w.number(18);
    w.string(x.address);
  }
  if (x.bytes !== 0) {
    w.number(24);
    w.int(x.bytes);
  }
  if (x.connections !== 0) {
    w.number(32);
    w.int(x.connections);
  }
  if (x.streams !== 0) {
    w.number(40);
    w.int(x.streams);
  }
  if (x.watches !== 0) {
    w.number(48);
    w.int(x.watches);
  }
  if (x.locks !== 0) {
    w.number(56);
    w.int(x.locks);
  }
  if (x.observers !== 0) {
    w.number(64);
    w.int(x.observers);
  }
  if (x.events !== 0) {
    w.number(72);
    w.int(x.events);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readHolder(r: Reader): Holder {
  let user = "";
  let address = "";
  let bytes = 0;
  let connections = 0;
  let streams = 0;
  let watches = 0;
  let locks = 0;
  let observers = 0;
  let events = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        user = r.string();
        break;
      case 18:
        address = r.string();
        break;
      case 24:
        bytes = r.int();
        break;
      case 32:
        connections = r.int();
        break;
      case 40:
        streams = r.int();
        break;
      case 48:
        watches = r.int();
        break;
      case 56:
        locks = r.int();
        break;
      case 64:
        observers = r.int();
        break;
      case 72:
        events = r.int();
        break;
      default:
        r.skip(tag, 9);
    }
  }
  return {
    user,
    address,
    bytes,
    connections,
    streams,
    watches,
    locks,
    observers,
    events,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeHolder(x: Holder): Uint8Array {
  const bytes = new Uint8Array(sizeHolder(x));
  writeHolder(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeHolder(bytes: Uint8Array): Holder {
  return readHolder(new Reader(bytes));
}

export type RuleFileReport = {
  /** The rules in force, in the order of the file. */
  rules: RuleCounts[];
  /** Why the file cannot be reloaded; empty if it is valid. */
  error: string;
  /** Each warning begins with the file name and line number. */
  warnings: string[];
};

/** A RuleFileReport with defaults for what `init` leaves out. */
export function newRuleFileReport(init: Partial<RuleFileReport> = {}): RuleFileReport {
  return {
    rules: init.rules ?? [],
    error: init.error ?? "",
    warnings: init.warnings ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeRuleFileReport(x: RuleFileReport): number {
  let size = 0;
  for (let i = 0; i < x.rules.length; i++) {
    const length = sizeRuleCounts(x.rules[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.error !== "") size += 1 + sizeString(x.error);
  for (let i = 0; i < x.warnings.length; i++) size += 1 + sizeString(x.warnings[i]!);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeRuleFileReport` bytes. */
export function writeRuleFileReport(w: Writer, x: RuleFileReport): void {
  for (let i = 0; i < x.rules.length; i++) {
    w.number(10);
    w.number(sizeRuleCounts(x.rules[i]!));
    writeRuleCounts(w, x.rules[i]!);
  }
  if (x.error !== "") {
    w.number(18);
    w.string(x.error);
  }
  for (let i = 0; i < x.warnings.length; i++) {
    w.number(26);
    w.string(x.warnings[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readRuleFileReport(r: Reader): RuleFileReport {
  const rules: RuleCounts[] = [];
  let error = "";
  const warnings: string[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        rules.push(readRuleCounts(r));
        r.leave(outer);
        break;
      }
      case 18:
        error = r.string();
        break;
      case 26:
        warnings.push(r.string());
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    rules,
    error,
    warnings,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeRuleFileReport(x: RuleFileReport): Uint8Array {
  const bytes = new Uint8Array(sizeRuleFileReport(x));
  writeRuleFileReport(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeRuleFileReport(bytes: Uint8Array): RuleFileReport {
  return readRuleFileReport(new Reader(bytes));
}

/** Counts the calls that a rule has matched, delayed and refused since it was loaded. */
export type RuleCounts = {
  /** The rule's name. For an audit policy, this is the rule's position in the file, starting at 1. */
  name: string;
  /** "enforce" or "report" for a limit; "record" or "drop" in the audit policy. */
  action: string;
  matched: number;
  delayed: number;
  refused: number;
};

/** A RuleCounts with defaults for what `init` leaves out. */
export function newRuleCounts(init: Partial<RuleCounts> = {}): RuleCounts {
  return {
    name: init.name ?? "",
    action: init.action ?? "",
    matched: init.matched ?? 0,
    delayed: init.delayed ?? 0,
    refused: init.refused ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeRuleCounts(x: RuleCounts): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.action !== "") size += 1 + sizeString(x.action);
  if (x.matched !== 0) size += 1 + sizeInt(x.matched);
  if (x.delayed !== 0) size += 1 + sizeInt(x.delayed);
  if (x.refused !== 0) size += 1 + sizeInt(x.refused);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeRuleCounts` bytes. */
export function writeRuleCounts(w: Writer, x: RuleCounts): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.action !== "") {
    w.number(18);
    w.string(x.action);
  }
  if (x.matched !== 0) {
    w.number(24);
    w.int(x.matched);
  }
  if (x.delayed !== 0) {
    w.number(32);
    w.int(x.delayed);
  }
  if (x.refused !== 0) {
    w.number(40);
    w.int(x.refused);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readRuleCounts(r: Reader): RuleCounts {
  let name = "";
  let action = "";
  let matched = 0;
  let delayed = 0;
  let refused = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        action = r.string();
        break;
      case 24:
        matched = r.int();
        break;
      case 32:
        delayed = r.int();
        break;
      case 40:
        refused = r.int();
        break;
      default:
        r.skip(tag, 5);
    }
  }
  return {
    name,
    action,
    matched,
    delayed,
    refused,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeRuleCounts(x: RuleCounts): Uint8Array {
  const bytes = new Uint8Array(sizeRuleCounts(x));
  writeRuleCounts(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeRuleCounts(bytes: Uint8Array): RuleCounts {
  return readRuleCounts(new Reader(bytes));
}

export type LoadCounts = {
  calls: number;
  rowsScanned: number;
  bytesRead: number;
  bytesWritten: number;
  bytesWatched: number;
};

/** A LoadCounts with defaults for what `init` leaves out. */
export function newLoadCounts(init: Partial<LoadCounts> = {}): LoadCounts {
  return {
    calls: init.calls ?? 0,
    rowsScanned: init.rowsScanned ?? 0,
    bytesRead: init.bytesRead ?? 0,
    bytesWritten: init.bytesWritten ?? 0,
    bytesWatched: init.bytesWatched ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeLoadCounts(x: LoadCounts): number {
  let size = 0;
  if (x.calls !== 0) size += 1 + sizeInt(x.calls);
  if (x.rowsScanned !== 0) size += 1 + sizeInt(x.rowsScanned);
  if (x.bytesRead !== 0) size += 1 + sizeInt(x.bytesRead);
  if (x.bytesWritten !== 0) size += 1 + sizeInt(x.bytesWritten);
  if (x.bytesWatched !== 0) size += 1 + sizeInt(x.bytesWatched);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadCounts` bytes. */
export function writeLoadCounts(w: Writer, x: LoadCounts): void {
  if (x.calls !== 0) {
    w.number(8);
    w.int(x.calls);
  }
  if (x.rowsScanned !== 0) {
    w.number(16);
    w.int(x.rowsScanned);
  }
  if (x.bytesRead !== 0) {
    w.number(24);
    w.int(x.bytesRead);
  }
  if (x.bytesWritten !== 0) {
    w.number(32);
    w.int(x.bytesWritten);
  }
  if (x.bytesWatched !== 0) {
    w.number(40);
    w.int(x.bytesWatched);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadCounts(r: Reader): LoadCounts {
  let calls = 0;
  let rowsScanned = 0;
  let bytesRead = 0;
  let bytesWritten = 0;
  let bytesWatched = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        calls = r.int();
        break;
      case 16:
        rowsScanned = r.int();
        break;
      case 24:
        bytesRead = r.int();
        break;
      case 32:
        bytesWritten = r.int();
        break;
      case 40:
        bytesWatched = r.int();
        break;
      default:
        r.skip(tag, 5);
    }
  }
  return {
    calls,
    rowsScanned,
    bytesRead,
    bytesWritten,
    bytesWatched,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadCounts(x: LoadCounts): Uint8Array {
  const bytes = new Uint8Array(sizeLoadCounts(x));
  writeLoadCounts(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadCounts(bytes: Uint8Array): LoadCounts {
  return readLoadCounts(new Reader(bytes));
}

export type LoadTable = {
  /** The rows are not sorted. */
  rows: LoadRow[];
  /** An upper bound on the counts of any user, address, prefix or key that is missing from `rows`. */
  unlisted: LoadCounts | undefined;
};

/** A LoadTable with defaults for what `init` leaves out. */
export function newLoadTable(init: Partial<LoadTable> = {}): LoadTable {
  return {
    rows: init.rows ?? [],
    unlisted: init.unlisted,
  };
}

/** Encoded length in bytes. */
export function sizeLoadTable(x: LoadTable): number {
  let size = 0;
  for (let i = 0; i < x.rows.length; i++) {
    const length = sizeLoadRow(x.rows[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.unlisted !== undefined) {
    const length = sizeLoadCounts(x.unlisted);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadTable` bytes. */
export function writeLoadTable(w: Writer, x: LoadTable): void {
  for (let i = 0; i < x.rows.length; i++) {
    w.number(10);
    w.number(sizeLoadRow(x.rows[i]!));
    writeLoadRow(w, x.rows[i]!);
  }
  if (x.unlisted !== undefined) {
    w.number(18);
    w.number(sizeLoadCounts(x.unlisted));
    writeLoadCounts(w, x.unlisted);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadTable(r: Reader): LoadTable {
  const rows: LoadRow[] = [];
  let unlisted: LoadCounts | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        rows.push(readLoadRow(r));
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        unlisted = readLoadCounts(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    rows,
    unlisted,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadTable(x: LoadTable): Uint8Array {
  const bytes = new Uint8Array(sizeLoadTable(x));
  writeLoadTable(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadTable(bytes: Uint8Array): LoadTable {
  return readLoadTable(new Reader(bytes));
}

export type LoadRow = {
  name: LoadName | undefined;
  counts: LoadCounts | undefined;
  /** The true counts may exceed `counts` by up to this much. */
  error: LoadCounts | undefined;
};

/** A LoadRow with defaults for what `init` leaves out. */
export function newLoadRow(init: Partial<LoadRow> = {}): LoadRow {
  return {
    name: init.name,
    counts: init.counts,
    error: init.error,
  };
}

/** Encoded length in bytes. */
export function sizeLoadRow(x: LoadRow): number {
  let size = 0;
  if (x.name !== undefined) {
    const length = sizeLoadName(x.name);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.counts !== undefined) {
    const length = sizeLoadCounts(x.counts);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.error !== undefined) {
    const length = sizeLoadCounts(x.error);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadRow` bytes. */
export function writeLoadRow(w: Writer, x: LoadRow): void {
  if (x.name !== undefined) {
    w.number(10);
    w.number(sizeLoadName(x.name));
    writeLoadName(w, x.name);
  }
  if (x.counts !== undefined) {
    w.number(18);
    w.number(sizeLoadCounts(x.counts));
    writeLoadCounts(w, x.counts);
  }
  if (x.error !== undefined) {
    w.number(26);
    w.number(sizeLoadCounts(x.error));
    writeLoadCounts(w, x.error);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadRow(r: Reader): LoadRow {
  let name: LoadName | undefined;
  let counts: LoadCounts | undefined;
  let error: LoadCounts | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        name = readLoadName(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        counts = readLoadCounts(r);
        r.leave(outer);
        break;
      }
      case 26: {
        const outer = r.enter();
        error = readLoadCounts(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 3);
    }
  }
  return {
    name,
    counts,
    error,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadRow(x: LoadRow): Uint8Array {
  const bytes = new Uint8Array(sizeLoadRow(x));
  writeLoadRow(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadRow(bytes: Uint8Array): LoadRow {
  return readLoadRow(new Reader(bytes));
}

/** A user, an address, a prefix or a key. */
export type LoadName = {
  text: Uint8Array;
  /** True if `text` is the first key of a range. */
  isRange: boolean;
  /** True if `text` was truncated. */
  isCut: boolean;
};

/** A LoadName with defaults for what `init` leaves out. */
export function newLoadName(init: Partial<LoadName> = {}): LoadName {
  return {
    text: init.text ?? EMPTY_BYTES,
    isRange: init.isRange ?? false,
    isCut: init.isCut ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeLoadName(x: LoadName): number {
  let size = 0;
  if (x.text.length !== 0) size += 1 + sizeNumber(x.text.length) + x.text.length;
  if (x.isRange) size += 2;
  if (x.isCut) size += 2;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLoadName` bytes. */
export function writeLoadName(w: Writer, x: LoadName): void {
  if (x.text.length !== 0) {
    w.number(10);
    w.view(x.text);
  }
  if (x.isRange) {
    w.number(16);
    w.bool(x.isRange);
  }
  if (x.isCut) {
    w.number(24);
    w.bool(x.isCut);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLoadName(r: Reader): LoadName {
  let text: Uint8Array = EMPTY_BYTES;
  let isRange = false;
  let isCut = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        text = r.view();
        break;
      case 16:
        isRange = r.bool();
        break;
      case 24:
        isCut = r.bool();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    text,
    isRange,
    isCut,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLoadName(x: LoadName): Uint8Array {
  const bytes = new Uint8Array(sizeLoadName(x));
  writeLoadName(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLoadName(bytes: Uint8Array): LoadName {
  return readLoadName(new Reader(bytes));
}

export type SlowRequest = {
  /** Such as "KV.Range". */
  method: string;
  user: string;
  address: string;
  /** Absent if the request names no key. */
  key: LoadName | undefined;
  durationMs: number;
  rowsScanned: number;
  /** The sum of the bytes read and written. */
  bytes: number;
  /** The time from the end of the request to this report. */
  ageMs: number;
  /** Empty if the request succeeded. */
  error: string;
};

/** A SlowRequest with defaults for what `init` leaves out. */
export function newSlowRequest(init: Partial<SlowRequest> = {}): SlowRequest {
  return {
    method: init.method ?? "",
    user: init.user ?? "",
    address: init.address ?? "",
    key: init.key,
    durationMs: init.durationMs ?? 0,
    rowsScanned: init.rowsScanned ?? 0,
    bytes: init.bytes ?? 0,
    ageMs: init.ageMs ?? 0,
    error: init.error ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeSlowRequest(x: SlowRequest): number {
  let size = 0;
  if (x.method !== "") size += 1 + sizeString(x.method);
  if (x.user !== "") size += 1 + sizeString(x.user);
  if (x.address !== "") size += 1 + sizeString(x.address);
  if (x.key !== undefined) {
    const length = sizeLoadName(x.key);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.durationMs !== 0) size += 1 + sizeInt(x.durationMs);
  if (x.rowsScanned !== 0) size += 1 + sizeInt(x.rowsScanned);
  if (x.bytes !== 0) size += 1 + sizeInt(x.bytes);
  if (x.ageMs !== 0) size += 1 + sizeInt(x.ageMs);
  if (x.error !== "") size += 1 + sizeString(x.error);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeSlowRequest` bytes. */
export function writeSlowRequest(w: Writer, x: SlowRequest): void {
  if (x.method !== "") {
    w.number(10);
    w.string(x.method);
  }
  if (x.user !== "") {
    w.number(18);
    w.string(x.user);
  }
  if (x.address !== "") {
    w.number(26);
    w.string(x.address);
  }
  if (x.key !== undefined) {
    w.number(34);
    w.number(sizeLoadName(x.key));
    writeLoadName(w, x.key);
  }
  if (x.durationMs !== 0) {
    w.number(40);
    w.int(x.durationMs);
  }
  if (x.rowsScanned !== 0) {
    w.number(48);
    w.int(x.rowsScanned);
  }
  if (x.bytes !== 0) {
    w.number(56);
    w.int(x.bytes);
  }
  if (x.ageMs !== 0) {
    w.number(64);
    w.int(x.ageMs);
  }
  if (x.error !== "") {
    w.number(74);
    w.string(x.error);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readSlowRequest(r: Reader): SlowRequest {
  let method = "";
  let user = "";
  let address = "";
  let key: LoadName | undefined;
  let durationMs = 0;
  let rowsScanned = 0;
  let bytes = 0;
  let ageMs = 0;
  let error = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        method = r.string();
        break;
      case 18:
        user = r.string();
        break;
      case 26:
        address = r.string();
        break;
      case 34: {
        const outer = r.enter();
        key = readLoadName(r);
        r.leave(outer);
        break;
      }
      case 40:
        durationMs = r.int();
        break;
      case 48:
        rowsScanned = r.int();
        break;
      case 56:
        bytes = r.int();
        break;
      case 64:
        ageMs = r.int();
        break;
      case 74:
        error = r.string();
        break;
      default:
        r.skip(tag, 9);
    }
  }
  return {
    method,
    user,
    address,
    key,
    durationMs,
    rowsScanned,
    bytes,
    ageMs,
    error,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeSlowRequest(x: SlowRequest): Uint8Array {
  const bytes = new Uint8Array(sizeSlowRequest(x));
  writeSlowRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeSlowRequest(bytes: Uint8Array): SlowRequest {
  return readSlowRequest(new Reader(bytes));
}

export type LaggingWatcher = {
  user: string;
  address: string;
  key: LoadName | undefined;
  /** The number of revisions from the watcher's first unsent event to the current revision. */
  revisionsBehind: number;
  /** True if the watcher's client reads more slowly than the member sends, or has exceeded a limit. */
  isBlocked: boolean;
};

/** A LaggingWatcher with defaults for what `init` leaves out. */
export function newLaggingWatcher(init: Partial<LaggingWatcher> = {}): LaggingWatcher {
  return {
    user: init.user ?? "",
    address: init.address ?? "",
    key: init.key,
    revisionsBehind: init.revisionsBehind ?? 0,
    isBlocked: init.isBlocked ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeLaggingWatcher(x: LaggingWatcher): number {
  let size = 0;
  if (x.user !== "") size += 1 + sizeString(x.user);
  if (x.address !== "") size += 1 + sizeString(x.address);
  if (x.key !== undefined) {
    const length = sizeLoadName(x.key);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.revisionsBehind !== 0) size += 1 + sizeInt(x.revisionsBehind);
  if (x.isBlocked) size += 2;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeLaggingWatcher` bytes. */
export function writeLaggingWatcher(w: Writer, x: LaggingWatcher): void {
  if (x.user !== "") {
    w.number(10);
    w.string(x.user);
  }
  if (x.address !== "") {
    w.number(18);
    w.string(x.address);
  }
  if (x.key !== undefined) {
    w.number(26);
    w.number(sizeLoadName(x.key));
    writeLoadName(w, x.key);
  }
  if (x.revisionsBehind !== 0) {
    w.number(32);
    w.int(x.revisionsBehind);
  }
  if (x.isBlocked) {
    w.number(40);
    w.bool(x.isBlocked);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readLaggingWatcher(r: Reader): LaggingWatcher {
  let user = "";
  let address = "";
  let key: LoadName | undefined;
  let revisionsBehind = 0;
  let isBlocked = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        user = r.string();
        break;
      case 18:
        address = r.string();
        break;
      case 26: {
        const outer = r.enter();
        key = readLoadName(r);
        r.leave(outer);
        break;
      }
      case 32:
        revisionsBehind = r.int();
        break;
      case 40:
        isBlocked = r.bool();
        break;
      default:
        r.skip(tag, 5);
    }
  }
  return {
    user,
    address,
    key,
    revisionsBehind,
    isBlocked,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeLaggingWatcher(x: LaggingWatcher): Uint8Array {
  const bytes = new Uint8Array(sizeLaggingWatcher(x));
  writeLaggingWatcher(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeLaggingWatcher(bytes: Uint8Array): LaggingWatcher {
  return readLaggingWatcher(new Reader(bytes));
}

/** The methods of Load. */
export const LoadService: {
  /** Reports the recent load on one member or on all members. The call needs no quorum. */
  readonly report: Method<LoadRequest, LoadResponse>;
} = {
  report: {
    path: "/quoratepb.Load/Report",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeLoadRequest,
    sizeRequest: sizeLoadRequest,
    writeRequest: writeLoadRequest,
    decodeRequest: decodeLoadRequest,
    encodeResponse: encodeLoadResponse,
    sizeResponse: sizeLoadResponse,
    writeResponse: writeLoadResponse,
    decodeResponse: decodeLoadResponse,
  },
};
