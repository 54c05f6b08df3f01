/**
 * Decides whether a writer (`quorate backup run`) may save the cluster at its endpoints, and into which history of its
 * location (a directory or a bucket). A history is the snapshots and the change log of one cluster. A recovery restores
 * the current history, so a test copy, an unrelated cluster or one that has lost its data must not replace it. If
 * several are current, the location is "in doubt", and an operator chooses (lineage.ts).
 *
 * Comparing IDs is not enough: a copy that was restored for a drill can have the same flags, URLs and cluster ID as one
 * that was restored after a disaster. They differ only in whether the original still runs. So a restored cluster
 * remembers its source, which is where the original's log ended at the time of the restore, and the writer checks
 * whether that log has grown since. For a copy without a source, it uses its own first observation of the log. A log
 * grows for as long as its cluster answers its writer, even if no key changes.
 *
 *     verdict    the cluster
 *     continue   has the IDs of a history, and as far as is known its data.
 *     begin      gets a new history: its original is silent or unknown, its own has ended, or --take-over says so.
 *     fork       is refused: it is a copy, and its original has run since.
 *     dismissed  is refused: --take-over has given the location to another cluster.
 *     unrelated  is refused: nothing connects it with any history here.
 *     empty      is refused: it has started again without its data.
 *
 * The first of these cases decides: --take-over; the cluster's own history; a copy of a known cluster's volumes; the
 * return of a replaced cluster; a source at this location; and last, shared IDs, peer URLs or endpoints.
 *
 * The writer asks before it takes the history's lock, and again afterwards. See docs/adr/0012.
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
  /** The cluster's revision. It must be read after the backup location was listed. */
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
  /** If the cluster was restored from a backup: where the original's log ended at that time. */
  readonly source?: LogObservation | undefined;
  /**
   * A lower bound for the revision at which an etcd cluster started. If the cluster started empty, writes never raise
   * this bound above 0.
   */
  readonly minStartRevision?: number | undefined;
  /**
   * Names a history whose last saved change is also in the cluster. A history is compared with the cluster only if
   * `needsComparison` returns true for it.
   */
  readonly matches?: string | undefined;
};

export type WriterVerdict =
  | { readonly kind: "continue"; readonly history: string }
  /** Begin a new history, once the writer of the history named in `awaits` has stopped or fallen silent. */
  | { readonly kind: "begin"; readonly lineage: Lineage; readonly awaits: string | undefined }
  /** The cluster is a copy, and the cluster of the history `original` has answered since. */
  | { readonly kind: "fork"; readonly original: string }
  | { readonly kind: "dismissed" | "unrelated" | "empty" };

export type WriterAdmissionOptions = {
  readonly writeIntervalMs: number;
  /** The value of --take-over counts only while it names the newest history, so it works once. */
  readonly takeOver?: string | undefined;
};

/** A cluster in which nothing has been written has this revision. */
const EMPTY_REVISION = 1;
/** A history inherits at most this many records of replaced ones. */
const MAX_INHERITED = 64;
/** Begins a history that replaces no other. The cluster is backed up, but an operator must choose what to restore. */
const BEGIN_BESIDE: WriterVerdict = { kind: "begin", lineage: { parent: undefined, replaced: [] }, awaits: undefined };

type Situation = {
  readonly cluster: ObservedCluster;
  readonly histories: readonly SavedHistory[];
  readonly nowMs: number;
};

/**
 * The finding that a cluster lacks the backup's data. Only a restore can raise the cluster's `minStartRevision` above
 * `maxStartRevision`.
 */
type DataLoss = { readonly maxStartRevision: number };

/** Holds what one writer process has learned about the cluster at its endpoints. */
export class WriterAdmission {
  readonly #options: WriterAdmissionOptions;
  /** The cluster at the last call of `judge`. If its IDs change, all findings except `#followed` are reset. */
  #cluster: ObservedCluster | undefined;
  /** The cluster has the IDs of these histories, but not their data. */
  readonly #diverged = new Set<string>();
  /** Where the original's log ended when this process first saw a copy that has no source. */
  #firstObservation: LogObservation | undefined;
  /** The history to which this process has last saved changes. Its cluster was at these endpoints then. */
  #followed: string | undefined;
  /** Set while the cluster is refused because it has restarted without its data. */
  #loss: DataLoss | undefined;

