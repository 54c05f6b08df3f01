/**
 * The history of a run as plain data, which is the input of every checker. It is recorded at the clients, on the global
 * simulated clock, which no member can read. Checkers never inspect a member: they get the log as `LogEntry` records,
 * merged from what the members committed.
 */
import type { ClientErrorCode } from "@quorate/client";
import type {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  Event,
  InternalRaftRequestBody,
  KeyValue,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
} from "@quorate/proto";
import type { Moment } from "./moment.ts";
import type { RecipeCall } from "./recipe-call.ts";
import type { Login, ServiceCall } from "./service-call.ts";

export type { Moment };

/** The request and response types of each RPC. */
type Rpcs = {
  readonly range: [RangeRequest, RangeResponse];
  readonly put: [PutRequest, PutResponse];
  readonly deleteRange: [DeleteRangeRequest, DeleteRangeResponse];
  readonly txn: [TxnRequest, TxnResponse];
  readonly compact: [CompactionRequest, CompactionResponse];
  readonly leaseGrant: [LeaseGrantRequest, LeaseGrantResponse];
  readonly leaseRevoke: [LeaseRevokeRequest, LeaseRevokeResponse];
  readonly leaseKeepAlive: [LeaseKeepAliveRequest, LeaseKeepAliveResponse];
  readonly leaseTimeToLive: [LeaseTimeToLiveRequest, LeaseTimeToLiveResponse];
};

/** A request: `{ kind: "put", request }`. */
export type Call = { [Kind in keyof Rpcs]: { readonly kind: Kind; readonly request: Rpcs[Kind][0] } }[keyof Rpcs];

/** A successful response: `{ kind: "put", response }`. */
export type Success = { [Kind in keyof Rpcs]: { readonly kind: Kind; readonly response: Rpcs[Kind][1] } }[keyof Rpcs];

/** The result of a call. */
export type Answer =
  | Success
  /** An error which guarantees that the call had no effect. `code` is the gRPC status, `message` etcd's text. */
  | { readonly kind: "refused"; readonly code: number; readonly message: string }
  /** The outcome is indeterminate: the call may have taken effect, may do so later, or never. */
  | { readonly kind: "unknown"; readonly message: string };

/** One request of one client to one member, sent once: a retry is another operation. */
export type Operation = {
  readonly client: number;
  /** The id of the member that it was sent to. */
  readonly member: bigint;
  readonly call: Call;
  /** Undefined for a client with root's certificate. */
  readonly login?: Login | undefined;
  readonly called: Moment;
  /** Undefined while it is pending. */
  returned: Moment | undefined;
  answer: Answer | undefined;
  /** The ids of its proposals (InternalRaftRequest.header.ID). Empty for reads, and if it was never proposed. */
  readonly proposals: readonly bigint[];
};

/** A call as the client's user saw it, once it has ended. */
export type UserCall = {
  /** Indexes into History.operations. */
  readonly attempts: readonly number[];
  /** Undefined if it succeeded. */
  readonly error: ClientErrorCode | undefined;
};

/** The keys that a view or a paginated list returned for one revision. */
export type Listing = {
  readonly client: number;
  /** `changes`: a copy that the user builds from the changes that a view reports. */
  readonly source: "view" | "changes" | "pages";
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly revision: number;
  readonly rows: readonly KeyValue[];
  readonly at: Moment;
};

/** The member of a watch that is recorded as the client's user saw it, across all its streams. */
export const ANY_MEMBER = 0n;

/** One response of a watch, or its end. */
export type WatchDelivery =
  | { readonly kind: "created"; readonly at: Moment; readonly revision: number }
  /** One whole response: fragments are joined by the client. */
  | { readonly kind: "events"; readonly at: Moment; readonly revision: number; readonly events: readonly Event[] }
  | { readonly kind: "progress"; readonly at: Moment; readonly revision: number }
  /** The server canceled it. `compactRevision` is 0 unless the cause was a compaction. */
  | { readonly kind: "canceled"; readonly at: Moment; readonly compactRevision: number; readonly reason: string }
  /** The stream broke, or the client left. */
  | { readonly kind: "lost"; readonly at: Moment };

/** One watch on one stream of one member, or of ANY_MEMBER. A protocol-level watcher that resumes makes another one. */
export type WatchRecord = {
  readonly client: number;
  readonly member: bigint;
  /** Watches on the same stream have the same number: it is unique over the history. */
  readonly stream: number;
  readonly watchId: number;
  readonly request: WatchCreateRequest;
  readonly created: Moment;
  /** The watch that this one resumes, as an index into History.watches. */
  readonly resumes: number | undefined;
  readonly deliveries: WatchDelivery[];
};

/** One hold of a lock, from acquisition to release. The fencing token is the create revision of its key. */
export type LockHold = {
  readonly client: number;
  readonly lock: string;
  readonly lease: bigint;
  readonly token: number;
  /** How many may hold it at once. Default: 1. */
  readonly limit?: number;
  /** When the call that acquired it returned. */
  readonly acquired: Moment;
  /** When its session ended; undefined if it is still held at the end. */
  released: Moment | undefined;
};

export type History = {
  readonly operations: readonly Operation[];
  readonly watches: readonly WatchRecord[];
  readonly holds: readonly LockHold[];
  readonly serviceCalls?: readonly ServiceCall[];
  readonly userCalls?: readonly UserCall[];
  readonly listings?: readonly Listing[];
  readonly recipeCalls?: readonly RecipeCall[];
};

/**
 * A committed entry that reached the state machine. Entries are in log order, and none that changes the state is
 * missing. It does not matter which member applied it.
 */
export type LogEntry = {
  readonly index: number;
  readonly term: number;
  /** InternalRaftRequest.header.ID; 0n where there is none. */
  readonly requestId: bigint;
  /** Undefined for entries that do not touch the keyspace: empty ones, membership changes and v2 requests. */
  readonly body: InternalRaftRequestBody | undefined;
  /** The user and the auth revision in its header; absent if it names no user. */
  readonly requester?: { readonly user: string; readonly authRevision: number };
  /** When it was first known to be committed. */
  readonly committed: Moment;
  /** When it was first appended to any log. No read can have seen it earlier. */
  readonly proposed: Moment;
};

/** A violated rule. `sentence` explains it, and `at` is when it became visible. */
export type Violation = {
  /** The rule and the case, as in "C1 stale read". `describeRule` adds the name of a numbered rule. */
  readonly rule: string;
  readonly sentence: string;
  readonly at: Moment | undefined;
  /** Indexes into History.operations that show it. */
  readonly operations: readonly number[];
};

/** A violation that no particular operation shows. */
export function newViolation(rule: string, sentence: string, at?: Moment): Violation {
  return { rule, sentence, at, operations: [] };
}
