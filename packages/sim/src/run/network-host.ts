/** Connects the simulated network to the members of a cluster. */
import { assert } from "@quorate/base";
import { MessageType } from "@quorate/proto";
import type { ReplicaCheck } from "../check/cluster/replica-check.ts";
import type { SimHost } from "../member/process.ts";
import type { SimBackend } from "../member/sim-backend.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { LostDisks } from "../start/lost-disks.ts";
import type { NetworkHost } from "../world/network.ts";
import type { ClusterOps } from "./cluster-ops.ts";

type Cluster = ClusterOps & { readonly lostDisks: LostDisks; readonly replicaCheck: ReplicaCheck };

/** @param onRemoved called when a peer notifies a running member that it was removed. */
export function networkHostOf(cluster: Cluster, onRemoved: (member: SimMember) => void): NetworkHost<SimBackend> {
  const { roster } = cluster;
  const host = (id: bigint): SimHost | undefined => roster.byId(id)?.running?.host;
  return {
    isUp: (id) => roster.byId(id)?.isUp === true,
    laneOf: (id) => roster.byId(id)?.lane ?? id.toString(16),
    receive: (to, message) => {
      assert(message.type !== MessageType.MsgSnap, "a snapshot comes with its image");
      cluster.lostDisks.receive(to, message);
    },
    receiveSnapshot: (to, message, image) => {
      const member = roster.byId(to);
      if (member?.isUp !== true) return;
      member.keepImage(message.snapshot?.metadata.index ?? 0, image);
      cluster.lostDisks.receive(to, message);
    },
    unreachable: (at, id) => void host(at)?.push({ kind: "unreachable", id }),
    snapshotSent: (at, id, outcome) => {
      cluster.replicaCheck.snapshotSent(at, id);
      host(at)?.push({ kind: "snapshotSent", id, outcome });
    },
    refuses: (to, from) => host(to)?.member.reportsRemovalOf(from) === true,
    removed: (id) => {
      const member = roster.byId(id);
      if (member?.isUp === true) onRemoved(member);
    },
  };
}
