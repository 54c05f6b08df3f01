/**
 * The fault `diverge`, the operator's reaction to an alarm, and rule C15: only a divergence raises the CORRUPT alarm,
 * refuses a start or begins a repair; these name the member that diverged; and a detectable divergence is found. At
 * most one member diverges in a run, so the majority is always right.
 */
import { idToHex, messageOf } from "@quorate/base";
import { type InitialMismatch, type RepairRequest, WHOLE_CLUSTER } from "@quorate/control";
import { AlarmAction, AlarmType, newAlarmRequest } from "@quorate/proto";
import type { CorruptionWorld } from "../../member/process-corruption.ts";
import type { SimMember } from "../../member/sim-member.ts";
import { type MemberSettings, OLD_VERSION } from "../../plan/plan.ts";
import { canRequest } from "../../run/addresses.ts";
import type { ClusterOps } from "../../run/cluster-ops.ts";
import type { Repairs } from "../../run/repairs.ts";
import { violate } from "../../start/checks.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

const POLL_MS = 200;
/** The operator's reaction time, and how long a member then stays down. */
const OPERATOR_MS = 1_000;
/** Allows for several lost requests and proposals in a row. */
const DETECTION_MS = 60_000;
/** How long the run waits after its faults for a state in which the divergence can be seen. */
const VISIBILITY_WAIT_MS = 5_000;

type Cluster = ClusterOps & { readonly repairs: Repairs };

type Divergence = {
  readonly member: SimMember;
  state: "hidden" | "detected" | "restored";
  /** At the time of the fault. */
  readonly voterCount: number;
  readonly membershipChanges: number;
};

export class CorruptionCheck {
  readonly #cluster: Cluster;
  readonly #settings: MemberSettings;
  #divergence: Divergence | undefined;
  #hasMetEtcd = false;
  /** After the faults: whether the divergence can be seen, and since when that is so. */
  #visibility: { readonly isVisible: boolean; readonly sinceMs: number } | undefined;

  constructor(cluster: Cluster, settings: MemberSettings) {
    this.#cluster = cluster;
    this.#settings = settings;
    if (settings.corruptCheckMs !== undefined) this.#pollLater();
  }

  /** Also records that a member has dealt with an etcd, which weakens what the checks promise. */
  isEtcd(id: bigint): boolean {
    const isEtcd = this.#cluster.roster.byId(id)?.version === OLD_VERSION;
    this.#hasMetEtcd ||= isEtcd;
    return isEtcd;
  }

  get hasMetEtcd(): boolean {
    return this.#hasMetEtcd;
  }

  /** A replica may exit because it has diverged, or because a voter has and no majority tells which of them. */
  explainsExit(member: SimMember, error: unknown): boolean {
    const divergence = this.#divergence;
    if (divergence === undefined || !messageOf(error).includes("read replica has other data")) return false;
    const isVoterInDoubt =
      !this.#cluster.roster.isReplica(divergence.member.id) && this.#mayBlame(WHOLE_CLUSTER, divergence);
    if (member !== divergence.member && !isVoterInDoubt) return false;
    this.#detected(divergence, `the replica ${member.lane} exits`);
    return true;
  }

  worldOf(member: () => SimMember): CorruptionWorld {
    return {
      refused: (mismatch) => this.#refused(member(), mismatch),
      repair: (request) => this.#repairBegins(member(), request, true),
    };
  }

  /** Alters one stored row of the member. Returns false if that is not possible. */
  diverge(member: SimMember, row: number): boolean {
    if (this.#divergence !== undefined || this.#settings.corruptCheckMs === undefined) return false;
    const revision = member.backend.alterRow(row);
    if (revision === undefined) return false;
    const { configuration, counts } = this.#cluster;
    const voterCount = configuration.voters.size;
    // A change that is under way counts as one after the fault.
    const membershipChanges = this.#cluster.isChanging ? -1 : counts.membershipChanges;
    this.#divergence = { member, state: "hidden", voterCount, membershipChanges };
    this.#cluster.trace(member, "damage", `its row at revision ${revision} changes silently`, "divergence");
    return true;
  }

  /**
   * Call repeatedly after the faults, until it returns true. Then no member has a divergence.
   * @throws RuleBroken
   */
  settle(): boolean {
    const divergence = this.#divergence;
    if (divergence?.state === "hidden" && divergence.member.backend.alteredKey !== undefined) {
      const { nowMs } = this.#cluster.queue;
      const isVisible = this.#isVisible(divergence.member);
      if (this.#visibility?.isVisible !== isVisible) this.#visibility = { isVisible, sinceMs: nowMs };
      if (nowMs - this.#visibility.sinceMs < (isVisible ? DETECTION_MS : VISIBILITY_WAIT_MS)) return false;
      const sentence = `${divergence.member.lane} has had a different hash for ${DETECTION_MS / 1_000} s, without an alarm or a repair`;
      if (isVisible) throw new RuleBroken("C15 missed divergence", sentence);
    }
    this.#restore();
    return true;
  }

  #pollLater(): void {
    this.#cluster.queue.after(POLL_MS, () => {
      for (const member of this.#cluster.current) {
        const alarms = member.running?.host.machine.parts.alarms.list(AlarmType.CORRUPT) ?? [];
        for (const { memberID } of alarms) this.#alarmSeen(member, memberID);
      }
      this.#pollLater();
    });
  }

