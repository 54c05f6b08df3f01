/** HTTP requests to the peer port of another simulated member. */
import type { PeerResponse } from "@quorate/api";
import { EMPTY_BYTES, idToHex } from "@quorate/base";
import {
  DIGESTS_PATH,
  MISDIRECTED,
  type PeerAddress,
  type PeerGet,
  type PeerLimits,
  type PeerReply,
  PROGRESS_REPORT_PATH,
  receptionOf,
  SPACE_PATH,
} from "@quorate/control";

export type PeerRequest = {
  readonly method?: "GET" | "POST";
  readonly path: string;
  readonly contentType: string;
  readonly body: Uint8Array;
  /** Without headers, the request is addressed to the member that it is sent to, and no other may respond. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The caller's limits for a nearby peer. They apply on slow links. */
  readonly limits?: PeerLimits | undefined;
};

export type PeerClient = {
  /** The response is undefined if the peer is unreachable. */
  readonly requestPeer: (to: bigint, request: PeerRequest, done: (reply: PeerReply | undefined) => void) => void;
  /** A member of the old version models an etcd: it runs no corruption checks, and lacks Quorate's endpoints. */
  readonly isEtcd: (id: bigint) => boolean;
};

export function getRequest(path: string, limits?: PeerLimits): PeerRequest {
  return { method: "GET", path, contentType: "", body: EMPTY_BYTES, limits };
}

/**
 * Adapts a peer client to control's port.
 * @param members map peer URLs to ids.
 */
export function peerGetOf(
  clusterId: bigint,
  members: () => readonly PeerAddress[],
  { requestPeer, isEtcd }: PeerClient,
): PeerGet {
  const ofCluster = { "x-etcd-cluster-id": idToHex(clusterId) };
  return ({ method, url, path, headers = {}, body = EMPTY_BYTES, connectMs, timeoutMs }, done) => {
    const peer = members().find(({ peerUrls }) => peerUrls.includes(url));
    if (peer === undefined) return done(undefined);
    const limits = { connectMs, timeoutMs };
    requestPeer(peer.id, { method: method ?? "GET", path, contentType: "", body, headers, limits }, (response) => {
      const isMissing =
        ([DIGESTS_PATH, SPACE_PATH].includes(path) || path.startsWith(PROGRESS_REPORT_PATH)) && isEtcd(peer.id);
      done(
        response && {
          headers: { ...ofCluster, ...response.headers },
          body: response.body,
          status: isMissing ? 404 : response.status,
        },
      );
    });
  };
}

/** Passes a request through the reception of a peer port. `id` is undefined for etcd, which has none. */
export function receiveAs(
  id: bigint | undefined,
  request: { readonly path: string; readonly headers?: PeerRequest["headers"] },
  serve: (respond: (response: PeerResponse | undefined) => void) => void,
  done: (reply: PeerReply | undefined) => void,
): void {
  const { headers = {}, isServed = true } =
    id === undefined ? {} : receptionOf(id, request.path, request.headers ?? {});
  if (isServed) serve((response) => done(response && { ...response, headers }));
  else done({ status: MISDIRECTED, body: EMPTY_BYTES, headers });
}
