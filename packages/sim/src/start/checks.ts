/** Shared by the checkers of this folder: which peers are reachable, and how a violation ends the run. */
import { RuleBroken } from "../check/raft-rule-broken.ts";
import type { Running, SimMember } from "../member/sim-member.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";

/**
 * Returns the process of a peer that would respond to a starting member now. A start takes no simulated time, so its
 * requests are answered at once or not at all.
 */
export function responder({ roster, network }: ClusterOps, from: SimMember, to: bigint): Running | undefined {
  const peer = roster.byId(to);
  if (peer === undefined || peer === from || peer.isLost || peer.running?.clock.isPaused !== false) return undefined;
  return network.isOpen(from.id, to) && network.isOpen(to, from.id) ? peer.running : undefined;
}

export function versionResponseOf({ host, server }: Running): { readonly server: string; readonly cluster: string } {
  return { server: server.version, cluster: host.machine.parts.cluster.version ?? "not_decided" };
}

/** Ends the run. It throws from an event of its own, so that the error is not taken for the failure of a member. */
export function violate({ queue }: Pick<ClusterOps, "queue">, rule: string, sentence: string): void {
  queue.after(0, () => {
    throw new RuleBroken(rule, sentence);
  });
}