  constructor(options: WriterAdmissionOptions) {
    this.#options = options;
  }

  /** Notes that this process has saved changes to the history. */
  followed(history: string): void {
    this.#followed = history;
    this.#firstObservation = undefined;
  }

  /** Notes that the cluster turned out not to continue the history's log. */
  diverged(history: string): void {
    this.#diverged.add(history);
  }

  /**
   * Whether the caller must compare the history with the cluster's data to fill in `matches`. This is needed if the
   * history has lost its IDs, or if an etcd cluster that was found empty may have been restored since.
   */
  needsComparison({ isAnonymous }: SavedHistory): boolean {
    return isAnonymous === true || (this.#loss !== undefined && this.#cluster?.hasStartedEmpty === undefined);
  }

  /**
   * Decides whether the cluster may be backed up, and into which history.
   * @param histories At least one history, newest first.
   */
  judge(cluster: ObservedCluster, histories: readonly SavedHistory[], nowMs: number): WriterVerdict {
    // The endpoints now lead to another cluster, so the findings about the last one no longer apply.
    if (this.#cluster !== undefined && !hasSameIds(cluster, this.#cluster)) {
      this.#diverged.clear();
      this.#loss = undefined;
      this.#firstObservation = undefined;
    }
    this.#cluster = cluster;
    const situation = { cluster, histories, nowMs };
    const candidates = histories.filter((one) => mayBeOwn(cluster, one));
    // Revisions never go back, so a cluster that is behind a history with its IDs has other data.
    for (const one of candidates) if (cluster.revision < one.lastRevision) this.#diverged.add(one.history);
    const own = candidates.find(({ history }) => !this.#diverged.has(history));
    if (this.#options.takeOver === histories[0]?.history) return takeOver(own, situation);
    if (own !== undefined && own === candidates[0]) return resume(own, situation);
    const verdict = this.#judgeWithoutHistory(candidates[0], situation);
    // If a copy with the same IDs has begun a history, the original looks like a fork of that copy.
    return verdict.kind === "fork" && own !== undefined ? resume(own, situation) : verdict;
  }

  /**
   * Judges a cluster that cannot simply continue a history.
   * @param withSameIds The newest history with the cluster's IDs, if there is one. The cluster has diverged from it.
   */
  #judgeWithoutHistory(withSameIds: SavedHistory | undefined, situation: Situation): WriterVerdict {
    const { cluster, histories } = situation;
    const { historyId, source } = cluster;
    // A copy of the volumes has the original's history ID, which says nothing about when it was copied.
    if (historyId !== undefined && withSameIds?.historyId === historyId)
      return this.#judgeByWatching(withSameIds, situation);
    const records = replacedIn(histories);
    // The cluster was replaced, and has returned after the retention removed its history.
    const removed = records.findLast((one) => historyId !== undefined && one.historyId === historyId);
    if (removed !== undefined) return isDismissed(removed.history, histories) ? { kind: "dismissed" } : BEGIN_BESIDE;
    const isFromHere = [...histories, ...records].some(({ history }) => history === source?.history);
    return source !== undefined && isFromHere
      ? this.#judgeCopy(source, situation)
      : this.#judgeWithoutSource(situation);
  }

  /** Judges an etcd, a forced cluster, or one that was restored from a snapshot or from another location. */
  #judgeWithoutSource(situation: Situation): WriterVerdict {
    const { cluster, histories } = situation;
    const current = currentHistories(histories);
    const related = (one: SavedHistory): boolean => isRelated(cluster, one);
    const followed = current.find(({ history }) => history === this.#followed);
    const original = followed ?? current.findLast(related) ?? current[0] ?? histories[0]!;
    // It is unknown which cluster wrote `original`, so back this cluster up without replacing that history.
    if (original.isAnonymous === true && cluster.revision >= original.lastRevision) return BEGIN_BESIDE;
    // A cluster that shares no ID, peer URL or endpoint with the backup was probably reached by mistake.
    if (this.#followed === undefined && !histories.some(related)) return { kind: "unrelated" };
    this.#loss = dataLossOf(situation, this.#loss);
    if (this.#loss !== undefined) return { kind: "empty" };
    // If the original still ran after this copy was made, the copy is a drill and not a recovery. This test compares
    // two clocks, so it is skipped if this process has itself seen the copy replace the original.
    const originalRanAfterCopy = cluster.copiedMs !== undefined && original.answeredMs > cluster.copiedMs;
    if (followed === undefined && originalRanAfterCopy) return { kind: "fork", original: original.history };
    return this.#judgeByWatching(original, situation);
  }

  /** Judges a copy of unknown age. It is a fork if the original's log grows from now on. */
  #judgeByWatching(original: SavedHistory, situation: Situation): WriterVerdict {
    this.#firstObservation ??= observeLog(original, situation.nowMs);
    return this.#judgeCopy(this.#firstObservation, situation);
  }

  /** A copy replaces its original, unless the original's log has grown since `source` was observed. */
  #judgeCopy(source: LogObservation, { histories, nowMs }: Situation): WriterVerdict {
    const name = source.history;
    if (isDismissed(name, histories)) return { kind: "dismissed" };
    const known = [...histories, ...replacedIn(histories).reverse()].filter(({ history }) => history === name);
    const id = known.find(({ historyId }) => historyId !== undefined)?.historyId;
    // The original may have moved on to another history, as it does for new encryption keys.
    const latest = histories.find(({ historyId }) => id !== undefined && historyId === id);
    // If this process wrote the original's log until the copy appeared, any late upload came from this process. Setting
    // `seenMs` to infinity then turns off the comparison of clocks.
    const observation = this.#followed === name ? { ...source, seenMs: Infinity } : source;
    // An upload that was under way during the restore does not show that the original still runs.
    const lateMs = LATE_UPLOAD_MS + this.#options.writeIntervalMs;
    const isFork = [known[0], latest].some((one) => hasAnsweredSince(observation, one?.answeredMs ?? 0, lateMs));
    if (isFork) return { kind: "fork", original: name };
    const original = histories.find(({ history }) => history === name);
    return original === undefined ? BEGIN_BESIDE : beginAfter(original, nowMs);
  }
}

/** Returns the verdict for a history that continues `parent`. It replaces no other current history. */
export function beginAfter(parent: SavedHistory, nowMs: number): Extract<WriterVerdict, { readonly kind: "begin" }> {
  const replaced = [...replacedIn([parent]).slice(-MAX_INHERITED), recordOf(parent, nowMs)];
  return { kind: "begin", lineage: { parent: parent.history, replaced }, awaits: parent.history };
}

/** Continues the cluster's own history, or begins a successor if that history cannot take more changes. */
function resume(own: SavedHistory, { cluster, histories, nowMs }: Situation): WriterVerdict {
  if (isDismissed(own.history, histories)) return { kind: "dismissed" };
  // A history that release 0.2.0 has replaced shares its lock with the replacement. That lock may never be released, so
  // do not wait for it.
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

/** A restored cluster never continues the history that it was restored from, even if it has the same IDs. */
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
 * New writes raise the revision, and a restore may keep all IDs. So the `earlier` finding stays until the cluster has
 * the last saved change, or has more revisions than its own writes can explain.
 */
function dataLossOf({ cluster, histories }: Situation, earlier: DataLoss | undefined): DataLoss | undefined {
  const { revision, hasStartedEmpty, matches, minStartRevision = 0 } = cluster;
  const firsts = histories.flatMap(({ firstRevision }) => firstRevision ?? []);
  if (firsts.length === 0 || hasStartedEmpty === false) return undefined;
  // A backup that began with its cluster includes the empty revision, so the comparison with `firsts` below would miss
  // an empty cluster.
  const lacksAllWrites = revision === EMPTY_REVISION && histories.some(({ lastRevision }) => lastRevision > revision);
  if (hasStartedEmpty === true || lacksAllWrites) return { maxStartRevision: 0 };
  // The cluster may have been restored from a snapshot that is too old. Set the bound so that a later call does not
  // mistake that restore for a recovery.
  if (revision < Math.min(...firsts)) return { maxStartRevision: minStartRevision > 0 ? revision : 0 };
  if (earlier === undefined || matches !== undefined) return undefined;
  return minStartRevision > earlier.maxStartRevision ? undefined : earlier;
}
