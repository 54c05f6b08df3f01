/**
 * Schedules for the raft arena. In testkit's, a partition seldom lasts for a whole election. In most of these it lasts
 * for several, which bugs with old leaders, overlapping configurations and stale log tails need.
 */
import { Prng } from "@quorate/base";
import { drawOptions, type ScheduleOptions } from "@quorate/testkit";

export function drawRaftSchedule(seed: number): ScheduleOptions {
  const options = drawOptions(new Prng(seed).fork("options"));
  const random = new Prng(seed).fork("long partitions");
  if (random.chance(0.2)) return options;
  const { weights } = options;
  return {
    ...options,
    voters: random.pick([3, 3, 3, 4, 5, 5]),
    learners: random.pick([0, 0, 1, 2]),
    spares: random.below(3),
    events: 2_000 + random.below(6_000),
    loss: random.pick([0, 0, 0.05]),
    config: { ...options.config, electionTick: random.pick([3, 5]), heartbeatTick: 1 },
    weights: {
      ...weights,
      tick: 100 + random.below(200),
      deliver: 300 + random.below(500),
      work: 500 + random.below(1_000),
      propose: 5 + random.below(60),
      read: random.pick([0, 20, 60]),
      change: random.pick([0, 10, 40]),
      transfer: random.pick([0, 0, 5]),
      crash: random.pick([0, 2, 6]),
      start: 6,
      cut: 1 + random.below(4),
      join: 1 + random.below(2),
    },
  };
}
