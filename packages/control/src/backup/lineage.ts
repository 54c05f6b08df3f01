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
  /** When its cluster had last answered its writer, by the writer's clock. */
  readonly answeredMs: number;
  /** When it was listed, by the reader's clock. */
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
  /** Includes what the parent had replaced, so that this outlasts the retention. The oldest is first. */
  readonly replaced: readonly ReplacedHistory[];
};

/** Describes one history of a location. In every list of them the newest is first. */
export type SavedHistory = {
  readonly history: string;
  /** Is 0 if it is not known. */
  readonly clusterId: bigint;
  readonly historyId?: bigint | undefined;
  readonly peerUrls?: readonly string[] | undefined;
  /** A first history has none, nor has one that 0.2.0 began. Such a history replaces all before it. */
  readonly lineage?: Lineage | undefined;
  /** The file that says which cluster the history belongs to is lost, and its lineage with it. */
  readonly isAnonymous?: boolean | undefined;
  /** Gives the oldest revision that can be restored, if there is one. */
  readonly firstRevision: number | undefined;
  /** Is 0 while nothing has been saved. */
  readonly lastRevision: number;
  /** The time of its oldest file. */
  readonly firstSavedMs?: number | undefined;
  /** An idle cluster answers too. This is 0 without a log. */
  readonly answeredMs: number;
};

/** A writer deletes files only while its history is the `sole` current one, and leaves one that has `ended`. */
export type Standing = "sole" | "contested" | "ended";

/** What a writer still uploads after the loss of its cluster extends the log by less than this. */
export const LATE_UPLOAD_MS = 30_000;

export function observeLog({ history, answeredMs }: SavedHistory, seenMs: number): LogObservation {
  return { history, answeredMs, seenMs };
}

/**
 * Whether a log that now ends at `answeredMs` shows that its cluster has run since the observation. Two clocks are
 * compared only if the log has grown so little that a late upload could explain it.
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

/** Tells the writer of the history `own` whether others are current too. Its own counts even while it has no data. */
export function standingOf(own: string, histories: readonly SavedHistory[]): Standing {
  const counted = histories.filter(({ history, lastRevision }) => lastRevision > 0 || history === own);
  if (isDismissed(own, histories) || isReplacedImplicitly(own, counted)) return "ended";
  return notReplaced(counted).every(({ history }) => history === own) ? "sole" : "contested";
}

/** Returns the history and those that it continues. */
export function ancestryOf<H extends SavedHistory>(last: H, histories: readonly H[]): H[] {
  const ancestry = [last];
  for (const earlier of histories.slice(histories.indexOf(last) + 1)) {
    const { lineage } = ancestry.at(-1)!;
    if (lineage === undefined || lineage.parent === earlier.history) ancestry.push(earlier);
  }
  return ancestry;
}

export type RestoreChoice<H> =
  /** A restore uses the first of these that has a snapshot. There are none if nothing has been saved. */
  | { readonly kind: "chosen"; readonly ancestry: readonly H[] }
  | { readonly kind: "doubt" | "notCurrent"; readonly current: readonly H[] };

/** A name that is no longer current is refused, because a flag may stay in a manifest until the next disaster. */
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

/** Returns what a restored cluster remembers: the current history whose place it would take. */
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
 * Whether a later history has no lineage, and so replaces this one. One that has lost its lineage may be a drill's,
 * so it does not replace a history that was saved beside it.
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

/** A record that cannot be read replaces nothing, which leaves the location in doubt. */
export function lineageFromJson(json: unknown): Lineage {
  const { parent, replaced } = fieldsOf(json);
  const records = (Array.isArray(replaced) ? replaced : []).flatMap((one: unknown) => {
    const [observation, fields] = [observationFromJson(one), fieldsOf(one)];
    const historyId = idFromHex(String(fields["historyId"]));
    return observation === undefined ? [] : { ...observation, historyId, isDismissed: fields["isDismissed"] === true };
  });
  return { parent: typeof parent === "string" ? parent : undefined, replaced: records };
}
