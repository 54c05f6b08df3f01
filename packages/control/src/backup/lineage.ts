/**
 * Decides which history at a backup's location a restore uses. A history is the snapshots and the change log that a
 * writer (`quorate backup run`) has saved from one cluster. A restored cluster begins another one beside it.
 *
 * Taking the newest history would be wrong: it may come from a drill, a copy that was restored as a test while the
 * original kept running. Only the original's log tells a drill from a recovery, because the log of a running cluster
 * grows even while it is idle. So each new history has a lineage, which names the histories that it replaces and
 * records where their logs ended.
 *
 *     a history is  if
 *     dismissed     an operator has ended it with --take-over. This is final.
 *     replaced      a lineage names it and its log has not grown since, or a later history has no lineage.
 *     current       it has data, and is neither of these. A replaced history whose log grows is current again.
 *
 * If several histories are current, the location is in doubt, and an operator must choose. See docs/adr/0012.
 */
import { idFromHex, idToHex } from "@quorate/base";
import { fieldsOf, wholeOf } from "../repair/json-fields.ts";

/** Says where the log of a history ended when it was listed. The field names are stored in JSON and sent to peers. */
export type LogObservation = {
  readonly history: string;
  /** When the cluster last responded to the history's backup writer, by the writer's clock. */
  readonly answeredMs: number;
  /** When the history's files were listed, by the reader's clock. */
  readonly seenMs: number;
};

/** The record, in a lineage, of a history and of the end of its log at the time when it was replaced. */
export type ReplacedHistory = LogObservation & {
  readonly historyId: bigint | undefined;
  /** An operator has ended the history with --take-over, so it never becomes current again. */
  readonly isDismissed: boolean;
};

export type Lineage = {
  /** Names the history that this one continues. */
  readonly parent: string | undefined;
  /**
   * The replaced histories, oldest first. The parent's records are copied here, so that they survive when the retention
   * deletes the parent.
   */
  readonly replaced: readonly ReplacedHistory[];
};

/** Describes one history at a backup location. Lists of histories are always sorted newest first. */
export type SavedHistory = {
  readonly history: string;
  /** The cluster's ID, or 0 if it is unknown. */
  readonly clusterId: bigint;
  readonly historyId?: bigint | undefined;
  readonly peerUrls?: readonly string[] | undefined;
  /**
   * Missing in the first history of a location, and in histories that release 0.2.0 began. A history without a lineage
   * replaces all earlier histories.
   */
  readonly lineage?: Lineage | undefined;
  /** The file that says which cluster the history belongs to is lost, and its lineage with it. */
  readonly isAnonymous?: boolean | undefined;
  /** Gives the oldest revision that can be restored, if there is one. */
  readonly firstRevision: number | undefined;
  /** The last saved revision, or 0 if nothing has been saved. */
  readonly lastRevision: number;
  /** The time of its oldest file. */
  readonly firstSavedMs?: number | undefined;
  /** When the cluster last responded to the backup writer, or 0 without a log. It also advances in an idle cluster. */
  readonly answeredMs: number;
};

/**
 * Whether a writer's history is the only current history (`sole`), other histories are current (`contested`), or it has
 * been replaced for good (`ended`). A writer deletes files only if `sole`, and stops using an `ended` history.
 */
export type Standing = "sole" | "contested" | "ended";

/** A writer may finish uploads after its cluster is lost. They extend the log by less than this time. */
export const LATE_UPLOAD_MS = 30_000;

export function observeLog({ history, answeredMs }: SavedHistory, seenMs: number): LogObservation {
  return { history, answeredMs, seenMs };
}

/**
 * Whether a log that now ends at `answeredMs` shows that its cluster has run since the observation. The writer's clock
 * is compared with the reader's only if the log has grown so little that a late upload could explain it.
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

/** Returns the histories that nothing has replaced. The location is in doubt if there are several. */
export function currentHistories<H extends SavedHistory>(histories: readonly H[]): H[] {
  return notReplaced(histories.filter(({ lastRevision }) => lastRevision > 0));
}

/** Returns the standing of the history named `own`. Histories without data are ignored, except for `own`. */
export function standingOf(own: string, histories: readonly SavedHistory[]): Standing {
  const counted = histories.filter(({ history, lastRevision }) => lastRevision > 0 || history === own);
  if (isDismissed(own, histories) || isReplacedImplicitly(own, counted)) return "ended";
  return notReplaced(counted).every(({ history }) => history === own) ? "sole" : "contested";
}

/** Returns `last` and its ancestors, newest first. */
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
 * Chooses the history to restore. A `name` that is no longer current is refused, because it may come from a flag that
 * was left in a manifest after an earlier recovery.
 */
export function chooseForRestore<H extends SavedHistory>(histories: readonly H[], name?: string): RestoreChoice<H> {
  const current = currentHistories(histories);
  if (name === undefined && current.length > 1) return { kind: "doubt", current };
  // Members log the history ID, and messages show it beside the name, so either selects a history.
  const chosen = current.find(({ history, historyId }) =>
    [undefined, history, idToHex(historyId ?? 0n)].includes(name),
  );
  if (chosen !== undefined) return { kind: "chosen", ancestry: ancestryOf(chosen, histories) };
  return name === undefined ? { kind: "chosen", ancestry: [] } : { kind: "notCurrent", current };
}

/**
 * Returns the source that a restored cluster records: the current history that the cluster would replace, and where
 * that history's log ends now.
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

/** Returns all records of replaced histories, the oldest first. */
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
 * Whether the named history is replaced by a later history that has no lineage. If the later history has merely lost
 * its lineage, it may come from a test restore, so it does not replace a history that was written concurrently.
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

/** Parses a lineage. Unreadable records are dropped, so their histories stay current and an operator must choose. */
export function lineageFromJson(json: unknown): Lineage {
  const { parent, replaced } = fieldsOf(json);
  const records = (Array.isArray(replaced) ? replaced : []).flatMap((one: unknown) => {
    const [observation, fields] = [observationFromJson(one), fieldsOf(one)];
    const historyId = idFromHex(String(fields["historyId"]));
    return observation === undefined ? [] : { ...observation, historyId, isDismissed: fields["isDismissed"] === true };
  });
  return { parent: typeof parent === "string" ? parent : undefined, replaced: records };
}
