/**
 * Decides whether a writer (`quorate backup run`) may save the cluster at its endpoints, and into which history. A
 * history consists of the snapshots and the change log of one cluster. A backup location (a directory or a bucket) can
 * hold several histories.
 *
 * A recovery restores the current history. So the writer must not replace that history with the backup of a test copy,
 * an unrelated cluster, or a cluster that has lost its data. If several histories are current, the location is "in
 * doubt", and an operator must choose (lineage.ts).
 *
 * IDs cannot tell a test copy from a real recovery. Both can have the same flags, URLs and cluster ID. The only
 * difference is whether the original cluster still runs. The original's change log shows this: a log grows for as long
 * as the cluster responds to its writer, even if no key changes.
 *
 * So a restore records where the original's log ended. This record is called the restored cluster's source. The writer
 * checks whether the log has grown past that point. If a copy has no source, the writer uses the point at which the log
 * ended when the writer first saw the copy.
 *
 *     verdict    meaning
 *     continue   The cluster has the IDs of a history, and its data is not known to differ from that history.
 *     begin      The cluster gets a new history. This happens if the original cluster is silent or unknown,
 *                if the cluster's own history has ended, or with --take-over.
 *     fork       Refused: the cluster is a copy, and the original has run since the copy was made.
 *     dismissed  Refused: --take-over has given the location to another cluster.
 *     unrelated  Refused: nothing connects the cluster with any history here.
 *     empty      Refused: the cluster has restarted without its data.
 *
 * The first case that applies determines the verdict:
 *
 * 1. The operator has given --take-over.
 * 2. The cluster already has a history here.
 * 3. The cluster runs on a copy of a known cluster's volumes.
 * 4. The cluster was replaced earlier, and has returned.
 * 5. The cluster was restored from this location.
 * 6. Otherwise, the writer looks for a history with the same cluster ID, peer URLs or endpoints.
 *
 * The writer requests a verdict before it takes the history's lock, and again afterwards. See docs/adr/0012.
 */
import {
  currentHistories,
  hasAnsweredSince,
  isDismissed,
  LATE_UPLOAD_MS,
  type Lineage,
  type LogObservation,
  observeLog,
  type ReplacedHistory,
  replacedIn,
  type SavedHistory,
  standingOf,
} from "./lineage.ts";

export type ObservedCluster = {
  /** The cluster's ID, or 0 if a proxy has omitted it. */
  readonly clusterId: bigint;
  /**
   * The cluster's revision. Read it after listing the backup location. Otherwise the backup could advance in between
   * and seem to be ahead of the cluster.
   */
  readonly revision: number;
  readonly peerUrls: readonly string[];
  /**
   * The cluster's ID for its data, which a restore changes. etcd and releases before 0.2.0 report neither this ID nor
   * `hasStartedEmpty`.
   */
  readonly historyId?: bigint | undefined;
  readonly hasStartedEmpty?: boolean | undefined;
  /** When the cluster was restored or started with --force-new-cluster, by a member's clock. */
  readonly copiedMs?: number | undefined;
  /**
   * If the cluster was restored from a backup, this says where the original cluster's change log ended at that time.
   */
  readonly source?: LogObservation | undefined;
  /**
   * A lower bound for the revision at which an etcd cluster started. If the cluster started empty, writes never raise
   * this bound above 0.
   */
  readonly minStartRevision?: number | undefined;
  /**
   * The name of a backup series whose last saved change is also in the cluster. Only series for which `needsComparison`
   * returns true are compared with the cluster.
   */
  readonly matches?: string | undefined;
};

export type WriterVerdict =
  | { readonly kind: "continue"; readonly history: string }
  /** Begin a new series of backup files. First wait until no process writes to the series named in `awaits`. */
  | { readonly kind: "begin"; readonly lineage: Lineage; readonly awaits: string | undefined }
  /**
   * The cluster is refused, because it is a copy and its original kept running. `original` names the original's backup.
   */
  | { readonly kind: "fork"; readonly original: string }
  | { readonly kind: "dismissed" | "unrelated" | "empty" };

export type WriterAdmissionOptions = {
  readonly writeIntervalMs: number;
  /**
   * The flag --take-over. It applies only if it names the newest backup series. A take-over begins a newer series, so a
   * flag that is left in place has no further effect.
   */
  readonly takeOver?: string | undefined;
};

