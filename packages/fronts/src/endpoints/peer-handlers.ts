/**
 * The peer endpoints outside rafthttp: what members request from each other besides raft messages. The caller may be an
 * etcd member, so statuses and bodies must match etcd's exactly.
 */
import { batchTtlOf, LEASE_BATCH_PATH, type LeaseKeeper, type LeaseResult, MAX_LEASE_BATCH } from "@quorate/api";
import { idFromHex, idToHex, UINT64_MAX } from "@quorate/base";
import {
  DIGESTS_PATH,
  HISTORY_PATH,
  PROGRESS_REPORT_PATH,
  REPAIR_PATH,
  SPACE_PATH,
  STATUS_PATH,
} from "@quorate/control";
import {
  getOnly,
  type Handler,
  type HandlerRequest,
  type HandlerResponse,
  type Header,
  json,
  mayWrite,
  methodNotAllowed,
  textLine,
} from "@quorate/http";
import { formatMember } from "@quorate/machine";
import {
  decodeLeaseBatchRequest,
  decodeLeaseInternalRequest,
  decodeLeaseKeepAliveRequest,
  encodeLeaseBatchResponse,
  encodeLeaseInternalResponse,
  encodeLeaseKeepAliveResponse,
  type LeaseTimeToLiveResponse,
  newResponseHeader,
} from "@quorate/proto";
import { formatProgressReport } from "@quorate/raftkit";
import { route, versionHandler } from "./client-handlers.ts";
import {
  type EndpointSource,
  failureText,
  type HashedRevision,
  type LeaseFailure,
  type TimeToLiveResult,
} from "./handled-server.ts";

export const INSPECT_PATH = "/quorate/inspect";
const PROMOTE_PREFIX = "/members/promote/";
const UNREADABLE = "error unmarshalling request";
/** A revision in JSON is an int64. */
const MAX_INT64 = 2 ** 63;

/** What these handlers need from the server. */
export type PeerEndpointSource = Pick<
  EndpointSource,
  | "clusterId"
  | "serverVersion"
  | "clusterVersion"
  | "storageVersion"
  | "members"
  | "memberStatus"
  | "spaceReport"
  | "digestReport"
  | "serveRepair"
  | "serveHistory"
  | "shortDisk"
  | "promote"
  | "hashKv"
  | "renewLease"
  | "renewLeases"
  | "leaseTimeToLive"
  | "progressReportOn"
  | "inspect"
  | "downgradeEnabled"
>;

export function peerHandlers(server: PeerEndpointSource): Handler {
  const handlers = route(
    new Map<string, Handler>([
      ["/version", versionHandler(server)],
      ["/members", membersHandler(server)],
      ["/members/hashkv", hashKvHandler(server)],
      ["/leases", leasesHandler(server)],
      ["/leases/internal", leasesInternalHandler(server)],
      [LEASE_BATCH_PATH, leaseBatchHandler(server)],
      [SPACE_PATH, getOnly((_request, respond) => respond(json(200, JSON.stringify(server.spaceReport?.() ?? {}))))],
      [DIGESTS_PATH, getOnly((_request, respond) => respond(json(200, JSON.stringify(server.digestReport?.() ?? {}))))],
      ["/downgrade/enabled", downgradeHandler(server)],
      [STATUS_PATH, getOnly((_request, respond) => respond(json(200, JSON.stringify(server.memberStatus?.() ?? {}))))],
    ]),
  );
  const promote = promoteHandler(server);
  const progressReport = progressReportHandler(server);
  return (request, respond) => {
    // Reject writes from browsers, since any web page can send a POST here. Browsers set Origin, and members never do.
    if (request.header("origin") !== undefined && mayWrite(request)) {
      return respond(textLine(403, "the peer port accepts no requests from web pages"));
    }
    const { path } = request;
    if (server.inspect !== undefined && path.startsWith(INSPECT_PATH)) return server.inspect(request, respond);
    if (server.serveHistory !== undefined && path === HISTORY_PATH)
      return server.serveHistory(request, ({ status, body }) => respond(json(status, body)));
    const repair = path.startsWith(REPAIR_PATH) ? server.serveRepair?.(request) : undefined;
    if (repair !== undefined) return respond(json(repair.status, repair.body));
    const handler = path.startsWith(PROMOTE_PREFIX)
      ? promote
      : path.startsWith(PROGRESS_REPORT_PATH)
        ? progressReport
        : handlers;
    handler(request, respond);
  };
}

function clusterHeader({ clusterId }: PeerEndpointSource): Header {
  return ["X-Etcd-Cluster-Id", idToHex(clusterId)];
}

