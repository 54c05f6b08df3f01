/**
 * Decides whether --force-new-cluster may proceed. The flag is meant for a cluster that has lost its quorum. In any
 * other cluster, the flag evicts healthy members or splits the cluster. An operator can easily forget to remove the
 * flag from a unit file, so the start is refused in two cases:
 *
 * - A majority of the voters responds, counting this member. The member first asks the peers that its log names, and
 *   then any further members that those peers list.
 * - The previous start had the flag too, and voters have been added since the flag took effect.
 *
 * The check changes nothing. It reads the member's log and the peers' /members endpoint, which etcd serves too.
 */
import { decodeUtf8, idFromHex, idToHex, StartError } from "@quorate/base";
import { type ClusterMember, newMember, parseMembers } from "@quorate/machine";
import { formatLabel, HISTORY_HEADER, type HistoryLabel } from "../history/label.ts";
import { gather } from "../peers/gather.ts";
import { responderOf } from "../peers/peer-request.ts";
import type { PeerGet } from "../ports.ts";
import { type StoredLog, urlsInLog } from "../repair/stored-log.ts";
import { membershipAfter, votersInLog } from "../start/log-membership.ts";

/** There are at most two rounds of requests, so unreachable peers delay the start by four seconds at most. */
const CONNECT_MS = 1_000;
const TIMEOUT_MS = 2_000;
export const IGNORE_QUORUM_FLAG = "--force-new-cluster-ignore-quorum";
const FOR_A_COPY = `If this is a copy of a data directory that must become a separate cluster, add ${IGNORE_QUORUM_FLAG}`;

export type ForcedStart = {
  readonly label: HistoryLabel;
  readonly log: Pick<StoredLog, "snapshot" | "entries">;
  /**
   * Further URLs at which to look for peers. The log may lack the peers' URLs, because etcd 3.7 omits them from
   * snapshots.
   */
  readonly otherUrls: readonly string[];
  /** The last log index after the previous start, if that start also had --force-new-cluster. */
  readonly forcedIndex: number | undefined;
};

type MemberList = readonly ClusterMember[];
/** A response from /members. `responder` is undefined if the response lacks the responder's ID. */
type Listing = { readonly responder: bigint | undefined; readonly list: MemberList };
/** Maps each requested peer URL to its response, or to undefined if no member of this cluster responded there. */
type Responses = ReadonlyMap<string, Listing | undefined>;

/** Calls back with the reason to exit, or with undefined if the member may continue alone. */
export function checkForcedStart(
  start: ForcedStart,
  get: PeerGet,
  done: (refusal: StartError | undefined) => void,
): void {
  const { label, log, otherUrls } = start;
  const own = membersInLog(log);
  const urlsOf = (list: MemberList): string[] =>
    list.flatMap(({ id, peerUrls }) => (id === label.memberId ? [] : peerUrls));
  const lacksUrls = own.some(({ id, peerUrls }) => id !== label.memberId && peerUrls.length === 0);
  askNew(label, get, new Map(), [...urlsOf(own), ...(lacksUrls ? otherUrls : [])], (first) =>
    // Also ask the members that the peers list, because members may have been added while this member was down.
    askNew(label, get, first, listsIn(first).flatMap(urlsOf), (responses) => {
      const quorums = [...listsIn(responses), own].map((list) => othersInQuorum(label.memberId, list, responses));
      const others = quorums.find(({ length }) => length > 0);
      if (others !== undefined) return done(quorumResponds(others));
      done(hasGrownSinceForced(start) ? flagWasLeft() : undefined);
    }),
  );
}

export function membersInLog(log: ForcedStart["log"]): MemberList {
  const { voters, learners } = membershipAfter(log.snapshot?.metadata.confState, log.entries);
  const urls = urlsInLog(log);
  return [...voters, ...learners].map((id) =>
    newMember({ id, peerUrls: urls.get(id) ?? [], isLearner: learners.has(id) }),
  );
}

/**
 * Requests /members concurrently from the URLs that are not in `before`. A peer whose data has another origin, such as
 * a later restore, responds with 412 and is not counted.
 */
function askNew(
  label: HistoryLabel,
  get: PeerGet,
  before: Responses,
  urls: readonly string[],
  done: (all: Responses) => void,
): void {
  const headers = { [HISTORY_HEADER]: formatLabel(label) };
  gather<string, readonly [string, Listing | undefined]>(
    [...new Set(urls)].filter((url) => !before.has(url)),
    (url, replied) =>
      get({ url, path: "/members", headers, connectMs: CONNECT_MS, timeoutMs: TIMEOUT_MS }, (response) => {
        const isOurs =
          response?.status === 200 && idFromHex(String(response.headers["x-etcd-cluster-id"])) === label.clusterId;
        const list = isOurs ? parseMembers(decodeUtf8(response.body) ?? "") : undefined;
        replied([url, response && list && { responder: responderOf(response), list }]);
      }),
    (replies) => done(new Map([...before, ...replies])),
  );
}

function listsIn(responses: Responses): MemberList[] {
  return [...responses.values()].flatMap((listing) => (listing === undefined ? [] : [listing.list]));
}

/** Returns the responding peers if they form a quorum together with this member, and otherwise an empty list. */
function othersInQuorum(ownId: bigint, list: MemberList, responses: Responses): MemberList {
  const up = list.filter((member) => member.id === ownId || hasResponded(member, responses));
  const voters = (members: MemberList): number => members.filter(({ isLearner }) => !isLearner).length;
  return 2 * voters(up) > voters(list) ? up.filter(({ id }) => id !== ownId) : [];
}

function hasResponded({ id, peerUrls }: ClusterMember, responses: Responses): boolean {
  return [...responses].some(([url, listing]) => {
    if (listing === undefined) return false;
    return listing.responder === undefined ? peerUrls.includes(url) : listing.responder === id;
  });
}

/**
 * Returns true if voters were added since --force-new-cluster last took effect. This detects a forgotten flag even
 * after a reboot of all machines, when no peer responds yet.
 */
function hasGrownSinceForced({ label, log, forcedIndex }: ForcedStart): boolean {
  if (forcedIndex === undefined) return false;
  // The log also contains member additions that were rejected when applied, and --force-new-cluster appends no removal
  // for those. So ignore voters that the log still listed right after the forced start.
  const before = forcedIndex < (log.snapshot?.metadata.index ?? 0) ? undefined : votersInLog(log, forcedIndex);
  return [...votersInLog(log, Number.POSITIVE_INFINITY)].some((id) => id !== label.memberId && !before?.has(id));
}

function quorumResponds(others: MemberList): StartError {
  const names = others.map(({ id, name, peerUrls }) => `${name || "member"} (${idToHex(id)} at ${peerUrls.join(",")})`);
  return new StartError(
    "BadCluster",
    "--force-new-cluster is refused: a quorum of the cluster, counting this member, responds: " +
      `${names.join(", ")}. To run with them, remove the flag, also from unit and configuration files. ` +
      `To give them up, stop them first. ${FOR_A_COPY}`,
  );
}

function flagWasLeft(): StartError {
  return new StartError(
    "BadCluster",
    "--force-new-cluster is refused: it has been set at every start since it last took effect, and would evict " +
      "the members that were added since. Remove the flag, also from unit and configuration files. " +
      `If the quorum is lost again, or this is a copy of a data directory, add ${IGNORE_QUORUM_FLAG} for one start`,
  );
}
