/** What a scenario gets for one system's turn, and the steps that all scenarios share. */
import { setTimeout as delay } from "node:timers/promises";
import { Cluster, type ClusterOptions } from "./cluster.ts";
import type { Figures } from "./figures.ts";
import type { RowName } from "./rows.ts";
import type { Scale } from "./scale.ts";
import type { Side } from "./sides.ts";
import type { System } from "./systems.ts";
import type { Disk } from "./workloads/disk.ts";

/** Both systems commit their buffered changes every 100 ms. */
const SETTLE_MS = 1_000;

export type Turn = {
  readonly side: Side;
  readonly system: System;
  readonly scale: Scale;
  readonly figures: Figures;
  readonly wants: (...anyOf: RowName[]) => boolean;
  /** Stores and prints a figure of the current round. */
  readonly record: (row: RowName, value: number) => void;
  readonly h2load: string;
  readonly disk: Disk;
  /** Empty at first, and removed afterwards. */
  readonly folder: string;
  readonly log: (line: string) => void;
};

/** What a load needs of a turn. */
export type LoadTurn = Pick<Turn, "scale" | "h2load" | "folder" | "log">;

/** Runs `work` on new members, and then kills them. */
export async function withCluster(
  { system, folder, log }: Turn,
  options: Omit<ClusterOptions, "system" | "folder">,
  work: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const cluster = await Cluster.start({ system, folder, ...options });
  try {
    await work(cluster);
    if (!(await cluster.isLeaderTheSame())) log("    note: the leader changed during the load; run this again");
  } finally {
    await cluster.kill();
  }
}

/** Starts members and fills them once. It yields before each round, and kills the members when the rounds are over. */
export async function* withFilledCluster(
  { system, folder }: Turn,
  options: Omit<ClusterOptions, "system" | "folder">,
  fill: (cluster: Cluster) => Promise<unknown>,
  measure: (cluster: Cluster, round: number) => Promise<void>,
): AsyncGenerator<void, void> {
  const cluster = await Cluster.start({ system, folder, ...options });
  try {
    await fill(cluster);
    for (let round = 1; ; round++) {
      await settle();
      yield;
      await cluster.followLeader();
      await measure(cluster, round);
    }
  } finally {
    await cluster.kill();
  }
}

/** Gives the members time to commit the last writes to their backends. */
export function settle(): Promise<void> {
  return delay(SETTLE_MS);
}
