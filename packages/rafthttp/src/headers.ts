/** Defines the headers that identify a peer, and checks them on each request in the same order as etcd. */
import { idFromHex, idToHex } from "@quorate/base";

/** Header names as etcd writes them; compared without regard to case. */
export const Header = {
  ServerFrom: "X-Server-From",
  ServerVersion: "X-Server-Version",
  MinClusterVersion: "X-Min-Cluster-Version",
  ClusterId: "X-Etcd-Cluster-ID",
  PeerUrls: "X-PeerURLs",
  RaftTo: "X-Raft-To",
} as const;

/**
 * A header that only Quorate sends and reads. It asks for a stream without chunked encoding. The body of such a stream
 * ends when the connection closes. Both ends can then use the socket directly, bypassing Node's HTTP layer.
 */
export const BARE_STREAM = "X-Quorate-Bare-Stream";

/** Another header of Quorate's own. Its random value is the same in all dials of one stream by one process. */
export const READER_ID = "X-Quorate-Reader-ID";

/** The oldest cluster version that this code supports; the same as etcd's. */
export const MIN_CLUSTER_VERSION = "3.0.0";
/** The version assumed for a peer that sends none. */
const UNKNOWN_VERSION = "2.0.0";

/** This member's identity, as its peers see it. */
export type Identity = {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** Strictly MAJOR.MINOR.PATCH: anything else crashes a Go peer. */
  readonly version: string;
  readonly urls: readonly string[];
};

/** Headers of an incoming request, names in lower case. */
export type RequestHeaders = Readonly<Record<string, string | string[] | undefined>>;

/** The HTTP status and body with which a peer's request is refused. */
export type Refusal = { readonly status: number; readonly body: string };

/**
 * Returns the headers for a request to a peer.
 * @param to The recipient's id. Only requests for a stream set it.
 */
export function requestHeaders(identity: Identity, to?: bigint): Record<string, string> {
  const headers: Record<string, string> = {
    [Header.ServerFrom]: idToHex(identity.id),
    [Header.ServerVersion]: identity.version,
    [Header.MinClusterVersion]: MIN_CLUSTER_VERSION,
    [Header.ClusterId]: idToHex(identity.clusterId),
    [Header.PeerUrls]: identity.urls.join(","),
  };
  if (to !== undefined) headers[Header.RaftTo] = idToHex(to);
  return headers;
}

/** Checks a request's versions and then its cluster ID. Returns the first refusal, or undefined if both are valid. */
export function checkRequest(identity: Identity, headers: RequestHeaders): Refusal | undefined {
  const version = one(headers, Header.ServerVersion) ?? UNKNOWN_VERSION;
  const minCluster = one(headers, Header.MinClusterVersion) ?? UNKNOWN_VERSION;
  if (!isCompatible(identity.version, version, minCluster)) return { status: 412, body: "incompatible version\n" };
  if (one(headers, Header.ClusterId) !== idToHex(identity.clusterId)) {
    return { status: 412, body: "cluster ID mismatch\n" };
  }
  return undefined;
}

/**
 * Returns true if this member, whose version is `local`, can talk to a peer with the given server version and minimum
 * cluster version.
 */
export function isCompatible(local: string, version: string, minCluster: string): boolean {
  const peer = majorMinor(version);
  const peerMin = majorMinor(minCluster);
  const own = majorMinor(local);
  const ownMin = majorMinor(MIN_CLUSTER_VERSION);
  if (peer === undefined || peerMin === undefined || own === undefined || ownMin === undefined) return false;
  return peer >= ownMin && peerMin <= own;
}

/** Returns the sender's id and URLs, if the headers have both. They let us respond to a member we do not know yet. */
export function remoteOf(
  headers: RequestHeaders,
): { readonly id: bigint; readonly urls: readonly string[] } | undefined {
  const id = idFromHex(one(headers, Header.ServerFrom) ?? "");
  const urls = (one(headers, Header.PeerUrls) ?? "").split(",").filter((url) => /^https?:\/\/[^/?#@\s]+$/.test(url));
  return id === undefined || id === 0n || urls.length === 0 ? undefined : { id, urls };
}

/** Returns the value of a header, or its first value if it has several. */
export function one(headers: RequestHeaders, name: string): string | undefined {
  const value = headers[name.toLowerCase()];
  return Array.isArray(value) ? value[0] : value;
}

/** major * 1000 + minor, for comparisons; undefined for an invalid version. */
function majorMinor(version: string): number | undefined {
  const match = /^(\d{1,3})\.(\d{1,3})\.\d{1,6}/.exec(version);
  return match === null ? undefined : Number(match[1]) * 1000 + Number(match[2]);
}
