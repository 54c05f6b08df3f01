/**
 * Formats and parses the names of the files in a backup folder. Each name describes the file's content, so the folder
 * needs no index file. An index could be out of date in a copy of the folder. Numbers are padded with zeros, so that
 * the names sort in numeric order.
 */
import { idFromHex, idToHex } from "@quorate/base";
import { type Lineage, lineageFromJson, lineageToJson } from "@quorate/control";
import { BackupError } from "../errors.ts";

/** Only encrypted backups use format 2, so that earlier releases can still read unencrypted backups. */
const [CLEAR_FORMAT, FORMAT] = [1, 2];
export const IDENTITY_NAME = "backup.json";

export type Identity = {
  /**
   * The random name of this series of backup files. It is in every file name, so backups that are copied into one
   * folder stay distinct.
   */
  readonly history: string;
  readonly clusterId: bigint;
  /** The random ID of the cluster's data, which changes with each restore. Undefined if the cluster reported none. */
  readonly historyId?: bigint | undefined;
  /** The members' peer URLs. They help to recognize the cluster if a restore has changed the cluster ID. */
  readonly peerUrls?: readonly string[] | undefined;
  /** The public keys to which the files are encrypted, sorted. The list is empty if the keys are not known. */
  readonly recipients?: readonly string[] | undefined;
  readonly lineage?: Lineage | undefined;
  /** The retention of the last run that wrote this series. Releases up to 0.7.0 neither write nor keep this field. */
  readonly retentionMs?: number | undefined;
  /** Set if `backup.json` is lost, and this identity was reconstructed from the file names. */
  readonly isAnonymous?: boolean | undefined;
};

/** The revisions from `after + 1` to `last`. The span is empty if `after` equals `last`. */
export type Span = { readonly after: number; readonly last: number };

type File = { readonly name: string; readonly bytes: number };

/** A snapshot file. The cluster had reached `revision` at `timeMs`. */
export type Snapshot = File & { readonly revision: number; readonly timeMs: number };

/** The revisions that a segment of the change log holds, and the times of its earliest and latest records. */
export type Extent = Span & { readonly fromMs: number; readonly toMs: number };

/**
 * A file of the change log. An open segment is later replaced by a finished segment. In a folder, the open segment is a
 * growing file, and `bytes` counts only its complete blocks. In a bucket, each of its blocks is a separate object,
 * called a piece.
 */
export type Segment = File & Extent & { readonly sequence: number; readonly isOpen: boolean };

/**
 * Revisions that the backup could not save, because the cluster had already compacted them or could not send them.
 * `timeMs` is when the backup noticed the gap.
 */
export type Gap = Span & { readonly name: string; readonly timeMs: number };

export type NamedFile = { readonly history: string } & (
  | { readonly kind: "snapshot"; readonly snapshot: Snapshot }
  | { readonly kind: "segment"; readonly segment: Segment }
  | { readonly kind: "open"; readonly sequence: number }
  | { readonly kind: "gap"; readonly gap: Gap }
);

const NAME = /^(snapshot|changes|gap)-([\da-f]{8})((?:-\d{1,16})+)((?:-\d{8}T\d{6}\.\d{3}Z)*)\.([a-z.]+)$/;

export function historyFolderName(number: number): string {
  return `history-${String(number).padStart(4, "0")}`;
}

export function parseHistoryFolder(name: string): number | undefined {
  const number = Number(/^history-(\d{1,9})$/.exec(name)?.[1]);
  return number > 1 && historyFolderName(number) === name ? number : undefined;
}

export function snapshotName({ history, recipients }: Identity, revision: number, timeMs: number): string {
  return `snapshot-${history}-${revisionText(revision)}-${timeText(timeMs)}.${recipients ? "db.age" : "db"}`;
}

export function isEncrypted({ name }: Snapshot): boolean {
  return name.endsWith(".age");
}

/** The start of a segment's name, whether it is open or finished. */
export function segmentStem(history: string, sequence: number): string {
  return `changes-${history}-${String(sequence).padStart(8, "0")}`;
}

export function openSegmentName(history: string, sequence: number): string {
  return `${segmentStem(history, sequence)}.open`;
}

