/**
 * The fault `restart`: a member stops as a server does on SIGTERM, and starts again. Rule C22 checks every hand-over:
 * a leader tries connected voters only, those with disk space and the longest log first, until it has tried them all.
 */
import type { HandOverObserver } from "@quorate/control";
import type { ProcessServer } from "../member/process-server.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { Fault } from "../plan/plan.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";
import { violate } from "./checks.ts";

const RULE = "C22 successor";

export function restartGracefully(
  cluster: ClusterOps,
  member: SimMember,
  fault: Pick<Fault & { kind: "restart" }, "claim" | "downMs">,
): void {
  const running = member.running!;
  if (running.server.isLeaving) return;
  running.server.isLeaving = true;
  running.server.leave(true, () => {
    cluster.queue.after(0, () => {
      // Another fault may have ended the process meanwhile.
      if (member.running !== running) return;
      cluster.stop(member);
      if (cluster.isHealing) return cluster.start(member);
      if (fault.claim !== "same") member.advertiseVersion = fault.claim === "unset" ? undefined : fault.claim;
      cluster.startLater(member, fault.downMs);
    });
  });
}

export function checkHandOver(cluster: ClusterOps, member: SimMember, server: ProcessServer): HandOverObserver {
  const untried = candidatesOf(server);
  const withSpace = [...untried.keys()].filter((id) => server.diskGuard.hasSpace(id));
  const { term } = server.raft;
  return {
    trying(target) {
      const preferred = withSpace.filter((id) => untried.has(id));
      const group = preferred.length > 0 ? preferred : [...untried.keys()];
      const [match = 0, best] = [untried.get(target), Math.max(...group.map((id) => untried.get(id)!))];
      const transfer = `${member.lane} transfers leadership to ${target.toString(16)}`;
      if (!group.includes(target))
        violate(cluster, RULE, `${transfer}, which is not a connected voter, or lacks space`);
      else if (match < best) violate(cluster, RULE, `${transfer} at index ${match}, and another voter is at ${best}`);
      untried.delete(target);
      cluster.trace(member, "stop", transfer);
    },
    ended() {
      if (server.raft.isLeader && server.raft.term === term && untried.size > 0)
        violate(cluster, RULE, `${member.lane} stays the leader, and has not tried ${untried.size} connected voters`);
    },
  };
}

/** The match index of each connected voter. Empty unless the member is the leader. */
function candidatesOf(server: ProcessServer): Map<bigint, number> {
  const { raft, memberId } = server;
  const voters = raft.isLeader ? raft.confState.voters : [];
  const connected = voters.filter((id) => id !== memberId && server.activeSince(id) !== undefined);
  return new Map(connected.map((id) => [id, raft.matchOf(id) ?? 0]));
}
