/**
 * The fault `forceNewCluster`: a copy of one member's disk is started with control's --force-new-cluster, in a cluster
 * and on a timeline of its own, so the run continues undisturbed. The forced start may be interrupted. Checks that the
 * survivor leads alone, has the effects of its whole log, uses no revision again, and can be joined by a new member
 * that ends with the same data. The survivor is the one that `quorate status` would choose of the target and the next
 * member, and must have all that the other has applied. The copy ignores the quorum; without that, it must be refused
 * if a quorum responds, and must not be refused if no peer does.
 */
import { latin1FromBytes, messageOf, StartError } from "@quorate/base";
import {
  checkForcedStart,
  decideStart,
  type Force,
  forcedHistory,
  membershipAfter,
  type OwnLog,
  UNMARKED,
} from "@quorate/control";
import { rankSurvivors, type Survivor } from "@quorate/diagnosis";
import { encodeContext, type Machine, newMember } from "@quorate/machine";
import { confStateOf, type FoundLog, lastIndexOf } from "@quorate/member";
import { ConfChangeType, newConfChange, newRangeRequest } from "@quorate/proto";
import type { Restored } from "@quorate/storage";
import { checkConvergence } from "../check/convergence-check.ts";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import { openState } from "../member/open-state.ts";
import { peerGetOf } from "../member/peer-request.ts";
import type { DiskCopy, SimMember } from "../member/sim-member.ts";
import { PLAIN_FLAGS } from "../member/start-flags.ts";
import type { Cluster } from "../run/cluster.ts";
import { liveDump, openLog, rebuild } from "../run/rebuild.ts";
import { branchOf, isSettled, MAX_WAIT_MS, runUntil, wallMsOf } from "./branch.ts";
import { processReached, replyOf, responder } from "./checks.ts";
import { copyOf, forcedDisk } from "./forced-disk.ts";

