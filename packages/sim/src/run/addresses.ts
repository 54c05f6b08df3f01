/** Applies the stale names of a cluster to its members' requests and to its raft messages. */
import type { SimMember } from "../member/sim-member.ts";
import { OLD_VERSION } from "../plan/plan.ts";
import type { Move } from "../world/stale-names.ts";
import type { ClusterOps } from "./cluster-ops.ts";

type Named = Pick<ClusterOps, "roster" | "names">;

/**
 * Gives a slot a new address. One member that can dial the other is enough for raft, which then uses a stream in one
 * direction and the pipeline in the other. So two members are cut off only while both have an old address.
 */
export function changeAddress(cluster: ClusterOps, move: Move): void {
  const { names, current, roster, network, queue } = cluster;
  const callers = current.map(({ slot }) => slot);
  names.move(move, callers, cluster.randomOf("names"));
  const moved = roster.inSlot(move.slot);
  if (moved === undefined) return;
  for (const { slot, id } of current) {
    const ms = Math.min(names.staleMs(slot, moved.slot), names.staleMs(moved.slot, slot));
    if (id !== moved.id && ms > 0) queue.after(ms, network.partition(new Set([id]), [moved.id], false));
  }
}

/** Returns the member at which a request for `to` arrives, if any. */
export function memberReached({ roster, names }: Named, from: bigint, to: bigint): SimMember | undefined {
  const [caller, addressee] = [roster.byId(from), roster.byId(to)];
  if (caller === undefined || addressee === undefined) return addressee;
  const slot = names.resolve(caller.slot, addressee.slot);
  if (slot === addressee.slot) return addressee;
  const holder = slot === undefined ? undefined : roster.inSlot(slot);
  // etcd does not name itself, so nothing is promised if it gets another member's address.
  return holder?.version === OLD_VERSION ? undefined : holder;
}

/** Whether a request arrives at the member that it is meant for. */
export function canRequest(cluster: Named & Pick<ClusterOps, "network">, from: bigint, to: bigint): boolean {
  return cluster.network.isOpen(from, to) && memberReached(cluster, from, to) === cluster.roster.byId(to);
}