function isOfOtherCluster({ clusterId }: PeerEndpointSource, request: HandlerRequest): boolean {
  const cluster = request.header("x-etcd-cluster-id");
  return cluster !== undefined && cluster !== idToHex(clusterId);
}

/** Formats the members as a JSON array. JSON.stringify is not used, because it cannot write the 64-bit IDs. */
function formatMembers(server: PeerEndpointSource): string {
  return `[${server
    .members()
    .map((member) => formatMember(member))
    .join(",")}]\n`;
}

function membersHandler(server: PeerEndpointSource): Handler {
  return getOnly((_request, respond) => respond(json(200, formatMembers(server), [clusterHeader(server)])));
}

function promoteHandler(server: PeerEndpointSource): Handler {
  return (request, respond) => {
    if (request.method !== "POST") return respond(methodNotAllowed("POST"));
    const headers = [clusterHeader(server)];
    const text = request.path.slice(PROMOTE_PREFIX.length);
    const id = parseDecimalId(text);
    if (id === undefined) return respond(textLine(404, `member ${text} not found in cluster`, headers));
    server.promote(id, request.header("authorization"), (result) => {
      if (result.kind === "promoted") return respond(json(200, formatMembers(server), headers));
      switch (result.code) {
        case "MemberNotFound":
          return respond(textLine(404, "membership: ID not found", headers));
        case "MemberNotLearner":
          return respond(textLine(412, "membership: can only promote a learner member", headers));
        case "LearnerNotReady":
          return respond(textLine(412, failureText(result.code), headers));
        default:
          return respond(json(500, '{"message":"Internal Server Error"}', headers));
      }
    });
  };
}

/**
 * Tells a starting peer what that peer had acknowledged to this member. The peer compares the report with its own log
 * to detect lost data. etcd has no such endpoint.
 */
function progressReportHandler(server: PeerEndpointSource): Handler {
  return getOnly((request, respond) => {
    const headers = [clusterHeader(server)];
    const id = idFromHex(request.path.slice(PROGRESS_REPORT_PATH.length));
    if (id === undefined) return respond(textLine(400, "the path ends with a member's id in hex", headers));
    respond(json(200, formatProgressReport(server.progressReportOn(id)), headers));
  });
}

function parseDecimalId(text: string): bigint | undefined {
  if (!/^\d{1,32}$/.test(text)) return undefined;
  const id = BigInt(text);
  return id > UINT64_MAX ? undefined : id;
}

function hashKvHandler(server: PeerEndpointSource): Handler {
  return getOnly((request, respond) => {
    if (isOfOtherCluster(server, request)) return respond(textLine(412, "cluster ID mismatch"));
    const revision = parseHashRequest(request.body);
    if (revision === undefined) return respond(textLine(400, UNREADABLE));
    server.hashKv(revision, (result) => {
      if (result.kind === "hashed") {
        return respond(json(200, formatHash(result.hashed), [clusterHeader(server)]));
      }
      // etcd members recognize ErrCompacted and ErrFutureRev by the mvcc message, without the server's prefix.
      respond(textLine(400, failureText(result.code).replace(/^etcdserver: (?=mvcc: )/, "")));
    });
  });
}

/**
 * Returns the revision in a hash request, 0 if there is none, or undefined if the body is invalid. As in Go, JSON field
 * names are case-insensitive.
 */
export function parseHashRequest(body: Uint8Array): number | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(new TextDecoder().decode(body));
  } catch {
    return undefined;
  }
  if (parsed === null) return 0;
  if (typeof parsed !== "object" || Array.isArray(parsed)) return undefined;
  let revision = 0;
  for (const [name, value] of Object.entries(parsed)) {
    if (name.toLowerCase() !== "revision" || value === null) continue;
    if (!Number.isInteger(value) || value >= MAX_INT64 || value < -MAX_INT64) return undefined;
    revision = Math.min(value, Number.MAX_SAFE_INTEGER);
  }
  return revision;
}

/** Formats the response as etcd does: fields with the value 0 are left out, and numbers are not quoted. */
function formatHash({ revision, hash, compactRevision, hashRevision }: HashedRevision): string {
  const fields = [`"header":{${revision === 0 ? "" : `"revision":${revision}`}}`];
  if (hash !== 0) fields.push(`"hash":${hash}`);
  if (compactRevision !== 0) fields.push(`"compact_revision":${compactRevision}`);
  if (hashRevision !== undefined && hashRevision !== 0) fields.push(`"hash_revision":${hashRevision}`);
  return `{${fields.join(",")}}`;
}

