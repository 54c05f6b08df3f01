/**
 * The Warnings service reports the warnings and errors that members have logged. Only Quorate has this service. The
 * reports contain addresses, paths and user names, so every member checks for itself that the caller has the root role.
 * Generated from proto/warnings.proto by `npm run protogen`; do not edit.
 */
import type { Method } from "../wire/method.ts";
import { Reader } from "../wire/reader.ts";
import { sizeId, sizeInt, sizeNumber, sizeString, Writer } from "../wire/writer.ts";

export type WarningsRequest = {
  /** If true, the member also collects its peers' warnings, using the caller's token. */
  cluster: boolean;
};

/** A WarningsRequest with defaults for what `init` leaves out. */
export function newWarningsRequest(init: Partial<WarningsRequest> = {}): WarningsRequest {
  return {
    cluster: init.cluster ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeWarningsRequest(x: WarningsRequest): number {
  let size = 0;
  if (x.cluster) size += 2;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeWarningsRequest` bytes. */
export function writeWarningsRequest(w: Writer, x: WarningsRequest): void {
  if (x.cluster) {
    w.number(8);
    w.bool(x.cluster);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readWarningsRequest(r: Reader): WarningsRequest {
  let cluster = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        cluster = r.bool();
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    cluster,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeWarningsRequest(x: WarningsRequest): Uint8Array {
  const bytes = new Uint8Array(sizeWarningsRequest(x));
  writeWarningsRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeWarningsRequest(bytes: Uint8Array): WarningsRequest {
  return readWarningsRequest(new Reader(bytes));
}

export type WarningsResponse = {
  /** The members that were asked, ordered by name. Members of etcd and of older releases have no warnings and no error. */
  members: MemberWarnings[];
};

/** A WarningsResponse with defaults for what `init` leaves out. */
export function newWarningsResponse(init: Partial<WarningsResponse> = {}): WarningsResponse {
  return {
    members: init.members ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeWarningsResponse(x: WarningsResponse): number {
  let size = 0;
  for (let i = 0; i < x.members.length; i++) {
    const length = sizeMemberWarnings(x.members[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeWarningsResponse` bytes. */
export function writeWarningsResponse(w: Writer, x: WarningsResponse): void {
  for (let i = 0; i < x.members.length; i++) {
    w.number(10);
    w.number(sizeMemberWarnings(x.members[i]!));
    writeMemberWarnings(w, x.members[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readWarningsResponse(r: Reader): WarningsResponse {
  const members: MemberWarnings[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        members.push(readMemberWarnings(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    members,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeWarningsResponse(x: WarningsResponse): Uint8Array {
  const bytes = new Uint8Array(sizeWarningsResponse(x));
  writeWarningsResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeWarningsResponse(bytes: Uint8Array): WarningsResponse {
  return readWarningsResponse(new Reader(bytes));
}

export type MemberWarnings = {
  ID: bigint;
  name: string;
  /** Those that recur come first. */
  warnings: RecentWarning[];
  /** Why the member's warnings are missing, if they are. */
  error: string;
};

/** A MemberWarnings with defaults for what `init` leaves out. */
export function newMemberWarnings(init: Partial<MemberWarnings> = {}): MemberWarnings {
  return {
    ID: init.ID ?? 0n,
    name: init.name ?? "",
    warnings: init.warnings ?? [],
    error: init.error ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeMemberWarnings(x: MemberWarnings): number {
  let size = 0;
  if (x.ID !== 0n) size += 1 + sizeId(x.ID);
  if (x.name !== "") size += 1 + sizeString(x.name);
  for (let i = 0; i < x.warnings.length; i++) {
    const length = sizeRecentWarning(x.warnings[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.error !== "") size += 1 + sizeString(x.error);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeMemberWarnings` bytes. */
export function writeMemberWarnings(w: Writer, x: MemberWarnings): void {
  if (x.ID !== 0n) {
    w.number(8);
    w.id(x.ID);
  }
  if (x.name !== "") {
    w.number(18);
    w.string(x.name);
  }
  for (let i = 0; i < x.warnings.length; i++) {
    w.number(26);
    w.number(sizeRecentWarning(x.warnings[i]!));
    writeRecentWarning(w, x.warnings[i]!);
  }
  if (x.error !== "") {
    w.number(34);
    w.string(x.error);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readMemberWarnings(r: Reader): MemberWarnings {
  let ID = 0n;
  let name = "";
  const warnings: RecentWarning[] = [];
  let error = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        ID = r.id();
        break;
      case 18:
        name = r.string();
        break;
      case 26: {
        const outer = r.enter();
        warnings.push(readRecentWarning(r));
        r.leave(outer);
        break;
      }
      case 34:
        error = r.string();
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    ID,
    name,
    warnings,
    error,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeMemberWarnings(x: MemberWarnings): Uint8Array {
  const bytes = new Uint8Array(sizeMemberWarnings(x));
  writeMemberWarnings(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeMemberWarnings(bytes: Uint8Array): MemberWarnings {
  return readMemberWarnings(new Reader(bytes));
}

/** The log entries of one kind and cause. The texts may come from strangers, so escape them before you show them. */
export type RecentWarning = {
  /** "warn" or "error". */
  level: string;
  /** The message without its variable parts. */
  kind: string;
  /** The message and the fields of the latest entry, truncated. */
  message: string;
  details: string;
  /** Includes the repeats that the log has suppressed. */
  count: number;
  /** The time from the first and from the latest entry to this report. */
  firstAgeMs: number;
  lastAgeMs: number;
  /** True if the warning has recurred recently, and normal operation does not explain it. */
  isRecurring: boolean;
};

/** A RecentWarning with defaults for what `init` leaves out. */
export function newRecentWarning(init: Partial<RecentWarning> = {}): RecentWarning {
  return {
    level: init.level ?? "",
    kind: init.kind ?? "",
    message: init.message ?? "",
    details: init.details ?? "",
    count: init.count ?? 0,
    firstAgeMs: init.firstAgeMs ?? 0,
    lastAgeMs: init.lastAgeMs ?? 0,
    isRecurring: init.isRecurring ?? false,
  };
}

/** Encoded length in bytes. */
export function sizeRecentWarning(x: RecentWarning): number {
  let size = 0;
  if (x.level !== "") size += 1 + sizeString(x.level);
  if (x.kind !== "") size += 1 + sizeString(x.kind);
  if (x.message !== "") size += 1 + sizeString(x.message);
  if (x.details !== "") size += 1 + sizeString(x.details);
  if (x.count !== 0) size += 1 + sizeInt(x.count);
  if (x.firstAgeMs !== 0) size += 1 + sizeInt(x.firstAgeMs);
  if (x.lastAgeMs !== 0) size += 1 + sizeInt(x.lastAgeMs);
  if (x.isRecurring) size += 2;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeRecentWarning` bytes. */
export function writeRecentWarning(w: Writer, x: RecentWarning): void {
  if (x.level !== "") {
    w.number(10);
    w.string(x.level);
  }
  if (x.kind !== "") {
    w.number(18);
    w.string(x.kind);
  }
  if (x.message !== "") {
    w.number(26);
    w.string(x.message);
  }
  if (x.details !== "") {
    w.number(34);
    w.string(x.details);
  }
  if (x.count !== 0) {
    w.number(40);
    w.int(x.count);
  }
  if (x.firstAgeMs !== 0) {
    w.number(48);
    w.int(x.firstAgeMs);
  }
  if (x.lastAgeMs !== 0) {
    w.number(56);
    w.int(x.lastAgeMs);
  }
  if (x.isRecurring) {
    w.number(64);
    w.bool(x.isRecurring);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readRecentWarning(r: Reader): RecentWarning {
  let level = "";
  let kind = "";
  let message = "";
  let details = "";
  let count = 0;
  let firstAgeMs = 0;
  let lastAgeMs = 0;
  let isRecurring = false;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        level = r.string();
        break;
      case 18:
        kind = r.string();
        break;
      case 26:
        message = r.string();
        break;
      case 34:
        details = r.string();
        break;
      case 40:
        count = r.int();
        break;
      case 48:
        firstAgeMs = r.int();
        break;
      case 56:
        lastAgeMs = r.int();
        break;
      case 64:
        isRecurring = r.bool();
        break;
      default:
        r.skip(tag, 8);
    }
  }
  return {
    level,
    kind,
    message,
    details,
    count,
    firstAgeMs,
    lastAgeMs,
    isRecurring,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeRecentWarning(x: RecentWarning): Uint8Array {
  const bytes = new Uint8Array(sizeRecentWarning(x));
  writeRecentWarning(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeRecentWarning(bytes: Uint8Array): RecentWarning {
  return readRecentWarning(new Reader(bytes));
}

/** The methods of Warnings. */
export const WarningsService: {
  /** Reports the recent warnings of one member or of all members. The call needs no quorum. */
  readonly report: Method<WarningsRequest, WarningsResponse>;
} = {
  report: {
    path: "/quoratepb.Warnings/Report",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeWarningsRequest,
    sizeRequest: sizeWarningsRequest,
    writeRequest: writeWarningsRequest,
    decodeRequest: decodeWarningsRequest,
    encodeResponse: encodeWarningsResponse,
    sizeResponse: sizeWarningsResponse,
    writeResponse: writeWarningsResponse,
    decodeResponse: decodeWarningsResponse,
  },
};
