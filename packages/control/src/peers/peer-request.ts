/**
 * Requests to one particular peer.
 *
 * Many decisions count the peers' responses, so each response must come from the intended member. The URL does not
 * ensure that: a DNS cache may hold an old address that now belongs to another member. A certificate does not ensure it
 * either, because members often share a certificate.
 *
 * So each request carries the ID of its addressee, and each response carries the ID of its responder. A response from
 * the wrong member is treated as no response. etcd sends no ID, so its responses are assumed to come from
 * the addressee.
 */
import { idFromHex, idToHex } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import type { PeerGet, PeerReply } from "../ports.ts";
import { type PeerLimits, QUICK_REQUEST } from "./peer-distances.ts";

/** Both headers hold a member ID in hex. A member that has no data yet uses the ID that its flags give it. */
export const ADDRESSEE_HEADER = "x-quorate-addressee";
export const RESPONDER_HEADER = "x-quorate-responder";

export type PeerAddress = Pick<ClusterMember, "id" | "peerUrls">;

/**
 * The target of a request. Without `id`, any member's response is accepted. A caller omits `id` if it knows a peer only
 * from the flags. The flags do not determine the ID of a member that joined after the bootstrap.
 */
export type Addressee = { readonly id?: bigint; readonly peerUrls: readonly string[] };

/** A request to a specific peer. Its time limits default to `QUICK_REQUEST`. */
export type AddressedRequest = Omit<Parameters<PeerGet>[0], "url" | keyof PeerLimits> &
  Partial<PeerLimits> & {
    /**
     * If true, and only a different member responds at the peer's URLs, that response is returned. The caller must not
     * treat it as the intended peer's response.
     */
    readonly acceptsOthers?: boolean;
  };

/** Tries the peer's URLs in order until it responds. Calls back exactly once, with undefined if it does not. */
export function requestPeer(
  get: PeerGet,
  { id, peerUrls }: Addressee,
  { acceptsOthers, ...request }: AddressedRequest,
  done: (reply: PeerReply | undefined) => void,
): void {
  const headers = { ...request.headers, ...(id !== undefined && { [ADDRESSEE_HEADER]: idToHex(id) }) };
  const next = ([url, ...rest]: readonly string[], ofOther?: PeerReply, ofProxy?: PeerReply): void => {
    if (url === undefined) return done((acceptsOthers ? ofOther : undefined) ?? ofProxy);
    get({ ...QUICK_REQUEST, ...request, url, headers }, (reply) => {
      if (reply !== undefined && mayBeProxyError(reply)) next(rest, ofOther, reply);
      else if (reply !== undefined && (id === undefined || isFrom(id, reply))) done(reply);
      else next(rest, ofOther ?? reply, ofProxy);
    });
  };
  next(peerUrls);
}

/**
 * Returns true if the response may come from a reverse proxy that cannot reach its member. Such a response is used only
 * if no other URL gives a better one.
 */
function mayBeProxyError(reply: PeerReply): boolean {
  return [502, 503, 504].includes(reply.status) && responderOf(reply) === undefined;
}

/** Returns the ID of the member that sent the response, or undefined if the header is missing. */
export function responderOf({ headers }: PeerReply): bigint | undefined {
  return idFromHex(String(headers[RESPONDER_HEADER]));
}

export function isFrom(id: bigint, reply: PeerReply): boolean {
  return (responderOf(reply) ?? id) === id;
}
