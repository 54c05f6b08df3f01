/**
 * Keeps a member out of its cluster if the member's disk was wiped or replaced by an old copy. Such a member could vote
 * twice in a term, or help to elect a leader that lacks acknowledged writes. The member cannot detect the loss by
 * itself, because an empty or old data directory looks valid.
 *
 * So a starting member asks its running peers what they remember about it. The start is refused if a peer remembers
 * something that the member's disk lacks. If no peer responds, the member starts. That happens in a new cluster, and
 * after all members were down.
 */
import { decodeUtf8, idToHex, REPLACE_MEMBER, StartError } from "@quorate/base";
import { type ClusterMember, parseMembers } from "@quorate/machine";
import type { MemberStart } from "@quorate/member";
import type { Storage as RaftStorage } from "@quorate/raft";
import {
  checkLogRegression,
  type LogBounds,
  type LogPosition,
  type PeerProgressReport,
  parseProgressReport,
} from "@quorate/raftkit";
import { type PeerAddress, requestPeer, responderOf } from "../peers/peer-request.ts";
import type { PeerGet } from "../ports.ts";
import { membershipAfter } from "../start/log-membership.ts";
import { BlankLogGate } from "./blank-log-gate.ts";
import { PROGRESS_REPORT_PATH } from "./report-path.ts";

export type LostDiskDeps = {
  /** Identifies the member that is starting. */
  readonly id: bigint;
  /** The members that the starting member knows, possibly including itself. */
  readonly members: readonly PeerAddress[];
  readonly get: PeerGet;
};

/** The stored state of a restarting member that `checkRestart` reads. */
export type RestartedLog = Pick<MemberStart, "confState"> & {
  readonly log: RaftStorage;
  readonly backend: { readonly committed: { readonly index: number } };
};

type Verdict = (refusal: StartError | undefined) => void;
type Reports = ReadonlyMap<bigint, PeerProgressReport>;
/** Maps the ID of each responding peer to the member list that it returned. */
type Lists = ReadonlyMap<bigint, readonly ClusterMember[]>;

/**
 * Checks a member that has no log. If the member has run before, it has lost its votes and acknowledgements, and must
 * not run under the same ID again. etcd detects an earlier run only from published client URLs. This check also detects
 * it from a vote or an acknowledgement that a peer remembers.
 *
 * @param isFounder Whether the member bootstraps the cluster, and so writes the first entries itself.
 */
export function checkFirstStart(deps: LostDiskDeps, isFounder: boolean, done: Verdict): void {
  const empty: LogPosition = { id: deps.id, term: 0, vote: 0n, lastIndex: 0, voters: [] };
  askPeers(deps, true, (lists, reports) => {
    if (isPublished(deps.id, lists) || checkLogRegression(empty, reports) !== undefined)
      return done(alreadyBootstrapped(deps.id));
    done(isFounder ? checkNotRestored(deps, lists, reports) : undefined);
  });
}

/**
 * Checks a member that has a log, which may be an old copy.
 * @param dataDir Appears in the error message.
 */
export function checkRestart(deps: LostDiskDeps, start: RestartedLog, dataDir: string, done: Verdict): void {
  askPeers(deps, isBlankLog(start.log), (lists, reports) => {
    if (isPublished(deps.id, lists)) return done(alreadyBootstrapped(deps.id));
    const lost = findRegression(deps.id, start, reports);
    done(lost === undefined ? undefined : olderThanLastState(dataDir, lost));
  });
}

/**
 * A member whose log has no entry from a leader may have lost its disk. For such a member, this returns a gate that
 * holds each peer's raft messages until the peer has been asked whether the member ran before. Otherwise it returns
 * undefined.
 * @param clusterVersion Returns the cluster version that the running member has applied.
 * @param onRefused Called if the member must stop.
 */
export function blankLogGateOf(
  deps: LostDiskDeps,
  log: LogBounds,
  clusterVersion: () => string | undefined,
  onRefused: (refusal: StartError) => void,
): BlankLogGate | undefined {
  if (!isBlankLog(log)) return undefined;
  const check = (sender: bigint, done: Verdict): void => {
    const one = { ...deps, members: deps.members.filter(({ id }) => id === sender) };
    askLists(one, (lists) => {
      if (isPublished(deps.id, lists)) return done(alreadyBootstrapped(deps.id));
      // A member that bootstraps the cluster writes its first entries itself. A joining member starts with no entries.
      const isFounder = log.firstIndex() === 1 && log.lastIndex() > 0;
      if (isFounder)
        askReports(one, (reports) => done(reports.get(sender)?.isRestored ? othersWereRestored() : undefined));
      else done(undefined);
    });
  };
  // A member publishes its client URLs only after it has learned the cluster version.
  return new BlankLogGate({ check, mayHavePublished: () => clusterVersion() !== undefined, onRefused });
}

/**
 * Returns true if the log has no entry from a leader. It may have the entries of term 1, which a bootstrapping member
 * writes itself. Such a member has not learned the cluster version, so it has never published its client URLs.
 */
export function isBlankLog(log: LogBounds): boolean {
  return log.term(log.lastIndex()) <= 1;
}

