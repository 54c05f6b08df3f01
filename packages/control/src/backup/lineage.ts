/**
 * Decides which history a restore uses. A history consists of the snapshots and the change log that a writer
 * (`quorate backup run`) has saved from one cluster. A restored cluster gets a new history, so one backup location can
 * hold several histories.
 *
 * The newest history is not always the right choice. It may come from a drill, in which a copy was restored as a test
 * while the original cluster kept running. A running cluster's change log grows even while the cluster is idle. So the
 * original's log keeps growing after a drill, but not after a real recovery.
 *
 * To detect such growth, each new history stores a lineage. The lineage names the histories that the new history
 * replaces, and records where their logs ended. A history with data is in one of three states:
 *
 * - Dismissed: an operator has ended the history with --take-over. This state is final.
 * - Replaced: a later history's lineage names this history. If this history's log grows afterwards, the history becomes
 *   current again. A later history without a lineage replaces all earlier histories.
 * - Current: the history is neither dismissed nor replaced.
 *
 * If several histories are current, the location is in doubt, and an operator must choose. See docs/adr/0012.
 */
import { idFromHex, idToHex } from "@quorate/base";
import { fieldsOf, wholeOf } from "../repair/json-fields.ts";

/**
 * Records where the change log of the backup named `history` ended at some time. If the log grows later, its cluster
 * was still running. The field names are stored in JSON and sent to peers.
 */
export type LogObservation = {
  readonly history: string;
  /** When the cluster last responded to the backup process, by that process's clock. */
  readonly answeredMs: number;
  /** When the backup's files were listed, by the clock of the process that listed them. */
  readonly seenMs: number;
};

/** A history (series of backup files) that a later history has replaced, and where its log ended at that time. */
export type ReplacedHistory = LogObservation & {
  readonly historyId: bigint | undefined;
  /** True if an operator replaced this backup with --take-over. It then stays replaced even if its cluster returns. */
  readonly isDismissed: boolean;
};

export type Lineage = {
  /** The name of the earlier series of backup files that this series continues, for example after a restore. */
  readonly parent: string | undefined;
  /**
   * The series of backup files that this series replaces, oldest first. The list includes the parent's list, which
   * would otherwise be lost when the parent's files expire.
   */
  readonly replaced: readonly ReplacedHistory[];
};

/** Describes a history: a series of snapshots and changes from one cluster. Lists of histories are newest first. */
export type SavedHistory = {
  readonly history: string;
  /** The cluster's ID, or 0 if it is unknown. */
  readonly clusterId: bigint;
  readonly historyId?: bigint | undefined;
  readonly peerUrls?: readonly string[] | undefined;
  /**
   * Says which earlier histories this history replaces. A history without a lineage replaces all earlier histories. The
   * first history at a location has no lineage, and neither do histories begun by release 0.2.0.
   */
  readonly lineage?: Lineage | undefined;
  /** True if `backup.json` is lost, so that the cluster's IDs and `lineage` are unknown. */
  readonly isAnonymous?: boolean | undefined;
  /** Gives the oldest revision that can be restored, if there is one. */
  readonly firstRevision: number | undefined;
  /** The last saved revision, or 0 if nothing has been saved. */
  readonly lastRevision: number;
  /** The time of the oldest snapshot or log segment. */
  readonly firstSavedMs?: number | undefined;
  /** When the cluster last responded to the backup writer, or 0 without a log. It also advances in an idle cluster. */
  readonly answeredMs: number;
};

/**
 * How a backup process's history (series of files) relates to the other histories at its location.
 * - `sole`: all other histories have been replaced. Only then may the process delete expired files.
 * - `contested`: another history has not been replaced, so an operator must choose between them.
 * - `ended`: this history has been replaced for good, and the process stops writing to it.
 */
export type Standing = "sole" | "contested" | "ended";

/** A backup process may finish uploads after its cluster is lost. They extend the change log by less than this time. */
export const LATE_UPLOAD_MS = 30_000;

export function observeLog({ history, answeredMs }: SavedHistory, seenMs: number): LogObservation {
  return { history, answeredMs, seenMs };
}

/**
 * Returns true if the cluster has responded to its backup process since `observation` was made. `answeredMs` is the
 * time at which the change log now ends.
 *
 * If the log's end has moved by more than `lateMs`, the cluster has responded. A smaller move could come from a delayed
 * upload, so it counts only if the new end is later than `observation.seenMs`. Only this last check compares the clocks
 * of two hosts.
 */
export function hasAnsweredSince(
  observation: LogObservation,
  answeredMs: number,
  lateMs: number = LATE_UPLOAD_MS,
): boolean {
  if (answeredMs === 0) return false;
  if (Math.abs(answeredMs - observation.answeredMs) > lateMs) return true;
  return observation.answeredMs <= observation.seenMs && observation.seenMs < answeredMs;
}

/**
 * Returns the histories (series of backup files) that have data and that no later history has replaced. If there are
 * several, an operator must choose which to restore.
 */
export function currentHistories<H extends SavedHistory>(histories: readonly H[]): H[] {
  return notReplaced(histories.filter(({ lastRevision }) => lastRevision > 0));
}

/**
 * Returns whether the series of backup files named `own` is the only valid series, competes with another, or has been
 * replaced. Other series are ignored if they have no data.
 */