export function segmentName(
  history: string,
  sequence: number,
  extent: Extent,
  suffix: "seg" | "piece" = "seg",
): string {
  const times = `${timeText(extent.fromMs)}-${timeText(extent.toMs)}`;
  return `${segmentStem(history, sequence)}-${spanText(extent)}-${times}.${suffix}`;
}

export function gapName(history: string, span: Span, timeMs: number): string {
  return `gap-${history}-${spanText(span)}-${timeText(timeMs)}.txt`;
}

/** Parses the name of a backup file. Returns undefined for other files, such as a sync tool's temporary files. */
export function parseName(name: string, bytes: number): NamedFile | undefined {
  const [, kind, history = "", numberPart = "", timePart = "", suffix] = NAME.exec(name) ?? [];
  const numbers = numberPart.split("-").slice(1).map(Number);
  const times = timePart.split("-").slice(1).map(parseTime);
  if (![...numbers, ...times].every(Number.isSafeInteger)) return undefined;
  const [[a = 0, b = 0, c = 0], [timeMs = 0, toMs = 0]] = [numbers, times];
  switch (`${kind}.${suffix} ${numbers.length} ${times.length}`) {
    case "snapshot.db 1 1":
    case "snapshot.db.age 1 1":
      return { history, kind: "snapshot", snapshot: { name, bytes, revision: a, timeMs } };
    case "changes.seg 3 2":
    case "changes.piece 3 2": {
      const segment = { name, bytes, sequence: a, after: b, last: c, fromMs: timeMs, toMs, isOpen: suffix === "piece" };
      return { history, kind: "segment", segment };
    }
    case "changes.open 1 0":
      return { history, kind: "open", sequence: a };
    case "gap.txt 2 1":
      return { history, kind: "gap", gap: { name, after: a, last: b, timeMs } };
    default:
      return undefined;
  }
}

export function encodeIdentity(identity: Identity): string {
  const { history, clusterId, historyId, peerUrls, recipients, retentionMs } = identity;
  const lineage = identity.lineage && lineageToJson(identity.lineage);
  const ids = { clusterId: idToHex(clusterId), historyId: historyId === undefined ? undefined : idToHex(historyId) };
  const format = recipients === undefined ? CLEAR_FORMAT : FORMAT;
  return `${JSON.stringify({ format, history, ...ids, peerUrls, recipients, lineage, retentionMs })}\n`;
}

/**
 * Parses the content of `backup.json`.
 * @throws BackupError with `path` in its message.
 */
export function decodeIdentity(text: string, path: string): Identity {
  const { format, history, clusterId: hex, historyId, retentionMs: retention, ...lists } = objectOf(text);
  if (typeof format === "number" && format > FORMAT)
    throw new BackupError(
      "NotABackup",
      `${path} has format ${format}, and this version reads ${FORMAT}: upgrade Quorate`,
    );
  const clusterId = typeof hex === "string" ? idFromHex(hex) : undefined;
  const [peerUrls, recipients] = [lists["peerUrls"], lists["recipients"]].map(textsOf);
  const hasFormat = format === (recipients === undefined ? CLEAR_FORMAT : FORMAT);
  if (!hasFormat || typeof history !== "string" || !/^[\da-f]{8}$/.test(history) || clusterId === undefined)
    throw new BackupError("Damaged", `${path} is damaged: it must have a format, a history and a clusterId`);
  const id = typeof historyId === "string" ? idFromHex(historyId) : undefined;
  const lineage = lists["lineage"] === undefined ? undefined : lineageFromJson(lists["lineage"]);
  const retentionMs = typeof retention === "number" && retention > 0 ? retention : undefined;
  return { history, clusterId, historyId: id, peerUrls, recipients, lineage, retentionMs };
}

function textsOf(json: unknown): string[] | undefined {
  return Array.isArray(json) && json.length > 0 ? json.map(String) : undefined;
}

/** Parses a JSON object. Returns an empty object if the text is not valid JSON. */
export function objectOf(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(text) as object) };
  } catch {
    return {};
  }
}

function revisionText(revision: number): string {
  return String(revision).padStart(12, "0");
}

function spanText({ after, last }: Span): string {
  return `${revisionText(after)}-${revisionText(last)}`;
}

/** Formats a time for a file name, without the colons that Windows forbids. */
function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString().replaceAll(/[-:]/g, "");
}

function parseTime(text: string): number {
  return Date.parse(text.replace(/^(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
}
