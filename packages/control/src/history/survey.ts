/**
 * Defines the peer endpoint at which members compare their histories, and decides what a member does if the histories
 * differ. A history is one lifetime of a cluster's data. Each bootstrap, restore or --force-new-cluster begins a new
 * history.
 *
 *     POST /quorate/history   HistoryRequest -> HistoryReport
 *
 * If every member exited on a conflict, one stray data directory could stop a healthy cluster. So a member normally
 * keeps running, and only refuses the conflicting peers. The member exits in these cases (see `refusalOf`):
 *
 * - Without the conflicting peers, too few voters are left for a quorum.
 * - A quorum of the other history confirms that the member never served in that history.
 * - The member's log is blank, which means that it has no entry from a leader.
 * - The member is a read replica, and its cluster has been replaced.
 */
import { decodeUtf8, idToHex, StartError } from "@quorate/base";
import { type ClusterMember, isStarted } from "@quorate/machine";
import { encodeUtf8 } from "@quorate/proto";
import { alreadyBootstrapped, othersWereRestored } from "../lost-disk/guard.ts";
import { gather } from "../peers/gather.ts";
import { requestPeer } from "../peers/peer-request.ts";
import type { PeerGet } from "../ports.ts";
import { fieldsOf, textsOf } from "../repair/json-fields.ts";
import { REPAIR_PATH } from "../repair/protocol.ts";
import { conflicts, formatLabel, type HistoryLabel, lacksStoredId, parseLabel } from "./label.ts";
import { describeHistory, type HistoryRecord } from "./record.ts";

export const HISTORY_PATH = "/quorate/history";
const REPLICA_REMEDY =
  "this read replica may have the newest copy of the old cluster's data, so keep its directory: " +
  "to follow the new cluster, move it aside and start again with --join ENDPOINTS --replica";
/** A message quotes at most this many characters of a peer's text. */
const MAX_TEXT = 256;

export type HistoryRequest = {
  readonly label: HistoryLabel;
  /** True if the caller's own data shows that it has published its name and client URLs to the cluster. */
  readonly hasServed: boolean;
  /** True if the caller has no history ID, and is about to adopt a peer's ID or generate a new ID. */
  readonly isClaiming: boolean;
};

export type HistoryReport = {
  readonly label: HistoryLabel;
  readonly name: string;
  readonly dataDir: string;
  /** The responder's history ID is on its disk. */
  readonly isStored: boolean;
  /**
   * True if the responder is also about to choose a history ID and has the lower member ID, so the caller must wait.
   */
  readonly isBusy: boolean;
  /**
   * True if the caller's data must come from another cluster: the caller says that it has run as a member, but a
   * linearizable read shows that it never ran in the responder's cluster. Sent as `isStranger`.
   */
  readonly callerServedElsewhere: boolean;
  /** The member is in contact with a leader. */
  readonly hasLeader: boolean;
  /** The peer URLs of all members of the responder's cluster. */
  readonly peerUrls: readonly string[];
};

/** One peer's response to `HISTORY_PATH`. `unsupported` means that the peer runs etcd or an earlier release. */
export type HistoryReply = {
  readonly peer: ClusterMember;
  readonly report: HistoryReport | "unsupported" | "silent";
  /** Set if a member of another cluster responded at the peer's URL. This is its report, and `report` is "silent". */
  readonly occupant?: HistoryReport | undefined;
};
export type ForeignPeer = { readonly peer: ClusterMember; readonly report: HistoryReport };

/** Describes the local member, for checking that its data has the same origin as its peers' data. */
export type Surveyor = {
  readonly label: HistoryLabel;
  readonly dataDir: string;
  /** The members that the surveying member knows, including itself. */
  readonly members: readonly ClusterMember[];
  /** The member's log has no entry from a leader. */
  readonly isBlank: boolean;
  /** The member is running, and in contact with a leader. */
  readonly hasLeader?: boolean;
};

/**
 * Returns true if the endpoint also serves peers of another history. Such peers need these two endpoints to find out
 * about the conflict.
 */
export function isOpenToOtherHistories(path: string): boolean {
  return path === HISTORY_PATH || path === REPAIR_PATH;
}

export function hasServed({ label, members }: Surveyor): boolean {
  return members.some((member) => member.id === label.memberId && isStarted(member));
}

