/**
 * Recommends how to bring a cluster without a leader back into service, based on the reports of its running members.
 * The reports cannot distinguish a dead member from a partitioned member, so an operator must confirm the loss.
 *
 * Survivors are ranked by their last log entries, as in an election. The commit index is not enough, because a follower
 * can hold acknowledged writes that it does not yet know to be committed. --force-new-cluster keeps the whole log, and
 * so preserves those writes.
 */

/** A member that still responds while its cluster has no leader. */
export type Survivor = {
  readonly id: bigint;
  readonly isLearner: boolean;
  readonly commitIndex: number;
  /** Identifies the last entry of the member's stored log. etcd and earlier releases do not report it. */
  readonly lastEntry: { readonly term: number; readonly index: number } | undefined;
  /**
   * The state of the member's data. A "corrupt" member (named by a CORRUPT alarm) votes; a "repairing" one does not.
   */
  readonly data: "sound" | "corrupt" | "repairing";
  /** The peers to which it has a connection. */
  readonly connected: readonly bigint[];
};

export type LeaderlessCluster = {
  /** The voters' IDs, or empty if the membership is unknown. It may include learners whose role is unknown. */
  readonly voters: readonly bigint[];
  readonly survivors: readonly Survivor[];
  /** Members that are known to run for another reason than a connection, such as a certificate that they presented. */
  readonly running?: readonly bigint[];
  /** True if all survivors' data comes from the same bootstrap or restore. Otherwise their logs cannot be compared. */
  readonly isOneHistory: boolean;
};

export type Recovery = {
  /** Members that did not respond but are running: a survivor is connected to them, or they are in `running`. */
  readonly unseen: readonly bigint[];
} & (
  | { readonly action: "wait" | "choose-history" | "restore" }
  | {
      readonly action: "force-new-cluster";
      readonly best: bigint;
      /** If false, the logs were compared only by commit index, and another survivor may have more entries. */
      readonly isRankingExact: boolean;
      /**
       * Whether acknowledged writes may be lost. Each such write is stored on a quorum. So no write is lost if every
       * possible quorum includes a survivor whose log was compared.
       */
      readonly mayLoseWrites: boolean;
    }
);

export function planRecovery({ voters, survivors, running = [], isOneHistory }: LeaderlessCluster): Recovery {
  const alive = new Set([...survivors.flatMap((survivor) => survivor.connected), ...running]);
  const unseen = [...alive].filter((id) => !survivors.some((survivor) => survivor.id === id));
  if (!isOneHistory) return { action: "choose-history", unseen };
  const votersAmong = (ids: readonly bigint[]): number => voters.filter((id) => ids.includes(id)).length;
  const voting = survivors.filter(({ data }) => data !== "repairing").map(({ id }) => id);
  if (2 * votersAmong([...voting, ...unseen]) > voters.length) return { action: "wait", unseen };
  const ranked = rankSurvivors(survivors);
  const [best] = ranked;
  if (best === undefined) return { action: "restore", unseen };
  const hasAllLogs = ranked.every(({ lastEntry }) => lastEntry !== undefined);
  const meetsEveryQuorum = voters.length > 0 && 2 * votersAmong(ranked.map(({ id }) => id)) >= voters.length;
  return {
    action: "force-new-cluster",
    unseen,
    best: best.id,
    isRankingExact: hasAllLogs || ranked.length === 1,
    mayLoseWrites: !(hasAllLogs && meetsEveryQuorum),
  };
}

/** Returns the survivors with sound data, best first. If logs are equal, voters come first, and then lower IDs. */
export function rankSurvivors(survivors: readonly Survivor[]): Survivor[] {
  const sound = survivors.filter(({ data }) => data === "sound");
  const committed = Math.max(0, ...sound.map(({ commitIndex }) => commitIndex));
  const hasAllLogs = sound.every(({ lastEntry }) => lastEntry !== undefined);
  const scoreOf = ({ commitIndex, lastEntry, isLearner }: Survivor): number[] => {
    const { term = 0, index = 0 } = lastEntry ?? {};
    // Rank first by how many of the known committed entries the log has, and only then by term. A log with a higher
    // last term can still lack entries that a later leader has committed.
    const known = hasAllLogs ? Math.min(index, committed) : commitIndex;
    return [known, term, index, Number(!isLearner)];
  };
  return sound.sort((a, b) => compareScores(scoreOf(b), scoreOf(a)) || (a.id < b.id ? -1 : 1));
}

function compareScores(a: readonly number[], b: readonly number[]): number {
  return a.map((value, i) => value - b[i]!).find((difference) => difference !== 0) ?? 0;
}
