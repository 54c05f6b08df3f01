/** Shared by the checkers of this folder: which peers are reachable, and how a violation ends the run. */
import type { PeerAddress, PeerReply, VersionResponse } from "@quorate/control";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import { type PeerRequest, receiveAs } from "../member/peer-request.ts";
import type { Running, SimMember } from "../member/sim-member.ts";
import { OLD_VERSION } from "../plan/plan.ts";
import { memberReached } from "../run/addresses.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";
import type { Timeline } from "../world/event-queue.ts";

/**
 * Returns the process of a peer that would respond to a starting member now. A start takes no simulated time, so its
 * requests are answered at once or not at all.
 */
export function responder(cluster: ClusterOps, from: SimMember, to: bigint): Running | undefined {
  const running = processReached(cluster, from, to);
  return running?.server.memberId === to ? running : undefined;
}

/** This is another member's process if the name of `to` is stale. */
export function processReached(cluster: ClusterOps, from: SimMember, to: bigint): Running | undefined {
  const { network } = cluster;
  const peer = memberReached(cluster, from.id, to);
  if (peer === undefined || peer === from || peer.isLost || peer.running?.clock.isPaused !== false) return undefined;
  return network.isOpen(from.id, peer.id) && network.isOpen(peer.id, from.id) ? peer.running : undefined;
}

/** Returns the response of a process, if it gives one at once. */
export function replyOf(running: Running | undefined, request: PeerRequest): PeerReply | undefined {
  if (running === undefined) return undefined;
  const { server } = running;
  const replies: (PeerReply | undefined)[] = [];
  const name = server.version === OLD_VERSION ? undefined : server.memberId;
  receiveAs(
    name,
    request,
    (respond) => server.servePeer(request, respond),
    (reply) => replies.push(reply),
  );
  return replies[0];
}

/** For callers that know their peers only by ID. `BigInt(url)` gives it back. */
export function addressOf(id: bigint): PeerAddress {
  return { id, peerUrls: [String(id)] };
}

export function versionResponseOf({ host, server }: Running): VersionResponse {
  const { version = "not_decided", downgradeTo } = host.machine.parts.cluster;
  return { server: server.version, cluster: version, isDowngrading: downgradeTo !== undefined };
}

/** Ends the run. It throws from an event of its own, so that the error is not taken for the failure of a member. */
export function violate({ queue }: { readonly queue: Timeline }, rule: string, sentence: string): void {
  queue.after(0, () => {
    throw new RuleBroken(rule, sentence);
  });
}