/** Requests the history reports of all peers concurrently. */
export function survey(own: Surveyor, get: PeerGet, isClaiming: boolean, done: (all: HistoryReply[]) => void): void {
  const { label, members } = own;
  const body = encodeUtf8(JSON.stringify({ label: formatLabel(label), hasServed: hasServed(own), isClaiming }));
  const ask = (peer: ClusterMember, replied: (reply: HistoryReply) => void): void =>
    requestPeer(get, peer, { method: "POST", path: HISTORY_PATH, body, acceptsOthers: true }, (response) => {
      if (response?.status === 404) return replied({ peer, report: "unsupported" });
      const report = response?.status === 200 ? parseReport(decodeUtf8(response.body)) : undefined;
      const occupant = report?.label.clusterId === label.clusterId ? undefined : report;
      replied({ peer, report: report && isAbout(peer, label, report) ? report : "silent", occupant });
    });
  gather(
    members.filter(({ id }) => id !== label.memberId),
    ask,
    done,
  );
}

/**
 * Returns true if the report should be used as the response of `peer`. If another member has taken over the peer's URL,
 * its report is used only if its data has another origin than this member's.
 */
function isAbout(peer: ClusterMember, own: HistoryLabel, { label }: HistoryReport): boolean {
  return (label.clusterId === own.clusterId && label.memberId === peer.id) || conflicts(own, label);
}

export function foreignPeers(own: HistoryLabel, replies: readonly HistoryReply[]): ForeignPeer[] {
  return replies.flatMap(({ peer, report }) => {
    if (typeof report !== "object") return [];
    return conflicts(own, report.label) || (report.callerServedElsewhere && own.history.kind !== "known")
      ? { peer, report }
      : [];
  });
}

/** Returns true if the member, or a peer that has the same history ID, is in contact with a leader. */
export function historyHasLeader(
  { label: { history }, hasLeader }: Surveyor,
  replies: readonly HistoryReply[],
): boolean {
  const isOwn = (other: HistoryRecord): boolean =>
    other.kind === "known" && history.kind === "known" && other.id === history.id;
  return (
    hasLeader === true ||
    replies.some(({ report }) => typeof report === "object" && report.hasLeader && isOwn(report.label.history))
  );
}

/**
 * Returns the members of a cluster that has replaced this member's cluster, for example after a restore. They respond
 * at the URLs of this member's peers, and have a leader while this member has none. An unrelated cluster that merely
 * reuses a peer's address does not count.
 */
export function supersedingPeers(own: Surveyor, replies: readonly HistoryReply[]): ForeignPeer[] {
  if (historyHasLeader(own, replies)) return [];
  return [...foreignPeers(own.label, replies), ...occupantsIn(replies)].filter(
    ({ report }) => report.hasLeader && (isRecovered(report.label.history) || listsUrlOf(own, report)),
  );
}

/** Returns the members of other clusters that responded at the peers' URLs, each member once. */
function occupantsIn(replies: readonly HistoryReply[]): ForeignPeer[] {
  const all = replies.flatMap(({ peer, occupant }) => (occupant === undefined ? [] : { peer, report: occupant }));
  return [...new Map(all.map((one) => [one.report.label.memberId, one])).values()];
}

function isRecovered(history: HistoryRecord): boolean {
  return "origin" in history && (history.origin === "restore" || history.origin === "force-new-cluster");
}

function listsUrlOf({ label, members }: Surveyor, { peerUrls }: HistoryReport): boolean {
  return members.some(
    (member) => member.id === label.memberId && member.peerUrls.some((url) => peerUrls.includes(url)),
  );
}

/**
 * Decides what a member does if some peers' data has another origin, such as a different restore. Returns the error
 * with which it must exit, or undefined if it keeps running and only refuses those peers. A stray peer must not stop a
 * healthy cluster, so a member with data runs as long as the remaining voters can form a quorum.
 */
export function refusalOf(own: Surveyor, replies: readonly HistoryReply[]): StartError | undefined {
  // A leader proves that this member's cluster has a quorum, so the member keeps running. This holds only if the member
  // has a history ID. Without an ID, the member could be following the leader of another history.
  if (historyHasLeader(own, replies) && own.label.history.kind === "known") return undefined;
  const superseding = supersedingPeers(own, replies);
  if (isReplica(own) && superseding.length > 0) return otherHistory(own, superseding);
  // A restore from a backup changes the cluster ID. So a peer with another cluster ID is a conflict too, but only if
  // its cluster lists a member at this member's URL.
  const restored = superseding.filter(
    ({ report }) => !own.isBlank && report.label.clusterId !== own.label.clusterId && listsUrlOf(own, report),
  );
  return refusalBeside(own, [...foreignPeers(own.label, replies), ...restored]);
}