  #alarmSeen(at: SimMember, memberID: bigint): void {
    const divergence = this.#divergence;
    const { roster } = this.#cluster;
    const named = memberID === WHOLE_CLUSTER ? "the whole cluster" : (roster.byId(memberID)?.lane ?? idToHex(memberID));
    const alarm = `a CORRUPT alarm names ${named}`;
    if (divergence === undefined) throw new RuleBroken("C15 false alarm", `${alarm}, but no member has diverged`);
    if (!this.#mayBlame(memberID, divergence))
      throw new RuleBroken("C15 wrong member", `${alarm}, but ${divergence.member.lane} has diverged`);
    if (memberID === divergence.member.id && this.#settings.autoRepair === true && !this.#hasMetEtcd)
      throw new RuleBroken("C15 needless alarm", `${alarm}, which could have repaired itself`);
    this.#detected(divergence, alarm);
    const server = at.running?.server;
    if (divergence.state !== "restored" || server?.raft.isLeader !== true) return;
    const value = newAlarmRequest({ action: AlarmAction.DEACTIVATE, memberID, alarm: AlarmType.CORRUPT });
    server.propose(server.machine.parts.auth.ofMembers, { kind: "alarm", value }, () => {});
  }

  /** The whole cluster is blamed if no majority is known: with up to two voters, in a change, or beside an etcd. */
  #mayBlame(id: bigint, { member, voterCount, membershipChanges }: Divergence): boolean {
    const { counts, configuration } = this.#cluster;
    const hasChanged = counts.membershipChanges !== membershipChanges;
    if (id === WHOLE_CLUSTER) return voterCount <= 2 || hasChanged || this.#hasMetEtcd;
    // A member that is removed during a comparison may leave the one that diverged as the majority.
    return id === member.id || !(configuration.voters.has(id) || configuration.learners.has(id));
  }

  #repairBegins(member: SimMember, request: RepairRequest, isServing: boolean): void {
    const cluster = this.#cluster;
    const divergence = this.#divergence;
    if (request.cause === "divergence") {
      if (divergence === undefined || !this.#mayBlame(member.id, divergence))
        return violate(cluster, "C15 false repair", `${member.lane} begins a repair, but has not diverged`);
      cluster.trace(member, "damage", "it finds that its data differs", "detected");
    }
    cluster.repairs.begin(member, request, isServing);
  }

  /** If too few members respond for a majority, it also refuses a healthy member whose peer has diverged. */
  #refused(member: SimMember, { revision, peers, isRepairable }: InitialMismatch): void {
    if (isRepairable) return this.#repairBegins(member, { cause: "divergence", reason: "the initial check" }, false);
    const cluster = this.#cluster;
    const divergence = this.#divergence;
    const refusal = `the initial check refuses ${member.lane} at revision ${revision}`;
    if (divergence === undefined || (member !== divergence.member && peers.some((id) => id !== divergence.member.id)))
      throw new RuleBroken("C15 false refusal", `${refusal}, but neither it nor the peers that differ have diverged`);
    this.#detected(divergence, refusal);
    const { running } = member;
    cluster.queue.after(0, () => member.running === running && this.#restart(member));
  }

  #detected(divergence: Divergence, how: string): void {
    if (divergence.state !== "hidden") return;
    divergence.state = "detected";
    this.#cluster.trace(divergence.member, "damage", how, "detected");
    this.#cluster.queue.after(OPERATOR_MS, () => this.#restore());
  }

  /** The operator restores the row, where no repair did. The restart drops the compaction hashes that included it. */
  #restore(): void {
    const divergence = this.#divergence;
    if (divergence === undefined || divergence.state === "restored") return;
    divergence.state = "restored";
    if (divergence.member.backend.alteredKey === undefined) return;
    if (divergence.member.isUp) this.#restart(divergence.member);
    divergence.member.backend.alteredKey = undefined;
  }

  #restart(member: SimMember): void {
    this.#cluster.crash(member, "kill");
    this.#cluster.startLater(member, OPERATOR_MS);
  }

  /**
   * All voters and running learners are connected and at one revision (with an etcd, an uncompacted one), some of them
   * run the checks, and this member's hash differs.
   */
  #isVisible(diverged: SimMember): boolean {
    const { configuration, roster, leader } = this.#cluster;
    // Only a replica itself compares its data, and it does not do so beside an etcd.
    if (roster.isReplica(diverged.id) && this.#hasMetEtcd) return false;
    const learners = [...configuration.learners].filter((id) => id === diverged.id || !roster.isReplica(id));
    const ids = [...configuration.voters, ...learners.filter((id) => roster.byId(id)?.isUp)];
    const members = ids.flatMap((id) => roster.byId(id) ?? []);
    const hashes = members.flatMap(({ id, running }) => {
      const isReachable =
        running?.clock.isPaused === false && ids.every((to) => id === to || canRequest(this.#cluster, id, to));
      return isReachable ? running.host.machine.parts.store.hashKv(0).finish() : [];
    });
    const own = hashes[members.indexOf(diverged)];
    if (leader === undefined || hashes.length < ids.length || own === undefined) return false;
    return (
      own.isComparable &&
      (own.revision > own.compactRevision || !this.#hasMetEtcd) &&
      members.some(({ version }) => version !== OLD_VERSION) &&
      hashes.every(
        ({ revision, compactRevision }) => revision === own.revision && compactRevision === own.compactRevision,
      ) &&
      hashes.some(({ hash }) => hash !== own.hash)
    );
  }
}
