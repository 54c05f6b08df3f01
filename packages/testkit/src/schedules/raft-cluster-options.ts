/** Draws the options of a random schedule (raft-cluster.ts) from its seed. */
import type { Prng } from "@quorate/base";
import type { Config } from "@quorate/raft";

export type ScheduleOptions = {
  readonly voters: number;
  readonly learners: number;
  readonly spares: number;
  readonly bootstrap: boolean;
  readonly events: number;
  /** The probabilities that a message is lost, duplicated or reordered. */
  readonly loss: number;
  readonly duplicate: number;
  readonly reorder: number;
  /** Chance that the disk has no snapshot ready. */
  readonly snapshotUnavailable: number;
  /** How often each event happens, relative to the others. */
  readonly weights: Readonly<Record<EventName, number>>;
  readonly config: Omit<Config, "id" | "storage" | "applied" | "random" | "logger" | "asyncStorageWrites">;
  /** Which members write asynchronously: none, all, or every other one. */
  readonly asyncStorageWrites: "none" | "all" | "some";
};

export type EventName =
  | "tick"
  | "deliver"
  | "work"
  | "propose"
  | "read"
  | "change"
  | "transfer"
  | "forget"
  | "compact"
  | "crash"
  /** The disk of one member with asynchronous writes hangs, those of all others work, and it campaigns. */
  | "hang"
  /** A member whose disk hangs crashes, loses its unsaved writes, restarts at once, and may campaign. */
  | "lose"
  | "start"
  | "cut"
  | "join"
  | "report";

/** Draws everything that distinguishes one schedule from another. */
export function drawOptions(random: Prng): ScheduleOptions {
  const some = (probability: number, value: number): number => (random.chance(probability) ? value : 0);
  const voters = random.pick([1, 2, 3, 3, 3, 4, 5, 5]);
  const learners = random.pick([0, 0, 0, 1, 2]);
  const checkQuorum = random.chance(0.5);
  const electionTick = random.pick([3, 5, 10]);
  const maxSizePerMsg = random.pick([0, 40, 200, Number.POSITIVE_INFINITY]);
  return {
    voters,
    learners,
    spares: Math.min(random.below(3), 7 - voters - learners),
    bootstrap: random.chance(0.3),
    events: 500 + random.below(4500),
    loss: some(0.6, random.below(30) / 100),
    duplicate: some(0.5, random.below(20) / 100),
    reorder: some(0.7, random.below(80) / 100),
    snapshotUnavailable: some(0.3, 0.3),
    weights: {
      tick: 20 + random.below(60),
      deliver: 100 + random.below(200),
      work: 200 + random.below(400),
      propose: 1 + random.below(30),
      read: some(0.6, random.below(20)),
      change: some(0.6, random.below(15)),
      transfer: some(0.3, random.below(6)),
      forget: some(0.2, random.below(6)),
      compact: some(0.7, random.below(20)),
      crash: some(0.7, random.below(8)),
      hang: 0,
      lose: 0,
      start: 2 + random.below(10),
      cut: some(0.6, random.below(5)),
      join: 1 + random.below(8),
      report: 2 + random.below(10),
    },
    config: {
      electionTick,
      heartbeatTick: 1 + random.below(2),
      maxSizePerMsg,
      maxCommittedSizePerReady: random.pick([0, 1, 60, 500]),
      maxUncommittedEntriesSize: random.pick([0, 0, 100, 1000]),
      maxInflightMsgs: random.pick([1, 2, 4, 256]),
      maxInflightBytes: maxSizePerMsg === Number.POSITIVE_INFINITY ? 0 : random.pick([0, 0, 200, 1000]),
      checkQuorum,
      preVote: random.chance(0.5),
      readOnlyOption: checkQuorum && random.chance(0.1) ? "leaseBased" : "safe",
      stepDownOnRemoval: random.chance(0.4),
      disableProposalForwarding: random.chance(0.2),
    },
    asyncStorageWrites: random.pick(["none", "all", "some"]),
  };
}

/**
 * Schedules that stress asynchronous storage writes: all members use them, disks hang, and members crash with unsaved
 * writes. They are short, so that many can run.
 */
export function drawAsyncOptions(random: Prng): ScheduleOptions {
  const options = drawOptions(random);
  return {
    ...options,
    voters: random.pick([3, 3, 3, 5]),
    learners: 0,
    spares: 0,
    events: 200 + random.below(400),
    loss: random.pick([0, 0.05]),
    config: { ...options.config, electionTick: 3, heartbeatTick: 1, maxInflightMsgs: 256 },
    weights: {
      ...options.weights,
      tick: 20,
      deliver: 150,
      work: 200 + random.below(200),
      propose: 5 + random.below(10),
      change: 0,
      crash: 0,
      hang: 5 + random.below(10),
      lose: 5 + random.below(15),
      cut: random.below(2),
      start: 20,
      compact: 2,
    },
    asyncStorageWrites: "all",
  };
}
