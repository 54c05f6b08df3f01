/**
 * Defines the history record and its JSON format. The record says which history a data directory belongs to. A history
 * is one lifetime of a cluster's data. Each bootstrap, restore or --force-new-cluster begins a new history. See
 * docs/adr/0008.
 */
import { crc32c, idFromHex, idToHex } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { type LogObservation, observationFromJson } from "../backup/lineage.ts";
import { fieldsOf, textsOf, wholeOf } from "../repair/json-fields.ts";

/** The events that give a cluster's data a new ID. In an `upgrade`, the data comes from etcd or an earlier release. */
const ORIGINS = ["bootstrap", "restore", "force-new-cluster", "upgrade"] as const;
export type HistoryOrigin = (typeof ORIGINS)[number];

/** How and when the cluster's data originated: by a bootstrap, a restore, --force-new-cluster or an upgrade. */
export type Beginning = {
  readonly origin: HistoryOrigin;
  /** The time of the event in `origin`, as ISO 8601. Members base no decision on this time. */
  readonly since: string;
  /** The revision at which the restored cluster started. */
  readonly revision?: number | undefined;
  /** After --restore-from, the time up to which the backup had the cluster's data, in milliseconds since 1970. */
  readonly savedMs?: number | undefined;
  /** The backup that was restored, and where its log ended at that time. */
  readonly source?: LogObservation | undefined;
  /**
   * True if the history ID was given to existing data in an upgrade, and the raft log showed no restore. Clients may
   * know the same data under an earlier ID.
   */
  readonly isContinued?: true | undefined;
};

export type KnownHistory = Beginning & {
  readonly kind: "known";
  readonly id: bigint;
  /**
   * The other members that have stored this ID. If such a member appears without the ID, its directory was replaced.
   */
  readonly holders: readonly bigint[];
};

export type HistoryRecord =
  | KnownHistory
  /** Created by a bootstrap or a restore, whose members have not agreed on an ID yet. */
  | (Beginning & { readonly kind: "new" })
  /** The member will adopt the ID of its peers, because it has just joined or its record was damaged. */
  | { readonly kind: "learning" }
  /** There is no record: etcd or an earlier release created the directory. */
  | { readonly kind: "unmarked" };

export const LEARNING: HistoryRecord = { kind: "learning" };
export const UNMARKED: HistoryRecord = { kind: "unmarked" };

/** Returns the history record after --force-new-cluster. The cluster has one member, so the ID needs no agreement. */
export function forcedHistory(id: bigint, since: string): KnownHistory {
  return { kind: "known", id, origin: "force-new-cluster", since, holders: [] };
}

export function historyToJson(record: HistoryRecord): Readonly<Record<string, unknown>> {
  if (record.kind === "learning" || record.kind === "unmarked") return { kind: record.kind };
  const { kind, origin, since, revision, savedMs, source, isContinued } = record;
  const begun = { origin, since, revision, savedMs, source, isContinued };
  if (kind === "new") return { kind, ...begun };
  return { kind, id: idToHex(record.id), ...begun, holders: record.holders.map(idToHex) };
}

export function historyFromJson(json: unknown): HistoryRecord | undefined {
  const fields = fieldsOf(json);
  const { kind } = fields;
  if (kind === "learning" || kind === "unmarked") return { kind };
  const origin = ORIGINS.find((known) => known === fields["origin"]);
  const since = String(fields["since"]);
  if (origin === undefined || !/^[\d:.TZ+-]{1,40}$/.test(since)) return undefined;
  const source = observationFromJson(fields["source"]);
  const savedMs = wholeOf(fields["savedMs"]);
  const begun = {
    origin,
    since,
    revision: wholeOf(fields["revision"]) || undefined,
    ...(savedMs > 0 && { savedMs }),
    ...(source && { source }),
    ...(fields["isContinued"] === true && { isContinued: true as const }),
  };
  if (kind === "new") return { kind, ...begun };
  const id = idFromHex(String(fields["id"]));
  if (kind !== "known" || !id) return undefined;
  return { kind, id, ...begun, holders: textsOf(fields["holders"]).flatMap((hex) => idFromHex(hex) ?? []) };
}

/** The content of `member/history.json`. */
export function formatHistoryFile(record: HistoryRecord): string {
  const history = historyToJson(record);
  return `${JSON.stringify({ ...history, checksum: checksumOf(history) })}\n`;
}

/** Returns undefined if the file is damaged. The checksum also covers unknown fields from later releases. */
export function parseHistoryFile(text: string): HistoryRecord | undefined {
  const { checksum, ...history } = fieldsOf(text);
  return checksum === checksumOf(history) ? historyFromJson(history) : undefined;
}

function checksumOf(history: Readonly<Record<string, unknown>>): number {
  return crc32c(encodeUtf8(JSON.stringify(history)));
}

/** Describes the history in a phrase that can follow "this directory holds" in a message. */
export function describeHistory(record: HistoryRecord): string {
  if (record.kind === "unmarked") return "a history without an ID, begun by etcd or an earlier release";
  if (record.kind === "learning") return "a history whose ID it has not learned yet";
  const name = record.kind === "known" ? `history ${idToHex(record.id)}` : "a history without an ID yet";
  return `${name} (${eventOf(record)} at ${record.since})`;
}

function eventOf({ origin, revision }: Beginning): string {
  switch (origin) {
    case "bootstrap":
      return "started empty";
    case "restore":
      return `restored to revision ${revision}`;
    case "force-new-cluster":
      return "begun by --force-new-cluster";
    case "upgrade":
      return "older than its ID, which it got";
  }
}
