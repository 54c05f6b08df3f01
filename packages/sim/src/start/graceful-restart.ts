/**
 * The fault `restart`: a member stops as a server does on SIGTERM, through control's `handOver`, and starts again.
 * Checks that a leader tries connected voters only, longest log first, and gives up only after it has tried them all.
 */
import { silentLogger } from "@quorate/base";
import { handOver, type StoppingMember } from "@quorate/control";
import type { Running, SimMember } from "../member/sim-member.ts";
import type { ClusterOps } from "../run/cluster-ops.ts";
import type { Fault } from "../run/plan.ts";
import { violate } from "./checks.ts";
import type { LostDisks } from "./lost-disks.ts";

type Cluster = ClusterOps & { readonly lostDisks: LostDisks };

const RULE = "C22 successor";

export function restartGracefully(
  cluster: Cluster,
  member: SimMember,
  fault: Pick<Fault & { kind: "restart" }, "claim" | "downMs">,
): void {
  const running = member.running!;
  const { server, clock } = running;
  const untried = candidatesOf(running);
  let isTransferred = false;
  const checked: StoppingMember = {
    raft: server.raft,
    now: () => server.now(),
    activeSince: (id) => server.activeSince(id),
    moveLeader: (target, done) => {
      const match = untried.get(target);
      const best = Math.max(...untried.values());
      const transfer = `${member.lane} transfers leadership to ${target.toString(16)}`;
      if (match === undefined) violate(cluster, RULE, `${transfer}, which is not a connected voter`);
      else if (match < best) violate(cluster, RULE, `${transfer} at index ${match}, and another voter is at ${best}`);
      untried.delete(target);
      cluster.trace(member, "stop", transfer);
      server.moveLeader(target, (failure) => {
        isTransferred = failure === undefined;
        done(failure);
      });
    },
  };
  const deps = {
    heartbeatMs: member.options.settings.tickMs,
    hasDiskSpace: () => true,
    preferenceFor: (id: bigint) => server.leadership?.preferenceFor(id) ?? 0,
    lastForwardedMs: () => cluster.lostDisks.inboxOf(member.id).lastForwardedMs,
    timers: clock,
    logger: silentLogger,
  };
  server.beginStop();
  handOver(checked, deps, () => {
    if (server.raft.isLeader && !isTransferred && untried.size > 0) {
      violate(cluster, RULE, `${member.lane} stops as the leader, and has not tried ${untried.size} connected voters`);
    }
    cluster.queue.after(0, () => {
      // Another fault may have ended the process meanwhile.
      if (member.running !== running || cluster.isHealing) return;
      cluster.stop(member);
      if (fault.claim !== "same") member.advertiseVersion = fault.claim === "unset" ? undefined : fault.claim;
      cluster.startLater(member, fault.downMs);
    });
  });
}

/** The match index of each connected voter. Empty unless the member is the leader. */
function candidatesOf({ server }: Running): Map<bigint, number> {
  const { raft, memberId } = server;
  const voters = raft.isLeader ? raft.confState.voters : [];
  const connected = voters.filter((id) => id !== memberId && server.activeSince(id) !== undefined);
  return new Map(connected.map((id) => [id, raft.matchOf(id) ?? 0]));
}
