/** The server's leader policy over a simulated process, with the server's thresholds. */
import { silentLogger } from "@quorate/base";
import { DEFAULT_LEADER_TUNING, LeaderPolicy } from "@quorate/control";
import type { Process, SimServer } from "./process.ts";

export type LeadershipWorld = {
  readonly priority: number;
  /** The policy is about to transfer the leadership. */
  readonly transferring: (target: bigint) => void;
};

export function leaderPolicyOf(
  server: SimServer,
  process: Process,
  world: LeadershipWorld,
  canLead: () => boolean,
): LeaderPolicy {
  const { priority } = world;
  const policy = new LeaderPolicy(
    { ...DEFAULT_LEADER_TUNING, tickMs: process.settings.tickMs, priority, transfers: true },
    {
      member: server,
      requestStatus: (id, done) => server.requestStatus?.(id, done),
      moveLeader: (target, done) => {
        world.transferring(target);
        server.moveLeader(target, done);
      },
      canLead,
      isDefragmenting: () => process.isDefragmenting,
      logger: silentLogger,
    },
  );
  process.observe({
    ticked: () => policy.tick(),
    synced: (ms) => policy.meter.synced(ms),
    committed: (ms) => policy.meter.committed(ms),
  });
  return policy;
}
