/**
 * Defines the peer endpoint that a member serves while it has --restore-from and no data. This file also finds out
 * which state a peer is in.
 *
 *     GET /quorate/restore/CLUSTER/MEMBER -> RestoreReport
 *
 * CLUSTER and MEMBER are the IDs that the responder derives from its flags. If a member with other IDs gets the request
 * while deciding how to start, it responds with 503.
 */
import { decodeUtf8, idToHex } from "@quorate/base";
import { type ClusterMember, parseMembers } from "@quorate/machine";
import { showsBlankLog } from "../join/founding.ts";
import { PROGRESS_REPORT_PATH } from "../lost-disk/report-path.ts";
import { isFrom, type PeerAddress, requestPeer, responderOf } from "../peers/peer-request.ts";
import type { PeerGet, PeerResponse } from "../ports.ts";
import { fieldsOf, wholeOf } from "../repair/json-fields.ts";
import type { BackupPoint, RestorePlan } from "./plan.ts";

const RESTORE_PATH = "/quorate/restore/";
/** A text from a peer is limited to this many characters. */
const MAX_TEXT = 512;

/** What a member found when it listed the backup for an attempt. `point` is undefined if there is no backup. */
export type Listing = { readonly attempt: string; readonly point: BackupPoint | undefined };

/** Why a member's last listing or restore failed. */
export type Problem = { readonly attempt: string; readonly text: string };

export type RestoreReport = {
  /**
   * Only the member that coordinates the restore sets `attempt` and `plan`. An `attempt` without a `plan` asks the
   * peers to list the backup.
   */
  readonly attempt: string | undefined;
  readonly plan: RestorePlan | undefined;
  readonly listing: Listing | undefined;
  /**
   * Set once the member has restored the backup into a directory that is not in use yet. `clusterId` is hexadecimal.
   */
  readonly staged: { readonly planId: string; readonly clusterId: string } | undefined;
  readonly problem: Problem | undefined;
};

export type PeerView = { readonly peer: PeerAddress } & (
  | { readonly kind: "silent" }
  /** The peer is starting without --restore-from, is starting for another cluster, or is repairing itself. */
  | { readonly kind: "other" }
  /** A member with another ID responds at the peer's URL. */
  | { readonly kind: "misdirected" }
  | { readonly kind: "empty"; readonly report: RestoreReport }
  /** `isBlank` means that the peer has bootstrapped, but has no entry from a leader and no vote from this member. */
  | { readonly kind: "running"; readonly members: readonly ClusterMember[]; readonly isBlank: boolean }
);

/** The initial members, with the IDs that are derived from the flags for a new cluster. */
export type Founders = {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** All initial members, including this member. */
  readonly members: readonly PeerAddress[];
  readonly get: PeerGet;
};

export function restorePath(clusterId: bigint, id: bigint): string {
  return `${RESTORE_PATH}${idToHex(clusterId)}/${idToHex(id)}`;
}

export function viewPeer(own: Founders, peer: PeerAddress, done: (view: PeerView) => void): void {
  requestPeer(own.get, peer, { path: restorePath(own.clusterId, peer.id), acceptsOthers: true }, (response) => {
    if (response === undefined) return done({ peer, kind: "silent" });
    if (!isFrom(peer.id, response)) return viewSuccessor(own, peer, done);
    if (response.status === 200) return done({ peer, kind: "empty", report: parseReport(textOf(response)) });
    if (response.status === 404) viewRunning(own, peer, done);
    else done({ peer, kind: "other" });
  });
}

function viewRunning(
  { id, members: founders, get }: Founders,
  peer: PeerAddress,
  done: (view: PeerView) => void,
): void {
  requestPeer(get, peer, { path: "/members" }, (list) => {
    const members = membersIn(list);
    if (members === undefined) return done({ peer, kind: "silent" });
    requestPeer(get, peer, { path: `${PROGRESS_REPORT_PATH}${idToHex(id)}` }, (progress) => {
      if (progress === undefined) return done({ peer, kind: "silent" });
      done({ peer, kind: "running", members, isBlank: showsBlankLog(progress, founders.length) });
    });
  });
}

/**
 * Handles a response from an unexpected member ID. The responder counts as the restored or replaced peer if its cluster
 * lists it with the peer's URL.
 */
function viewSuccessor({ get }: Founders, peer: PeerAddress, done: (view: PeerView) => void): void {
  requestPeer(get, peer, { path: "/members", acceptsOthers: true }, (list) => {
    const members = membersIn(list) ?? [];
    const responder = list && members.find(({ id }) => id === responderOf(list));
    // The peer itself responds if a stale name has expired since the first request. It may have started empty, which
    // only the next poll can show.
    const isSuccessor = responder?.id !== peer.id && responder?.peerUrls.some((url) => peer.peerUrls.includes(url));
    done(isSuccessor ? { peer, kind: "running", members, isBlank: false } : { peer, kind: "misdirected" });
  });
}

function membersIn(response: PeerResponse | undefined): readonly ClusterMember[] | undefined {
  return response?.status === 200 ? parseMembers(textOf(response)) : undefined;
}

export function describePeer({ peerUrls }: PeerAddress): string {
  return `the member at ${peerUrls.join(",")}`;
}

export function describeView(view: PeerView): string {
  const who = describePeer(view.peer);
  switch (view.kind) {
    case "silent":
      return `${who} does not respond, and may have data`;
    case "other":
      return `${who} lacks --restore-from, has another --initial-cluster or token, or is repairing itself`;
    case "misdirected":
      return `${who} has another --initial-cluster or token, or that URL leads to another member`;
    case "running":
      return `${who} has data`;
    case "empty":
      return view.report.problem === undefined ? `${who} is not ready` : `${who} ${view.report.problem.text}`;
  }
}

export function formatReport(report: RestoreReport): string {
  return JSON.stringify(report);
}

function parseReport(json: string): RestoreReport {
  const { attempt, plan, listing, staged, problem } = fieldsOf(json);
  return {
    attempt: attempt === undefined ? undefined : text(attempt),
    plan: optional(plan, (one) => ({
      ...pointOf(one),
      id: text(one["id"]),
      startRevision: wholeOf(one["startRevision"]),
    })),
    listing: optional(listing, (one) => ({ attempt: text(one["attempt"]), point: optional(one["point"], pointOf) })),
    staged: optional(staged, (one) => ({ planId: text(one["planId"]), clusterId: text(one["clusterId"]) })),
    problem: optional(problem, (one) => ({ attempt: text(one["attempt"]), text: text(one["text"]) })),
  };
}

type Fields = ReturnType<typeof fieldsOf>;

function pointOf({ history, snapshot, revision, highestRevision }: Fields): BackupPoint {
  return {
    history: text(history),
    snapshot: text(snapshot),
    revision: wholeOf(revision),
    highestRevision: wholeOf(highestRevision),
  };
}

function optional<T>(value: unknown, parse: (fields: Fields) => T): T | undefined {
  return value === undefined ? undefined : parse(fieldsOf(value));
}

function text(value: unknown): string {
  return String(value).slice(0, MAX_TEXT);
}

function textOf({ body }: PeerResponse): string {
  return decodeUtf8(body) ?? "";
}
