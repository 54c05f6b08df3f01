/**
 * Prevents a split when several members start with --force-new-cluster, for example from a shared manifest. Each member
 * would otherwise form its own cluster. Looking for running peers is not enough, because members that start together
 * are not serving yet.
 *
 * So the caller first announces on the peer port that this member is starting with the flag. This announcement is
 * called a claim. The member continues only if it finds no rival. A rival is a peer that also has a claim, or that has
 * already forced a new cluster. If two members can reach each other, the later member always sees the earlier member.
 * They may also see each other, and then both are refused.
 *
 *     GET /quorate/forcing/CLUSTER/MEMBER   200 while that member is starting with the flag
 */
import { idToHex, runTask, StartError, type Task, wait } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import type { HistoryLabel } from "../history/label.ts";
import { type HistoryReply, survey } from "../history/survey.ts";
import { waitForAll } from "../peers/gather.ts";
import { requestPeer } from "../peers/peer-request.ts";
import type { PeerGet, PeerReply } from "../ports.ts";
import { IGNORE_QUORUM_FLAG } from "./force-guard.ts";

/**
 * The pause between the two searches for peers that also have --force-new-cluster. A single search could miss such a
 * peer, because its peer port closes briefly before it starts to serve.
 */
const REPEAT_MS = 500;

export type RivalSearch = {
  readonly label: HistoryLabel;
  /** The list may include the starting member. */
  readonly members: readonly ClusterMember[];
  readonly get: PeerGet;
  readonly after: (ms: number, wake: () => void) => void;
};

type Verdict = (refusal: StartError | undefined) => void;

export function forceClaimPath(clusterId: bigint, memberId: bigint): string {
  return `/quorate/forcing/${idToHex(clusterId)}/${idToHex(memberId)}`;
}

/** Calls back with an error if a peer has also used --force-new-cluster, and otherwise with undefined. */
export function checkRivals(search: RivalSearch, done: Verdict): void {
  const members = search.members.filter(({ id }) => id !== search.label.memberId);
  if (members.length === 0) return done(undefined);
  runTask(searchTwice({ ...search, members }), done);
}

/**
 * Searches twice for a rival, even if the first search finds one. The second search keeps this member running long
 * enough for the rival to see this member's claim. Both members then exit, so timing does not pick a survivor.
 */
function* searchTwice(search: RivalSearch): Task<StartError | undefined> {
  const first = yield* waitForAll([findForced(search), findClaim(search)], runTask<StartError | undefined>);
  yield* wait((wake) => search.after(REPEAT_MS, wake));
  const second = yield* waitForAll([findForced(search), findClaim(search)], runTask<StartError | undefined>);
  return [...second, ...first].find(Boolean);
}

function* findClaim({ label, members, get }: RivalSearch): Task<StartError | undefined> {
  const replies = yield* waitForAll<ClusterMember, PeerReply | undefined>(members, (peer, replied) =>
    requestPeer(get, peer, { path: forceClaimPath(label.clusterId, peer.id) }, replied),
  );
  const rival = members.find((_, i) => replies[i]?.status === 200);
  const advice = "Give it only to the best survivor, which `quorate status` names while they run without it";
  return rival && refusal(rival, `is starting with the flag too. ${advice}`);
}

function* findForced({ label, members, get }: RivalSearch): Task<StartError | undefined> {
  const own = { label, members, dataDir: "", isBlank: false };
  const replies = yield* wait<HistoryReply[]>((done) => survey(own, get, false, done));
  const rival = replies.find((reply) => hasForced(label, reply))?.peer;
  const advice =
    "Keep this directory: it may have writes that the forced member lacks. " +
    "To run with that member, start this one on an empty directory with --join. To give that one up, stop it first";
  return rival && refusal(rival, `has already forced a new cluster. ${advice}`);
}

/** Returns true if the peer has left this member's cluster for a new cluster that --force-new-cluster created. */
function hasForced(own: HistoryLabel, { report }: HistoryReply): boolean {
  if (typeof report !== "object" || report.label.clusterId !== own.clusterId) return false;
  const { history } = report.label;
  if (history.kind !== "known" || history.origin !== "force-new-cluster") return false;
  return own.history.kind !== "known" || own.history.id !== history.id;
}

function refusal({ id, peerUrls }: ClusterMember, what: string): StartError {
  return new StartError(
    "BadCluster",
    `--force-new-cluster is refused: member ${idToHex(id)} at ${peerUrls.join(",")} ${what}. ` +
      `If they must become separate clusters, add ${IGNORE_QUORUM_FLAG}`,
  );
}