export function standingOf(own: string, histories: readonly SavedHistory[]): Standing {
  const counted = histories.filter(({ history, lastRevision }) => lastRevision > 0 || history === own);
  if (isDismissed(own, histories) || isReplacedImplicitly(own, counted)) return "ended";
  return notReplaced(counted).every(({ history }) => history === own) ? "sole" : "contested";
}

/** Returns the backup series `last`, then the series that it continues (its parent), and so on. */
export function ancestryOf<H extends SavedHistory>(last: H, histories: readonly H[]): H[] {
  const ancestry = [last];
  for (const earlier of histories.slice(histories.indexOf(last) + 1)) {
    const { lineage } = ancestry.at(-1)!;
    if (lineage === undefined || lineage.parent === earlier.history) ancestry.push(earlier);
  }
  return ancestry;
}

export type RestoreChoice<H> =
  /** A restore uses the first history in `ancestry` that has a snapshot. The list is empty if nothing was saved. */
  | { readonly kind: "chosen"; readonly ancestry: readonly H[] }
  | { readonly kind: "doubt" | "notCurrent"; readonly current: readonly H[] };

/**
 * Chooses the history to restore. A `name` that refers to a replaced history is refused, because the flag may have been
 * left in a manifest after an earlier recovery.
 */
export function chooseForRestore<H extends SavedHistory>(histories: readonly H[], name?: string): RestoreChoice<H> {
  const current = currentHistories(histories);
  if (name === undefined && current.length > 1) return { kind: "doubt", current };
  // `name` may be the name of the backup series, or the history ID that the cluster's members print in their logs.
  const chosen = current.find(({ history, historyId }) =>
    [undefined, history, idToHex(historyId ?? 0n)].includes(name),
  );
  if (chosen !== undefined) return { kind: "chosen", ancestry: ancestryOf(chosen, histories) };
  return name === undefined ? { kind: "chosen", ancestry: [] } : { kind: "notCurrent", current };
}

/**
 * Finds the backup of the cluster that a restore would replace, and returns where its change log ends now. The restored
 * cluster stores the result. If that log grows later, the original cluster is still running.
 */
export function sourceOf(
  restored: string,
  histories: readonly SavedHistory[],
  nowMs: number,
): LogObservation | undefined {
  const current = currentHistories(histories);
  const descends = (one: SavedHistory): boolean =>
    ancestryOf(one, histories).some(({ history }) => history === restored);
  const original = current.findLast(descends) ?? current[0];
  return original && observeLog(original, nowMs);
}

/** Collects the entries of `lineage.replaced` from all of `histories`, oldest first. */
export function replacedIn(histories: readonly SavedHistory[]): ReplacedHistory[] {
  return histories.toReversed().flatMap(({ lineage }) => lineage?.replaced ?? []);
}

export function isDismissed(name: string, histories: readonly SavedHistory[]): boolean {
  return replacedIn(histories).some((one) => one.history === name && one.isDismissed);
}

function notReplaced<H extends SavedHistory>(histories: readonly H[]): H[] {
  const records = replacedIn(histories);
  const isReplaced = ({ history, answeredMs }: H): boolean =>
    records.some((one) => one.history === history && (one.isDismissed || !hasAnsweredSince(one, answeredMs)));
  return histories.filter((one) => !isReplaced(one) && !isReplacedImplicitly(one.history, histories));
}

/**
 * Returns true if a later history has no `lineage`, and so replaces all earlier histories.
 *
 * A later history also lacks a lineage if its `backup.json` is lost. Such a history may come from a drill. It replaces
 * the named history only if the named history's log had already ended when the later history began.
 */
function isReplacedImplicitly(name: string, histories: readonly SavedHistory[]): boolean {
  const at = histories.findIndex(({ history }) => history === name);
  const replaces = ({ lineage, isAnonymous, firstSavedMs = Infinity }: SavedHistory): boolean =>
    lineage === undefined && !(isAnonymous === true && histories[at]!.answeredMs > firstSavedMs);
  return at > 0 && histories.slice(0, at).some(replaces);
}

export function observationFromJson(json: unknown): LogObservation | undefined {
  const { history, answeredMs, seenMs } = fieldsOf(json);
  if (typeof history !== "string" || !/^\w{1,32}$/.test(history)) return undefined;
  return { history, answeredMs: wholeOf(answeredMs), seenMs: wholeOf(seenMs) };
}

export function lineageToJson({ parent, replaced }: Lineage): object {
  const hexOf = (id: bigint | undefined): string | undefined => (id === undefined ? undefined : idToHex(id));
  return { parent, replaced: replaced.map((one) => ({ ...one, historyId: hexOf(one.historyId) })) };
}

/**
 * Parses the `lineage` field of `backup.json`. An unreadable entry of `replaced` is dropped. The backup that it named
 * then no longer counts as replaced, so an operator must choose which backup to restore.
 */
export function lineageFromJson(json: unknown): Lineage {
  const { parent, replaced } = fieldsOf(json);
  const records = (Array.isArray(replaced) ? replaced : []).flatMap((one: unknown) => {
    const [observation, fields] = [observationFromJson(one), fieldsOf(one)];
    const historyId = idFromHex(String(fields["historyId"]));
    return observation === undefined ? [] : { ...observation, historyId, isDismissed: fields["isDismissed"] === true };
  });
  return { parent: typeof parent === "string" ? parent : undefined, replaced: records };
}