function findRegression(id: bigint, { log, confState, backend }: RestartedLog, reports: Reports): string | undefined {
  const { term, vote } = log.initialState().hardState;
  const lastIndex = log.lastIndex();
  const check = (voters: readonly bigint[]): string | undefined =>
    checkLogRegression({ id, term, vote, lastIndex, voters }, reports);
  const lost = check(confState.voters);
  const applied = backend.committed.index;
  if (lost === undefined || applied === lastIndex) return lost;
  // The check above used the voters in the backend, which lags behind the log. As the leader, this member may have
  // committed with the quorum of a later configuration, so accept the log if it passes with any of those.
  let members = membershipAfter(confState, []);
  for (const entry of log.entries(applied + 1, lastIndex + 1, Number.POSITIVE_INFINITY)) {
    members = membershipAfter(members, [entry]);
    if (check([...members.voters]) === undefined) return undefined;
  }
  return lost;
}

/**
 * Refuses to bootstrap if other initial members were restored from a snapshot. A restored log and a new log begin with
 * the same indexes and terms, so raft would never notice the missing data.
 *
 * A restore can change all IDs, so members are also matched by peer URL. If a restored cluster lists none of the
 * initial members, it is an unrelated cluster that reuses an address, and is ignored.
 */
function checkNotRestored({ id, members }: LostDiskDeps, lists: Lists, reports: Reports): StartError | undefined {
  const responders = [...reports].flatMap(([responder, { isRestored }]) => (isRestored ? responder : []));
  // If a restored initial member did not send its member list, assume that the list includes this member.
  if (members.some((one) => responders.includes(one.id) && !lists.has(one.id))) return othersWereRestored();
  const listed = responders.flatMap((responder) => lists.get(responder) ?? []);
  const restored = members.filter((founder) => listed.some((one) => sharesIdOrUrl(one, founder)));
  if (restored.some((founder) => founder.id === id)) return othersWereRestored();
  return restored[0] && restoredWithoutThisMember(restored[0]);
}

function sharesIdOrUrl(a: PeerAddress, b: PeerAddress): boolean {
  return a.id === b.id || a.peerUrls.some((url) => b.peerUrls.includes(url));
}

function restoredWithoutThisMember({ peerUrls }: PeerAddress): StartError {
  return new StartError(
    "Forgetful",
    `${peerUrls.join(", ")} belongs to a restored cluster that does not list this member: to enter that cluster, ` +
      "start with --join ENDPOINTS; to start a separate one, correct that URL in --initial-cluster",
  );
}

export function othersWereRestored(): StartError {
  return new StartError(
    "Forgetful",
    "the other members were restored from a snapshot, and this one starts without its data: " +
      "restore its data directory from the same file",
  );
}

export function alreadyBootstrapped(id: bigint): StartError {
  return new StartError(
    "Forgetful",
    `member ${idToHex(id)} has already been bootstrapped: it has run before and its data is gone, including its ` +
      "votes and acknowledged entries; start it with --join ENDPOINTS --replace, which gives it a new id",
  );
}

function olderThanLastState(dataDir: string, lost: string): StartError {
  return new StartError(
    "Forgetful",
    `${dataDir} is older than this member's last state: ${lost}; running on an old copy could lose acknowledged ` +
      `writes: put the newest state back, or ${REPLACE_MEMBER}`,
  );
}

/** Requests member lists and progress reports concurrently, so that the start is delayed by only one round trip. */
function askPeers(deps: LostDiskDeps, asksMembers: boolean, done: (lists: Lists, reports: Reports) => void): void {
  let lists: Lists | undefined = asksMembers ? undefined : new Map();
  let reports: Reports | undefined;
  const finish = (): void => {
    if (lists !== undefined && reports !== undefined) done(lists, reports);
  };
  if (asksMembers) {
    askLists(deps, (result) => {
      lists = result;
      finish();
    });
  }
  askReports(deps, (result) => {
    reports = result;
    finish();
  });
}

/** Returns true if a peer lists the member with client URLs, which means that it has served before. */
function isPublished(memberId: bigint, lists: Lists): boolean {
  return [...lists.values()].flat().some(({ id, clientUrls }) => id === memberId && clientUrls.length > 0);
}

function askLists(deps: LostDiskDeps, done: (lists: Lists) => void): void {
  askAll(deps, "/members", parseMembers, done);
}

function askReports(deps: LostDiskDeps, done: (reports: Reports) => void): void {
  askAll(deps, `${PROGRESS_REPORT_PATH}${idToHex(deps.id)}`, parseProgressReport, done);
}

/**
 * Asks all peers concurrently, and collects the valid responses by the responder's ID. A response from an unexpected
 * member is accepted too, because its knowledge of this member does not depend on its URL.
 */
function askAll<T>(
  { id, members, get }: LostDiskDeps,
  path: string,
  parse: (text: string) => T | undefined,
  done: (results: ReadonlyMap<bigint, T>) => void,
): void {
  const peers = members.filter((member) => member.id !== id);
  const results = new Map<bigint, T>();
  let pending = peers.length;
  if (pending === 0) done(results);
  for (const peer of peers) {
    requestPeer(get, peer, { path, acceptsOthers: true }, (response) => {
      const result = response?.status === 200 ? parse(decodeUtf8(response.body) ?? "") : undefined;
      if (response !== undefined && result !== undefined) results.set(responderOf(response) ?? peer.id, result);
      if (--pending === 0) done(results);
    });
  }
}
