/** The part of the cluster port that is the same for every served member, real or simulated. */
import type { HostBackend } from "@quorate/base";
import type { ServedMember } from "@quorate/host";
import type { ClusterPort } from "./ports.ts";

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
