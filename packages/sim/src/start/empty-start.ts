/**
 * The fault `emptyStart`: on a timeline of its own, a quorum or all of the founders start on empty directories, as if
 * their volumes were not mounted. Then copies of their real disks return, one after the other. `Histories` checks that
 * the two histories never mix; this checks that the old one runs again in the end, with all of its data.
 */
import { hasCode, messageOf } from "@quorate/base";
import { UNMARKED } from "@quorate/control";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import type { DiskCopy, SimMember } from "../member/sim-member.ts";
import { shuffled } from "../plan/draw.ts";
import { OLD_VERSION } from "../plan/plan.ts";
import type { Cluster } from "../run/cluster.ts";
import { branchOf, isSettled, MAX_WAIT_MS, runUntil } from "./branch.ts";

/** Longer than any message stays in flight. */
const DOWN_MS = 2_000;
const MAX_GAP_MS = 3_000;
/** How often a supervisor starts a member that has exited. */
const RESTART_MS = 1_000;

/**
 * Returns false if the cluster's state does not allow the fault.
 * @throws RuleBroken
 */
export function tryEmptyStart(cluster: Cluster, hasIds: boolean): boolean {
  const { current } = cluster;
  const leader = cluster.leader?.running?.host.machine.parts;
  if (leader === undefined || !hasItsFounders(cluster) || !current.every((member) => canBeCopied(cluster, member)))
    return false;
  const copies = current.map((member) => ({ ...member.copyOfDisk(), ...(hasIds ? {} : { history: UNMARKED }) }));
  const { currentRev } = leader.store;
  cluster.trace(current[0]!, "member", "the members start empty, and copies of their directories return");
  const branch = branchOf(cluster, "empty start", ({ lane }, error) => {
    if (!hasCode(error, "OtherHistory")) throwViolation(`${lane} fails: ${messageOf(error)}`);
  });
  for (const member of branch.current) member.advertiseVersion = current[member.slot]?.advertiseVersion;
  startEmpty(branch, hasIds);
  for (const member of shuffled(branch.randomOf("order"), branch.current))
    putBack(branch, member, copies[member.slot]!);
  awaitOldHistory(branch, currentRev);
  return true;
}

function hasItsFounders({ current, roster, configuration, isChanging }: Cluster): boolean {
  const isFounder = ({ id }: SimMember): boolean => roster.founders.some((founder) => founder.id === id);
  const sizes = [current.length, configuration.voters.size + configuration.learners.size];
  return !isChanging && current.every(isFounder) && sizes.every((size) => size === roster.founders.length);
}

/** A copy includes neither the image of a snapshot that is being installed nor a pending repair. */
function canBeCopied(cluster: Cluster, member: SimMember): boolean {
  const { running, history, version, disk, backend } = member;
  if (running === undefined || history.kind !== "known" || version === OLD_VERSION || !disk.hasPower) return false;
  if (cluster.atlas.isDamaged(member.id) || cluster.repairs.needsRepair(member)) return false;
  return backend.alteredKey === undefined && !member.hasNewerImage && isSettled(member);
}

/** A directory without an ID is recognized because its member has stored the new one, so then all must start. */
function startEmpty(branch: Cluster, hasIds: boolean): void {
  const all = branch.current;
  const started = hasIds && branch.randomOf("quorum").chance(0.3) ? all.slice(0, (all.length >> 1) + 1) : all;
  for (const member of started) branch.start(member);
  const knowsAll = ({ history }: SimMember): boolean =>
    history.kind === "known" && history.holders.length === started.length - 1;
  if (!runUntil(branch, () => started.every(knowsAll))) throwViolation("a new cluster does not agree on an ID");
}

function putBack(branch: Cluster, member: SimMember, copy: DiskCopy): void {
  const random = branch.randomOf("return");
  if (member.isUp) branch.crash(member, "kill");
  branch.queue.runFor(DOWN_MS);
  member.replaceDisk(copy);
  const isFirst = branch.histories.returned.size === 0;
  branch.histories.returned.add(member);
  // Its repair must wait for the other old disks.
  if (isFirst && branch.current.length >= 3 && random.chance(0.3)) branch.repairs.damage(member, { found: "start" });
  for (const returned of branch.histories.returned) branch.start(returned);
  branch.queue.runFor(random.below(MAX_GAP_MS));
  awaitNewHistoryExit(branch);
}

/** Members of the new history exit once most members run on disks with the old ID. */
function awaitNewHistoryExit(branch: Cluster): void {
  const { current, histories } = branch;
  const isOld = (member: SimMember): boolean => histories.returned.has(member);
  const oldRuns = (): boolean =>
    2 * current.filter((member) => isOld(member) && member.isUp && member.history.kind === "known").length >
    current.length;
  if (!runUntil(branch, () => !oldRuns() || current.every((member) => isOld(member) || !member.isUp)))
    throwViolation("a member of the new history keeps running without a possible quorum");
}

function awaitOldHistory(branch: Cluster, revision: number): void {
  const hasOldData = (member: SimMember): boolean => {
    const { host, server } = member.running ?? {};
    return (
      host !== undefined &&
      host.member.lead !== 0n &&
      host.machine.parts.store.currentRev >= revision &&
      server?.history?.id !== 0n
    );
  };
  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += RESTART_MS) {
    for (const member of branch.current) branch.start(member);
    if (runUntil(branch, () => branch.current.every(hasOldData), RESTART_MS)) return;
  }
  throwViolation(`the old disks do not reach revision ${revision} within ${MAX_WAIT_MS / 1_000} s`);
}

function throwViolation(sentence: string): never {
  throw new RuleBroken("C26 old history", sentence);
}
