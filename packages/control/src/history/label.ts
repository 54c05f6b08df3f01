/**
 * Defines the label that a member sends with every request to a peer, and decides whether two labels conflict. Labels
 * conflict if their members belong to different histories. A history is one lifetime of a cluster's data. Each
 * bootstrap, restore or --force-new-cluster begins a new history.
 *
 * Comparing history IDs is not enough, because a new data directory has no ID yet. If member A has no ID, it still
 * conflicts with member B in two cases:
 *
 * - A's data and B's data began at different revisions.
 * - B has seen A store an ID, so A's data directory must have been replaced since.
 *
 * The current labels of one history never conflict, because the rules use only facts that were durable before they were
 * sent. The label of a request that was sent before A had its ID can conflict, if the request arrives late.
 */
import { idFromHex, idToHex } from "@quorate/base";
import { fieldsOf } from "../repair/json-fields.ts";
import { type HistoryRecord, historyFromJson, historyToJson, type KnownHistory } from "./record.ts";

/** The request header that carries the sender's `HistoryLabel`. etcd and earlier releases neither send nor read it. */
export const HISTORY_HEADER = "x-quorate-history";

export type HistoryLabel = { readonly clusterId: bigint; readonly memberId: bigint; readonly history: HistoryRecord };

/** Formats the label as ASCII JSON, which is a valid header value. */
export function formatLabel({ clusterId, memberId, history }: HistoryLabel): string {
  return JSON.stringify({ cluster: idToHex(clusterId), member: idToHex(memberId), ...historyToJson(history) });
}

export function parseLabel(text: unknown): HistoryLabel | undefined {
  const fields = fieldsOf(text);
  const [clusterId, memberId] = [fields["cluster"], fields["member"]].map((hex) => idFromHex(String(hex)));
  const history = historyFromJson(fields);
  if (clusterId === undefined || memberId === undefined || history === undefined) return undefined;
  return { clusterId, memberId, history };
}

/**
 * Returns true if two members have the same cluster ID, but their data comes from different bootstraps, restores or
 * uses of --force-new-cluster. Different cluster IDs are refused elsewhere.
 */
export function conflicts(a: HistoryLabel, b: HistoryLabel): boolean {
  if (a.clusterId !== b.clusterId) return false;
  if (a.history.kind === "known" && b.history.kind === "known") return a.history.id !== b.history.id;
  return beganDifferently(a.history, b.history) || lacksStoredId(a, b) || lacksStoredId(b, a);
}

/**
 * Returns true if the first member has no history ID, although the second member has seen it store one. The first
 * member's data directory must then have been replaced.
 */
export function lacksStoredId({ memberId, history }: HistoryLabel, { history: peer }: HistoryLabel): boolean {
  const isWithoutId = history.kind === "new" || history.kind === "unmarked";
  return isWithoutId && peer.kind === "known" && peer.holders.includes(memberId);
}

function beganDifferently(a: HistoryRecord, b: HistoryRecord): boolean {
  const [first, second] = [firstRevision(a), firstRevision(b)];
  return first !== undefined && second !== undefined && first !== second;
}

/**
 * Returns true if the peer may still be waiting for this member's history ID. If a member fails right after it
 * generates the ID, its peers stay without an ID until it returns.
 */
function waitsForId(peer: HistoryRecord | undefined, { origin, holders }: KnownHistory): boolean {
  if (holders.length > 0) return false;
  return peer?.kind === "new" ? peer.origin === origin : peer?.kind === "unmarked" && origin === "upgrade";
}

/** Returns the revision with which the cluster's data began: 0 for an empty start, or undefined if it is unknown. */
function firstRevision(record: HistoryRecord): number | undefined {
  if (record.kind === "learning" || record.kind === "unmarked") return undefined;
  return record.origin === "bootstrap" ? 0 : record.revision;
}

/**
 * Returns true if a repair may replace the data of `own` with the data of `source`. A repair discards data, so this
 * test is stricter than `conflicts`.
 * @param source Undefined if the source runs an earlier release.
 * @param hasServedThere Whether the source's data shows that this member has served in the source's cluster.
 */
export function mayCopyFrom(own: HistoryLabel, source: HistoryLabel | undefined, hasServedThere = false): boolean {
  if (source !== undefined && conflicts(own, source)) return false;
  const theirs = source?.history;
  if (own.history.kind === "known")
    return theirs?.kind === "known" || (hasServedThere && waitsForId(theirs, own.history));
  // A directory from etcd or an earlier release ("unmarked") may hold the real data of a cluster that has since
  // restarted empty. So a source with a history ID may overwrite it only if the source got that ID in an upgrade.
  if (own.history.kind !== "unmarked" || theirs?.kind !== "known") return true;
  return theirs.origin === "upgrade";
}
