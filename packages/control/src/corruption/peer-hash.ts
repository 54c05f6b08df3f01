/** Requests the hash of a peer's data at a revision from /members/hashkv, which etcd serves too. */
import { decodeUtf8, idToHex } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { type PeerAddress, requestPeer } from "../peers/peer-request.ts";
import type { PeerGet } from "../ports.ts";

/** The timeout for a hash request, for which the peer reads all its data. It equals etcd's request timeout. */
export const HASH_TIMEOUT_MS = 7_000;
/** An upper bound on the time that a member needs to hash the largest supported database. */
export const LONGEST_HASH_MS = 120_000;

export type HashRequest = {
  readonly get: PeerGet;
  readonly clusterId: bigint;
  readonly revision: number;
  readonly timeoutMs: number;
};

export type PeerHash =
  | { readonly kind: "hashed"; readonly hash: number; readonly compactRevision: number; readonly revision: number }
  /** The peer has not reached the revision. */
  | { readonly kind: "behind" }
  | { readonly kind: "compacted" }
  | { readonly kind: "unknown"; readonly why: string };

/** Tries the peer's URLs in order, until one gives a definite response. */
export function requestPeerHash(request: HashRequest, peer: PeerAddress, done: (hash: PeerHash) => void): void {
  const { get, revision, timeoutMs } = request;
  const clusterId = idToHex(request.clusterId);
  const body = encodeUtf8(JSON.stringify({ revision }));
  const headers = {
    "Content-Type": "application/json",
    // etcd expects a body in this GET, so its length must be explicit.
    "Content-Length": String(body.length),
    "X-Etcd-Cluster-ID": clusterId,
  };
  const next = ([url, ...rest]: readonly string[], last: PeerHash): void => {
    if (url === undefined || last.kind !== "unknown") return done(last);
    requestPeer(
      get,
      { id: peer.id, peerUrls: [url] },
      { path: "/members/hashkv", headers, body, timeoutMs },
      (response) => {
        const isForeign = response?.status === 200 && response.headers["x-etcd-cluster-id"] !== clusterId;
        if (response === undefined || isForeign) next(rest, last);
        else next(rest, parsePeerHash(response.status, decodeUtf8(response.body) ?? ""));
      },
    );
  };
  next(peer.peerUrls, { kind: "unknown", why: "no answer" });
}

/** The rows that a hash covers. */
export type HashScope = { readonly revision: number; readonly compactRevision: number };

/**
 * Returns the revision to put in a hash request, where 0 means the latest. The compacted revision is avoided, because
 * the member would return the stored hash of that compaction, which covers other rows.
 */
export function revisionToAsk({ revision, compactRevision }: HashScope): number {
  return revision > compactRevision ? revision : 0;
}

/** Requests a peer's hash of the same rows. Calls back with undefined if it has none. */
export function requestMatchingHash(
  request: Omit<HashRequest, "revision">,
  scope: HashScope,
  peer: PeerAddress,
  done: (hash: number | undefined) => void,
): void {
  const revision = revisionToAsk(scope);
  requestPeerHash({ ...request, revision }, peer, (theirs) => done(matchingHash(scope, revision, theirs)));
}

/**
 * Returns a peer's hash if it covers the rows of `scope`.
 * @param revision The revision that was requested from the peer.
 */
export function matchingHash(scope: HashScope, revision: number, theirs: PeerHash): number | undefined {
  // A different compaction leaves different rows, so that peer cannot be compared until it has caught up.
  const isMatch = theirs.kind === "hashed" && theirs.compactRevision === scope.compactRevision;
  return isMatch && (revision > 0 || theirs.revision === scope.revision) ? theirs.hash : undefined;
}

export function parsePeerHash(status: number, body: string): PeerHash {
  if (status === 400) {
    if (body.includes("mvcc: required revision is a future revision")) return { kind: "behind" };
    if (body.includes("mvcc: required revision has been compacted")) return { kind: "compacted" };
  }
  const unknown = { kind: "unknown", why: `status ${status}: ${body.trim()}` } as const;
  if (status !== 200) return unknown;
  let parsed: unknown;
  try {
    parsed = JSON.parse(body);
  } catch {
    return unknown;
  }
  if (typeof parsed !== "object" || parsed === null) return unknown;
  const { header, hash, compact_revision: compactRevision } = parsed as Readonly<Record<string, unknown>>;
  const revision = typeof header === "object" && header !== null && "revision" in header ? header.revision : undefined;
  return { kind: "hashed", hash: number(hash), compactRevision: number(compactRevision), revision: number(revision) };
}

/** Returns 0 for a missing field, because etcd's JSON omits fields that are 0. */
function number(value: unknown): number {
  return typeof value === "number" ? value : 0;
}
