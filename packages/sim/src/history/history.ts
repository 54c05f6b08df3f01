/**
 * What clients saw, as plain data: the one input of every checker. It is recorded at the clients, on the world's clock, which no member
 * has. Checkers never look into a member; what they need of the log comes as `LogEntry`, merged from what members committed.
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

/** What a client can ask of a member: the request and the response of each kind. */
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

/** What was asked: `{ kind: "put", request }`. */
export type Call = { [Kind in keyof Rpcs]: { readonly kind: Kind; readonly request: Rpcs[Kind][0] } }[keyof Rpcs];

/** What came of it: `{ kind: "put", response }`. */
export type Success = { [Kind in keyof Rpcs]: { readonly kind: Kind; readonly response: Rpcs[Kind][1] } }[keyof Rpcs];

/** What was answered. */
export type Answer =
  | Success
  /** An error that promises that nothing was done (KV8). `code` is the gRPC status, `message` etcd's sentence. */
  | { readonly kind: "refused"; readonly code: number; readonly message: string }
  /** It may have been done, may be done later, or never. */
  | { readonly kind: "unknown"; readonly message: string };

/** One request of one client to one member, sent once: a retry is another operation. */
export type Operation = {
  readonly client: number;
  /** The id of the member that was asked. */
  readonly member: bigint;
  readonly call: Call;
  /** Undefined for a client with root's certificate. */
  readonly login?: Login | undefined;
  readonly called: Moment;
  /** Undefined while it is pending. */
  returned: Moment | undefined;
  answer: Answer | undefined;
  /** Request ids under which the member proposed it (InternalRaftRequest.header.ID); empty for reads, and where it never came so far. */
  readonly proposals: readonly bigint[];
};

/** A call as the client's user saw it, once it has ended. */
export type UserCall = {
  /** Indexes into History.operations. */
  readonly attempts: readonly number[];
  /** Undefined if it succeeded. */
  readonly error: ClientErrorCode | undefined;
};

/** The keys that a view, or a list in pages, showed its user for one revision. */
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

/** One response of a watch, or its end, in the order in which the client got them. */
export type WatchDelivery =
  | { readonly kind: "created"; readonly at: Moment; readonly revision: number }
  /** One whole response: fragments are joined by the client. */
  | { readonly kind: "events"; readonly at: Moment; readonly revision: number; readonly events: readonly Event[] }
  | { readonly kind: "progress"; readonly at: Moment; readonly revision: number }
  /** The server ended it. `compactRevision` 0: for another reason, or because the client asked. */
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
  /** The watch that this one goes on with, as an index into History.watches. */
  readonly resumes: number | undefined;
  readonly deliveries: WatchDelivery[];
};

/** A lock as a client took it and let go of it (K1). The token is the create revision of its key. */
export type LockHold = {
  readonly client: number;
  readonly lock: string;
  readonly lease: bigint;
  readonly token: number;
  /** How many may hold it at once. Default: 1. */
  readonly limit?: number;
  /** When the call that took it returned. */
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

/** One committed entry that reached the state machine, in log order without gaps in what it changes. Ids of the members are no matter. */
export type LogEntry = {
  readonly index: number;
  readonly term: number;
  /** InternalRaftRequest.header.ID; 0n where there is none. */
  readonly requestId: bigint;
  /** Undefined for what does not touch the keyspace: empty entries, changes of membership, requests of older versions. */
  readonly body: InternalRaftRequestBody | undefined;
  /** The user and the auth revision in its header; absent if it names no user. */
  readonly requester?: { readonly user: string; readonly authRevision: number };
  /** When it was first known to be committed. */
  readonly committed: Moment;
  /** When it was first put into any log: nothing can have been read of it before. */
  readonly proposed: Moment;
};

/** A promise that was broken. `at` is when it shows; `about` names the operation for people. */
export type Violation = {
  /** The rule's short name, as in docs/reliability.md: "C1 stale read". */
  readonly rule: string;
  readonly sentence: string;
  readonly at: Moment | undefined;
  /** Indexes into History.operations that show it. */
  readonly operations: readonly number[];
};
