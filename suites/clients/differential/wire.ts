/** Requests as bytes: what proto's encoders write, and what only other clients may send. */
import { crc32 } from "node:zlib";
import { bytesMethod, type MethodDescriptor } from "@quorate/grpc";
import {
  type CompactionRequest,
  type DeleteRangeRequest,
  type HashKVRequest,
  KVService,
  type LeaseGrantRequest,
  type LeaseLeasesRequest,
  type LeaseRevokeRequest,
  LeaseService,
  type LeaseTimeToLiveRequest,
  MaintenanceService,
  type Method,
  type PutRequest,
  type RangeRequest,
  type TxnRequest,
} from "@quorate/proto";

/** One request of the differential test. */
export type Operation = {
  /** A readable name, such as "KV/Range". */
  readonly name: string;
  readonly descriptor: MethodDescriptor<Uint8Array, unknown>;
  /** The decoded request, which is needed to interpret the response. */
  readonly request: object;
  readonly bytes: Uint8Array;
  /** It changes nothing, so it may run concurrently with other reads. */
  readonly isRead: boolean;
  /** What was appended to the encoded message. */
  readonly oddity: string;
};

/** Suffixes that leave a message's meaning unchanged, or give it one that our encoders cannot express. */
export const ODDITIES: Readonly<Record<string, Uint8Array>> = {
  none: new Uint8Array(),
  "range_end of length 0": Uint8Array.of(0x12, 0),
  "unknown varint field": Uint8Array.of(0xf8, 0x07, 0x01),
  "unknown bytes field": Uint8Array.of(0xfa, 0x07, 0x02, 0x01, 0x02),
};

export type Requests = {
  readonly range: RangeRequest;
  readonly put: PutRequest;
  readonly deleteRange: DeleteRangeRequest;
  readonly txn: TxnRequest;
  readonly compact: CompactionRequest;
  readonly leaseGrant: LeaseGrantRequest;
  readonly leaseRevoke: LeaseRevokeRequest;
  readonly leaseTimeToLive: LeaseTimeToLiveRequest;
  readonly leaseLeases: LeaseLeasesRequest;
  readonly hashKV: HashKVRequest;
};

export type MethodName = keyof Requests;

/** The client's half of a method. */
type Half<Request> = Pick<
  Method<Request, unknown>,
  "path" | "isClientStreaming" | "isServerStreaming" | "encodeRequest" | "decodeResponse"
>;

const METHODS: { readonly [N in MethodName]: Half<Requests[N]> } = {
  range: KVService.range,
  put: KVService.put,
  deleteRange: KVService.deleteRange,
  txn: KVService.txn,
  compact: KVService.compact,
  leaseGrant: LeaseService.leaseGrant,
  leaseRevoke: LeaseService.leaseRevoke,
  leaseTimeToLive: LeaseService.leaseTimeToLive,
  leaseLeases: LeaseService.leaseLeases,
  hashKV: MaintenanceService.hashKV,
};

const READS: ReadonlySet<MethodName> = new Set(["range", "leaseTimeToLive", "leaseLeases", "hashKV"]);

/** An operation of a unary method. */
export function operation<N extends MethodName>(name: N, request: Requests[N], wanted = "none"): Operation {
  // The reference, etcd 3.5.30, reads every later key for such a Range. Quorate follows 3.5.37, which reads one key.
  const oddity = name === "range" && wanted === "range_end of length 0" ? "none" : wanted;
  const method = METHODS[name];
  const bytes = Buffer.concat([method.encodeRequest(request), ODDITIES[oddity] ?? new Uint8Array()]);
  const descriptor = rawRequests(method);
  return { name, descriptor, request, bytes, isRead: READS.has(name), oddity };
}

const descriptors = new Map<string, MethodDescriptor<Uint8Array, unknown>>();

/** Returns a descriptor of the method that takes requests that are already encoded. */
function rawRequests(method: Half<never>): MethodDescriptor<Uint8Array, unknown> {
  const known = descriptors.get(method.path);
  if (known !== undefined) return known;
  const { decodeResponse } = method;
  const encodeResponse = (): Uint8Array => new Uint8Array();
  const descriptor = { ...bytesMethod(method.path, method), decodeResponse, encodeResponse };
  descriptors.set(method.path, descriptor);
  return descriptor;
}

/** Any message as a text that is equal exactly when all fields are. */
export function describe(value: unknown): string {
  return JSON.stringify(value, (_, field: unknown) => {
    if (field instanceof Uint8Array) return textOf(field);
    return typeof field === "bigint" ? `${field}n` : field;
  });
}

const MAX_SHOWN_BYTES = 64;

function textOf(bytes: Uint8Array): string {
  if (bytes.length > MAX_SHOWN_BYTES) return `${bytes.length} bytes with CRC-32 ${crc32(bytes)}`;
  return Buffer.from(bytes).toString("latin1");
}