/** A cluster in which nothing has been written has this revision. */
const EMPTY_REVISION = 1;
/** A new backup series copies at most this many entries from its predecessor's list of replaced series. */
const MAX_INHERITED = 64;
/**
 * The verdict that begins a new backup series without replacing any existing series. The cluster is backed up, but an
 * operator must choose which series to restore.
 */
const BEGIN_BESIDE: WriterVerdict = { kind: "begin", lineage: { parent: undefined, replaced: [] }, awaits: undefined };

type Situation = {
  readonly cluster: ObservedCluster;
  readonly histories: readonly SavedHistory[];
  readonly nowMs: number;
};

/**
 * Records that a cluster has lost the data that is in the backup. If the cluster later proves to have started above
 * `maxStartRevision`, it has been restored since.
 */
type DataLoss = { readonly maxStartRevision: number };

/** Holds what one writer process has learned about the cluster at its endpoints. */
export class WriterAdmission {
  readonly #options: WriterAdmissionOptions;
  /** The cluster at the last call of `judge`. A change of its IDs resets all the fields below except `#followed`. */
  #cluster: ObservedCluster | undefined;
  /** The names of the backup series that have the cluster's IDs, but whose data differs from the cluster's. */
  readonly #diverged = new Set<string>();
  /**
   * Where the original cluster's change log ended when this process first saw a copy of that cluster. It is used if the
   * copy has no such record of its own (`ObservedCluster.source`).
   */
  #firstObservation: LogObservation | undefined;
  /** The name of the backup series to which this process last saved changes from its endpoints. */
  #followed: string | undefined;
  /** Set while the cluster is refused because it has restarted without its data. */
  #loss: DataLoss | undefined;

  constructor(options: WriterAdmissionOptions) {
    this.#options = options;
  }

  /** Records that this process has saved changes to the named backup series. */
  followed(history: string): void {
    this.#followed = history;
    this.#firstObservation = undefined;
  }

  /** Records that the cluster's data has turned out to differ from the named backup series. */
  diverged(history: string): void {
    this.#diverged.add(history);
  }

