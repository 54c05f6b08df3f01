/** The parts of the ports that are the same for every served member, real or simulated. */
import type { HostBackend } from "@quorate/base";
import type { ServedMember } from "@quorate/host";
import type { ClusterPort } from "./ports.ts";
import type { ServingDeps } from "./serving/policy.ts";

export function clusterPortOf<B extends HostBackend, I>(
  member: ServedMember<B, I>,
  requestStatus: ClusterPort["requestStatus"],
): ClusterPort {
  return {
    peers: () => member.machine.parts.cluster.list().filter(({ id }) => id !== member.memberId),
    appliedIndex: () => member.raft.appliedIndex,
    catchUp: (done) => member.confirmRead((failure) => done(failure === undefined)),
    requestStatus,
  };
}

export function servingPortsOf<B extends HostBackend, I>(
  member: ServedMember<B, I> & { readonly isAway: boolean },
): Pick<ServingDeps, "member" | "leaderPosition" | "ownListing" | "isAway"> {
  return {
    member,
    leaderPosition: member.host.leaderPosition,
    ownListing: () => member.machine.parts.cluster.members.get(member.memberId),
    isAway: () => member.isAway,
  };
}