/** Serves a keep-alive that a follower forwards. */
function leasesHandler(server: PeerEndpointSource): Handler {
  return (request, respond) => {
    if (request.method !== "POST") return respond(methodNotAllowed("POST"));
    const message = decoded(decodeLeaseKeepAliveRequest, request.body);
    if (message === undefined) return respond(textLine(400, UNREADABLE));
    const { ID } = message;
    server.renewLease(ID, (result) => {
      if (result.kind !== "renewed") return respond(leaseFailure(result, 400));
      respond(protobuf(encodeLeaseKeepAliveResponse({ header: undefined, ID, TTL: result.ttlSeconds })));
    });
  };
}

/**
 * Serves a batch of keep-alives. It must never respond with 404, because a follower would conclude that batches are
 * unsupported, and send its keep-alives one by one.
 */
function leaseBatchHandler(server: PeerEndpointSource): Handler {
  return (request, respond) => {
    if (request.method !== "POST") return respond(methodNotAllowed("POST"));
    if (isOfOtherCluster(server, request)) return respond(textLine(412, "cluster ID mismatch"));
    const batch = decoded(decodeLeaseBatchRequest, request.body);
    if (batch === undefined || batch.ids.length > MAX_LEASE_BATCH) return respond(textLine(400, UNREADABLE));
    server.renewLeases(batch, (ttls) => respond(protobuf(encodeLeaseBatchResponse({ ttls }))));
  };
}

/** Serves a TimeToLive request that a follower forwards. */
function leasesInternalHandler(server: PeerEndpointSource): Handler {
  return (request, respond) => {
    if (request.method !== "POST") return respond(methodNotAllowed("POST"));
    const message = decoded(decodeLeaseInternalRequest, request.body)?.leaseTimeToLiveRequest;
    // Divergence: etcd panics where the inner request is missing. See docs/reference/divergence.md.
    if (message === undefined) return respond(textLine(400, UNREADABLE));
    const { ID, keys: wantsKeys } = message;
    server.leaseTimeToLive(ID, wantsKeys, (result) => {
      if (result.kind !== "alive") return respond(leaseFailure(result, 500));
      const { ttlSeconds: TTL, grantedSeconds: grantedTTL, keys } = result;
      // The header is present but empty.
      const response = { header: newResponseHeader(), ID, TTL, grantedTTL, keys: [...keys] };
      respond(protobuf(encodeLeaseInternalResponse({ leaseTimeToLiveResponse: response })));
    });
  };
}

function leaseFailure({ kind }: LeaseFailure, demotedStatus: number): HandlerResponse {
  switch (kind) {
    case "missing":
      return textLine(404, "lease not found");
    case "late":
      return textLine(408, "waiting for node to catch up its applied index has timed out");
    case "demoted":
      return textLine(demotedStatus, "not a primary lessor");
  }
}

function downgradeHandler(server: PeerEndpointSource): Handler {
  return getOnly((_request, respond) => {
    const headers = [clusterHeader(server)];
    server.downgradeEnabled((result) => {
      if (result.kind === "read") {
        const type: Header = ["Content-Type", "text/plain"];
        return respond({ status: 200, headers: [type, ...headers], body: String(result.isEnabled) });
      }
      respond(textLine(500, `failed linearized read: ${failureText(result.code)}`, headers));
    });
  });
}

export function protobuf(body: Uint8Array): HandlerResponse {
  return { status: 200, headers: [["Content-Type", "application/protobuf"]], body };
}

function decoded<T>(decode: (bytes: Uint8Array) => T, body: Uint8Array): T | undefined {
  try {
    return decode(body);
  } catch {
    return undefined;
  }
}

/** Implements the peer port's lease endpoints with the member's `LeaseKeeper`. */
export function leaseHandlersOf(
  keeper: LeaseKeeper,
): Pick<EndpointSource, "renewLease" | "renewLeases" | "leaseTimeToLive"> {
  return {
    renewLease: (id, done) =>
      keeper.renew(id, (result) =>
        done(result.kind === "ok" ? { kind: "renewed", ttlSeconds: result.value } : failureOf(result)),
      ),
    renewLeases: (batch, done) => keeper.renewBatch(batch, (results) => done(results.map(batchTtlOf))),
    leaseTimeToLive: (id, wantsKeys, done) => keeper.timeToLive(id, wantsKeys, (result) => done(timeToLive(result))),
  };
}

function failureOf({ code }: Extract<LeaseResult<never>, { readonly kind: "failed" }>): LeaseFailure {
  if (code === "LeaseNotFound") return { kind: "missing" };
  return { kind: code === "TimeoutWaitAppliedIndex" ? "late" : "demoted" };
}

function timeToLive(result: LeaseResult<LeaseTimeToLiveResponse>): TimeToLiveResult {
  if (result.kind !== "ok") return failureOf(result);
  const { TTL, grantedTTL, keys } = result.value;
  return { kind: "alive", ttlSeconds: TTL, grantedSeconds: grantedTTL, keys };
}