function refusalBeside(own: Surveyor, foreign: readonly ForeignPeer[]): StartError | undefined {
  if (foreign.length === 0) return undefined;
  const { label, members, isBlank } = own;
  const { history } = label;
  if (isBlank && isEmptyStart(history)) {
    const hasRun = foreign.some(({ report }) => lacksStoredId(label, report.label));
    return hasRun ? alreadyBootstrapped(label.memberId) : othersWereRestored();
  }
  // Ignore conflicting peers that have merely lost their disks. They exit by themselves, and will be replaced.
  const staying = foreign.filter(({ report: { label: theirs } }) =>
    history.kind === "known" ? theirs.history.kind === "known" : !isEmptyStart(theirs.history),
  );
  const voters = members.filter(({ isLearner }) => !isLearner).length;
  const lost = countVoters(members, staying);
  const lacksQuorum =
    (lost > 0 && 2 * (voters - lost) <= voters) || staying.some(({ report }) => report.callerServedElsewhere);
  if (isBlank ? staying.length === 0 : !lacksQuorum) return undefined;
  return otherHistory(own, foreign);
}

/**
 * Counts the voters in `foreign`. A member that responds at several URLs counts once. Its role comes from its own entry
 * in `members`, or else from the peer at whose URL it responded.
 */
function countVoters(members: readonly ClusterMember[], foreign: readonly ForeignPeer[]): number {
  const ids = foreign.flatMap(({ peer, report: { label } }) => {
    const { isLearner } = members.find(({ id }) => id === label.memberId) ?? peer;
    return isLearner ? [] : label.memberId;
  });
  return new Set(ids).size;
}

function otherHistory(own: Surveyor, foreign: readonly ForeignPeer[]): StartError {
  const remedy = isReplica(own) ? REPLICA_REMEDY : remedyFor(own);
  return new StartError("OtherHistory", `${describeConflict(own, foreign)}; ${remedy}`);
}

function isReplica({ label, members }: Surveyor): boolean {
  return members.some((member) => member.id === label.memberId && member.isReplica);
}

function isEmptyStart(history: HistoryRecord): boolean {
  return history.kind === "new" && history.origin === "bootstrap";
}

/**
 * Checks before a restart that the member's data has the same origin as its peers'. An error means that it must exit.
 */
export function checkHistory(own: Surveyor, get: PeerGet, done: (refusal: StartError | undefined) => void): void {
  survey(own, get, false, (replies) => done(refusalOf(own, replies)));
}

export function describeConflict({ label, dataDir }: Surveyor, foreign: readonly ForeignPeer[]): string {
  const others = foreign.map(({ peer, report }) => {
    const member = `member ${report.name} (${idToHex(report.label.memberId)} at ${peer.peerUrls.join(", ")})`;
    return `${report.dataDir} of ${member} holds ${describeHistory(report.label.history)}`;
  });
  return `${dataDir} holds ${describeHistory(label.history)}, but ${others.join(", and ")}`;
}

function remedyFor({ label }: Surveyor): string {
  const remedy =
    "each may be the only copy of its data, so keep all of these directories: " +
    "stop the members of the history that you do not want, and start every member on a directory of the other, " +
    "or on an empty one with --join ENDPOINTS --replace";
  if (label.history.kind !== "unmarked") return remedy;
  return `${remedy}; if this directory has only lost its member/history.json, copy that file from another member`;
}

export function parseHistoryRequest(body: Uint8Array): HistoryRequest | undefined {
  const fields = fieldsOf(decodeUtf8(body));
  const label = parseLabel(fields["label"]);
  return label && { label, hasServed: fields["hasServed"] === true, isClaiming: fields["isClaiming"] === true };
}

export function formatReport({ callerServedElsewhere, ...report }: HistoryReport): string {
  return JSON.stringify({ ...report, label: formatLabel(report.label), isStranger: callerServedElsewhere });
}

function parseReport(json: string | undefined): HistoryReport | undefined {
  const fields = fieldsOf(json);
  const label = parseLabel(fields["label"]);
  if (label === undefined) return undefined;
  return {
    label,
    name: printable(fields["name"]),
    dataDir: printable(fields["dataDir"]),
    isStored: fields["isStored"] === true,
    isBusy: fields["isBusy"] === true,
    callerServedElsewhere: fields["isStranger"] === true,
    hasLeader: fields["hasLeader"] === true,
    peerUrls: textsOf(fields["peerUrls"]),
  };
}

/** Truncates a peer's text and replaces control characters, because the text is shown on an operator's terminal. */
function printable(text: unknown): string {
  return typeof text === "string" ? text.slice(0, MAX_TEXT).replace(/\p{C}/gu, "?") : "?";
}
