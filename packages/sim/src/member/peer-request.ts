/** HTTP requests to the peer port of another simulated member. */
import type { PeerResponse } from "@quorate/api";
import { EMPTY_BYTES, idToHex } from "@quorate/base";
import { DIGESTS_PATH, type PeerGet, type PeerLimits, PROGRESS_REPORT_PATH } from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";

export type PeerRequest = {
  readonly method?: "GET" | "POST";
  readonly path: string;
  readonly contentType: string;
  readonly body: Uint8Array;
  /** The caller's limits for a nearby peer. They apply on slow links. */
  readonly limits?: PeerLimits | undefined;
};

export type PeerClient = {
  /** The response is undefined if the peer is unreachable. */
  readonly requestPeer: (to: bigint, request: PeerRequest, done: (response: PeerResponse | undefined) => void) => void;
  /** A member of the old version models an etcd: it runs no corruption checks, and lacks Quorate's endpoints. */
  readonly isEtcd: (id: bigint) => boolean;
};

export function getRequest(path: string, limits?: PeerLimits): PeerRequest {
  return { method: "GET", path, contentType: "", body: EMPTY_BYTES, limits };
}

/** Adapts a peer client to control's port. @param members map peer URLs to ids. */
export function peerGetOf(
  clusterId: bigint,
  members: () => readonly ClusterMember[],
  { requestPeer, isEtcd }: PeerClient,
): PeerGet {
  const headers = { "x-etcd-cluster-id": idToHex(clusterId) };
  return ({ method, url, path, body = EMPTY_BYTES, connectMs, timeoutMs }, done) => {
    const peer = members().find(({ peerUrls }) => peerUrls.includes(url));
    if (peer === undefined) return done(undefined);
    const limits = { connectMs, timeoutMs };
    requestPeer(peer.id, { method: method ?? "GET", path, contentType: "", body, limits }, (response) => {
      const isMissing = (path === DIGESTS_PATH || path.startsWith(PROGRESS_REPORT_PATH)) && isEtcd(peer.id);
      done(response && { headers, body: response.body, status: isMissing ? 404 : response.status });
    });
  };
}