const FORCED_ID = 0xf04cedn;
const NEW_URL = "http://survivor:2380";
const JOINER = newMember({ id: 0x10a1n, peerUrls: ["http://joiner:2380"] });
const ALL_KEYS = newRangeRequest({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
/** A forced start that has no large log makes at most this many writes. */
const MAX_WRITES = 7;

/**
 * Returns false if the member cannot be the survivor.
 * @throws RuleBroken
 */
export function tryForcedCluster(cluster: Cluster, target: SimMember | undefined): boolean {
  const usable = cluster.current.filter(({ id, isUp, disk }) => isUp && disk.hasPower && !cluster.atlas.isDamaged(id));
  if (target === undefined || !usable.includes(target)) return false;
  const next = usable[usable.indexOf(target) + 1] ?? target;
  const isTargetBest = rankSurvivors([target, next].map(survivorOf))[0]!.id === target.id;
  const [member, other] = isTargetBest ? [target, next] : [next, target];
  const copy = member.copyOfDisk();
  const lastIndex = checkStart(cluster, member, copyOf(copy));
  if (lastIndex === undefined) return false;
  cluster.trace(member, "member", `a copy of its directory, with entries up to ${lastIndex}, forces a new cluster`);
  const whole = rebuild(member, copyOf(copy), lastIndex).machine;
  checkChoice(member, other, whole);
  const disk = force(cluster, member, copy, whole);
  const forced = branchOf(
    cluster,
    "forced cluster",
    ({ lane }, error) => throwViolation(`${lane} fails: ${messageOf(error)}`),
    member,
  );
  const survivor = forced.current[0]!;
  survivor.replaceDisk({ ...disk, history: forcedHistory(FORCED_ID, "0") });
  forced.start(survivor);
  checkAlone(forced, survivor);
  checkJoin(forced, survivor);
  return true;
}

function survivorOf({ id, running }: SimMember): Survivor {
  const { commitIndex, lastStoredEntryId: lastEntry, confState } = running!.host.member;
  return { id, isLearner: confState.learners.includes(id), commitIndex, lastEntry, data: "sound", connected: [] };
}

function checkChoice(best: SimMember, other: SimMember, whole: Machine): void {
  const [ours, theirs] = [best.running!.host.member, other.running!.host.member];
  const { term } = ours.lastStoredEntryId;
  // A still later leader may have committed the other's older entries, and no survivor can tell.
  if (theirs.lastStoredEntryId.term < term && term < theirs.term) return;
  const [kept, applied] = [whole.parts.store.currentRev, revisionOf(other)];
  if (kept < applied)
    throwViolation(`the best survivor is at revision ${kept}, and ${other.lane} had applied ${applied}`);
}

function revisionOf({ running }: SimMember): number {
  return running?.host.machine.parts.store.currentRev ?? 0;
}

/** Checks the decision to start. Returns the log's last index, or undefined if the copy is unusable. */
function checkStart(cluster: Cluster, member: SimMember, copy: DiskCopy): number | undefined {
  const { backend } = copy;
  const { restored } = openLog(member, copy);
  const log: FoundLog = { ...restored, snapshot: restored.snapshot?.metadata };
  const appliedIndex = backend.committed.index;
  // A copy does not include the image of a snapshot that is being installed.
  if (appliedIndex < (log.snapshot?.index ?? 0)) return undefined;
  const state = { backend, machine: openState(backend, member.options.settings) };
  const force = decideForce(member, restored);
  // The checks after the start also need a backend that lists the member.
  if (force.kind !== "checked" || !state.machine.parts.cluster.members.has(member.id)) return undefined;
  const unapplied = log.entries.filter(({ index }) => index > appliedIndex);
  checkGuard(cluster, member, force.log, membershipAfter(confStateOf(log, state), unapplied).voters);
  return lastIndexOf(log);
}

/**
 * Forces the copy, after any number of interrupted attempts. After each of those, the operator might start the member
 * without the flag.
 * @param whole the state after the member's whole log.
 */
function force(cluster: Cluster, member: SimMember, copy: DiskCopy, whole: Machine): DiskCopy {
  const random = cluster.randomOf(`forced at ${cluster.queue.nowMs}`);
  const keepsRevisions = random.chance(0.2);
  // Other members could serve a further revision before they are lost.
  const further = whole.parts.cluster.members.size > 1 ? 1 : 0;
  const served = keepsRevisions ? 0 : Math.max(...cluster.current.map(revisionOf)) + further;
  const options = { peerUrls: [NEW_URL], keepsRevisions, wallMs: wallMsOf(cluster) };
  for (let disk = copy; ;) {
    const isInterrupted = random.chance(0.6);
    disk = forcedDisk(member, disk, options, isInterrupted ? random.below(MAX_WRITES) : undefined);
    const restarted = rebuild(member, copyOf(disk)).machine;
    const { cluster: members, store } = restarted.parts;
    // Whoever is alone leads, and then applies its whole log.
    const revision = Math.max(store.currentRev, whole.parts.store.currentRev);
    if (members.members.size === 1 && revision < served)
      throwViolation(`the survivor is alone at revision ${revision}, although ${served} may have been served`);
    const seemsDone = members.members.get(member.id)?.peerUrls[0] === NEW_URL;
    if (isInterrupted && !(seemsDone && random.chance(0.5))) continue;
    if (keysOf(restarted) !== keysOf(whole)) throwViolation("the survivor's keys are not those of its log");
    return disk;
  }
}

function keysOf({ parts }: Machine): string {
  return parts.store
    .range(ALL_KEYS)
    .rows.map((row) => latin1FromBytes(row))
    .join();
}

function decideForce({ id: memberId, options, disk }: SimMember, { snapshot, entries }: Restored): Force {
  const stored = { memberId, clusterId: options.clusterId, snapshot, entries };
  const directory = { ...disk.dir, holds: "log", isNew: false, isJoining: false, stored } as const;
  const start = decideStart({ ...PLAIN_FLAGS, force: "on" }, directory);
  return start instanceof StartError ? throwViolation(start.message) : start.force;
}

/** @param knownVoters According to the copy. */
function checkGuard(cluster: Cluster, member: SimMember, log: OwnLog, knownVoters: ReadonlySet<bigint>): void {
  const { roster, configuration } = cluster;
  const listed = cluster.current.flatMap(
    ({ id, running }) => running?.host.machine.parts.cluster.members.get(id) ?? [],
  );
  const peers = listed.flatMap(({ id }) => {
    const running = responder(cluster, member, id);
    return running === undefined ? [] : { id, running };
  });
  const get = peerGetOf(roster.clusterId, () => listed, {
    isEtcd: () => false,
    requestPeer: (to, request, done) => done(replyOf(processReached(cluster, member, to), request)),
  });
  const isAlone = listed.every(({ id }) => processReached(cluster, member, id) === undefined);
  const votersUp = [member, ...peers].filter(({ id }) => configuration.voters.has(id));
  // The copy may be too old to find the quorum.
  const isInformed = peers.some(
    ({ id, running }) => knownVoters.has(id) && running.host.member.appliedIndex === configuration.index,
  );
  const label = { clusterId: roster.clusterId, memberId: member.id, history: UNMARKED };
  checkForcedStart({ label, log, otherUrls: [], forcedIndex: undefined }, get, (refusal) => {
    if (refusal !== undefined && isAlone) throwViolation(`nobody responds, but ${refusal.message}`);
    const evictsQuorum = 2 * votersUp.length > configuration.voters.size && votersUp.some(({ id }) => id !== member.id);
    if (refusal === undefined && isInformed && evictsQuorum)
      throwViolation("it is not refused, although a quorum responds");
  });
}

function checkAlone(forced: Cluster, survivor: SimMember): void {
  expect(forced, "the survivor does not lead", () => forced.leader === survivor && isSettled(survivor));
  const { cluster } = survivor.running!.host.machine.parts;
  const urls = cluster.list().flatMap(({ peerUrls }) => peerUrls);
  if (urls.join() !== NEW_URL) throwViolation(`the members of the new cluster are at ${urls.join(", ")}`);
}

function checkJoin(forced: Cluster, survivor: SimMember): void {
  const context = encodeContext({ member: JOINER, isPromote: false });
  const change = newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: JOINER.id, context });
  survivor.running!.server.changeMembership(change, () => undefined);
  expect(forced, "no member can be added", () => forced.configuration.voters.has(JOINER.id));
  forced.admit(forced.roster.freeSlot!, JOINER.id);
  const both = forced.current;
  // A member publishes itself through the log, so this also shows that the two can commit.
  const isReady = (member: SimMember): boolean =>
    isSettled(member) &&
    member.running?.host.member.isPublished === true &&
    member.running.host.member.appliedIndex === forced.configuration.index;
  expect(forced, "a new member does not catch up", () => both.every(isReady));
  const [difference] = checkConvergence(both.map(liveDump));
  if (difference !== undefined) throwViolation(difference.sentence);
}

function expect(forced: Cluster, problem: string, isDone: () => boolean): void {
  if (!runUntil(forced, isDone)) throwViolation(`${problem} within ${MAX_WAIT_MS / 1_000} s`);
}

function throwViolation(sentence: string): never {
  throw new RuleBroken("C23 forced cluster", sentence);
}