  /**
   * Returns true if the caller must compare this history's data with the cluster's, and set `ObservedCluster.matches`.
   * That is necessary in two cases, in which IDs prove nothing:
   *
   * - The history has lost its `backup.json`.
   * - An etcd cluster was found empty, and may have been restored since.
   */
  needsComparison({ isAnonymous }: SavedHistory): boolean {
    return isAnonymous === true || (this.#loss !== undefined && this.#cluster?.hasStartedEmpty === undefined);
  }

  /**
   * Decides whether the cluster may be backed up, and into which history (series of backup files).
   * @param histories At least one history, newest first.
   */
  judge(cluster: ObservedCluster, histories: readonly SavedHistory[], nowMs: number): WriterVerdict {
    // The endpoints now lead to another cluster, so forget what was learned about the previous cluster.
    if (this.#cluster !== undefined && !hasSameIds(cluster, this.#cluster)) {
      this.#diverged.clear();
      this.#loss = undefined;
      this.#firstObservation = undefined;
    }
    this.#cluster = cluster;
    const situation = { cluster, histories, nowMs };
    const candidates = histories.filter((one) => mayBeOwn(cluster, one));
    // Revisions never decrease. So if the cluster is behind a backup, it has other data, even though the IDs match.
    for (const one of candidates) if (cluster.revision < one.lastRevision) this.#diverged.add(one.history);
    const own = candidates.find(({ history }) => !this.#diverged.has(history));
    if (this.#options.takeOver === histories[0]?.history) return takeOver(own, situation);
    if (own !== undefined && own === candidates[0]) return resume(own, situation);
    const verdict = this.#judgeWithoutHistory(candidates[0], situation);
    // A copy of this cluster with the same IDs may have begun a newer backup series. This cluster is then wrongly
    // judged a fork of that copy, so let it resume its own series.
    return verdict.kind === "fork" && own !== undefined ? resume(own, situation) : verdict;
  }

  /**
   * Decides on a cluster whose changes cannot simply be appended to an existing history (series of backup files).
   * @param withSameIds The newest history with the cluster's IDs, if there is one. The cluster has diverged from it.
   */
  #judgeWithoutHistory(withSameIds: SavedHistory | undefined, situation: Situation): WriterVerdict {
    const { cluster, histories } = situation;
    const { historyId, source } = cluster;
    // The same history ID with other data means that the cluster runs on a copy of the original's volumes. The time of
    // that copy is unknown, so watch whether the original's backup still grows.
    if (historyId !== undefined && withSameIds?.historyId === historyId)
      return this.#judgeByWatching(withSameIds, situation);
    const records = replacedIn(histories);
    // Check for a cluster that was replaced by a restore, and has returned after its own backup files expired.
    const removed = records.findLast((one) => historyId !== undefined && one.historyId === historyId);
    if (removed !== undefined) return isDismissed(removed.history, histories) ? { kind: "dismissed" } : BEGIN_BESIDE;
    const isFromHere = [...histories, ...records].some(({ history }) => history === source?.history);
    return source !== undefined && isFromHere
      ? this.#judgeCopy(source, situation)
      : this.#judgeWithoutSource(situation);
  }

  /**
   * Decides on a cluster that has no record of being restored from this backup location. It may run etcd, have used
   * --force-new-cluster, or have been restored from a snapshot file or another location.
   */
  #judgeWithoutSource(situation: Situation): WriterVerdict {
    const { cluster, histories } = situation;
    const current = currentHistories(histories);
    const related = (one: SavedHistory): boolean => isRelated(cluster, one);
    const followed = current.find(({ history }) => history === this.#followed);
    const original = followed ?? current.findLast(related) ?? current[0] ?? histories[0]!;
    // It is unknown which cluster wrote `original`, so back this cluster up without replacing those files.
    if (original.isAnonymous === true && cluster.revision >= original.lastRevision) return BEGIN_BESIDE;
    // A cluster that shares no ID, peer URL or endpoint with the backup was probably reached by mistake.
    if (this.#followed === undefined && !histories.some(related)) return { kind: "unrelated" };
    this.#loss = dataLossOf(situation, this.#loss);
    if (this.#loss !== undefined) return { kind: "empty" };
    // If the original cluster still ran after this copy was made, the copy is a test and not a recovery. This check
    // compares two hosts' clocks, so it is skipped if this process saw the copy replace the original at its endpoints.
    const originalRanAfterCopy = cluster.copiedMs !== undefined && original.answeredMs > cluster.copiedMs;
    if (followed === undefined && originalRanAfterCopy) return { kind: "fork", original: original.history };
    return this.#judgeByWatching(original, situation);
  }

  /**
   * Decides on a cluster that was copied at an unknown time. The copy is refused if the original's change log grows
   * from now on.
   */
  #judgeByWatching(original: SavedHistory, situation: Situation): WriterVerdict {
    this.#firstObservation ??= observeLog(original, situation.nowMs);
    return this.#judgeCopy(this.#firstObservation, situation);
  }

  /**
   * Decides on a copy of a cluster. The copy's backup replaces the original's, unless the original's change log has
   * grown since `source` was recorded, which shows that the original still runs.
   */
  #judgeCopy(source: LogObservation, { histories, nowMs }: Situation): WriterVerdict {
    const name = source.history;
    if (isDismissed(name, histories)) return { kind: "dismissed" };
    const known = [...histories, ...replacedIn(histories).reverse()].filter(({ history }) => history === name);
    const id = known.find(({ historyId }) => historyId !== undefined)?.historyId;
    // The original cluster may now be saved in a newer backup series, for example after a change of encryption keys.
    const latest = histories.find(({ historyId }) => id !== undefined && historyId === id);
    // If this process backed up the original cluster, its own delayed upload may extend the original's log a little. An
    // infinite `seenMs` makes `hasAnsweredSince` ignore such growth.
    const observation = this.#followed === name ? { ...source, seenMs: Infinity } : source;
    // An upload that was under way during the restore does not show that the original still runs.
    const lateMs = LATE_UPLOAD_MS + this.#options.writeIntervalMs;
    const isFork = [known[0], latest].some((one) => hasAnsweredSince(observation, one?.answeredMs ?? 0, lateMs));
    if (isFork) return { kind: "fork", original: name };
    const original = histories.find(({ history }) => history === name);
    return original === undefined ? BEGIN_BESIDE : beginAfter(original, nowMs);
  }
}

/** Returns the verdict that begins a new backup series as the successor of `parent`. Competing series stay valid. */
export function beginAfter(parent: SavedHistory, nowMs: number): Extract<WriterVerdict, { readonly kind: "begin" }> {
  const replaced = [...replacedIn([parent]).slice(-MAX_INHERITED), recordOf(parent, nowMs)];
  return { kind: "begin", lineage: { parent: parent.history, replaced }, awaits: parent.history };
}

/** Continues the cluster's own backup series, or begins a successor if that series cannot take more changes. */
function resume(own: SavedHistory, { cluster, histories, nowMs }: Situation): WriterVerdict {
  if (isDismissed(own.history, histories)) return { kind: "dismissed" };
  // A writer of release 0.2.0 has replaced this history. That release uses one lock for all histories, so the writer
  // may hold this history's lock indefinitely. Begin a successor without waiting for the lock.
  if (standingOf(own.history, histories) === "ended") return { ...beginAfter(own, nowMs), awaits: undefined };
  if (own.isAnonymous === true) return beginAfter({ ...own, historyId: cluster.historyId }, nowMs);
  return { kind: "continue", history: own.history };
}

function takeOver(own: SavedHistory | undefined, { cluster, histories, nowMs }: Situation): WriterVerdict {
  const inherited = replacedIn(currentHistories(histories)).slice(-MAX_INHERITED);
  const records = [...inherited, ...histories.toReversed().map((one) => recordOf(one, nowMs))];
  const replaced = [...new Map(records.map((one) => [one.history, { ...one, isDismissed: true }])).values()];
  return { kind: "begin", lineage: { parent: own?.history ?? cluster.source?.history, replaced }, awaits: undefined };
}

function recordOf(history: SavedHistory, nowMs: number): ReplacedHistory {
  return { ...observeLog(history, nowMs), historyId: history.historyId, isDismissed: false };
}

/**
 * Returns true if `saved` may be this cluster's own backup. The backup from which the cluster was restored never
 * counts, even if it has the same IDs.
 */
function mayBeOwn(cluster: ObservedCluster, saved: SavedHistory): boolean {
  if (cluster.source?.history === saved.history) return false;
  return saved.isAnonymous === true ? cluster.matches === saved.history : hasSameIds(cluster, saved);
}

/** Compares the cluster IDs and the history IDs. An ID that either side lacks counts as equal. */
function hasSameIds(a: ObservedCluster, b: Pick<SavedHistory, "clusterId" | "historyId">): boolean {
  const areEqual = (x: bigint | undefined, y: bigint | undefined): boolean => !x || !y || x === y;
  return areEqual(a.clusterId, b.clusterId) && areEqual(a.historyId, b.historyId);
}

function isRelated({ clusterId, peerUrls }: ObservedCluster, saved: SavedHistory): boolean {
  return (clusterId !== 0n && saved.clusterId === clusterId) || peerUrls.some((url) => saved.peerUrls?.includes(url));
}

/**
 * Detects a cluster that has lost the backup's data. etcd does not report whether it started empty. But if its revision
 * is below every restorable revision, it has neither kept its data nor been restored from this backup.
 *
 * New writes soon raise the revision of an empty cluster, so the `earlier` finding must last until the cluster is
 * restored. A restore may keep all IDs, so it is recognized in one of two other ways. Either the cluster has the last
 * saved change, or it has more revisions than its own writes can explain.
 */
function dataLossOf({ cluster, histories }: Situation, earlier: DataLoss | undefined): DataLoss | undefined {
  const { revision, hasStartedEmpty, matches, minStartRevision = 0 } = cluster;
  const firsts = histories.flatMap(({ firstRevision }) => firstRevision ?? []);
  if (firsts.length === 0 || hasStartedEmpty === false) return undefined;
  // If the backup began while its cluster was still empty, its oldest revision is `EMPTY_REVISION`. The comparison with
  // `firsts` below would then miss an empty cluster, so check for that case here.
  const lacksAllWrites = revision === EMPTY_REVISION && histories.some(({ lastRevision }) => lastRevision > revision);
  if (hasStartedEmpty === true || lacksAllWrites) return { maxStartRevision: 0 };
  // The cluster is behind everything in the backup. If it was restored from an outdated snapshot, remember its
  // revision, so that a later call does not mistake that same restore for a recovery of the data.
  if (revision < Math.min(...firsts)) return { maxStartRevision: minStartRevision > 0 ? revision : 0 };
  if (earlier === undefined || matches !== undefined) return undefined;
  return minStartRevision > earlier.maxStartRevision ? undefined : earlier;
}
