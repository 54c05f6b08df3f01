/**
 * The fault `restoreFrom`: on a timeline of its own, members with --restore-from start for the first time, and then
 * lose all their volumes several times, under crashes, lost requests, stale names, wrong flags and a backup that
 * changes or is unreachable. Checks rule C32: they form one cluster each time, with the backup's data and with new
 * revisions.
 */
import type { Prng } from "@quorate/base";
import type { BackupPoint, RestorePlan } from "@quorate/control";
import { RuleBroken } from "../check/raft-rule-broken.ts";
import type { Cluster } from "../run/cluster.ts";
import { between, shuffled } from "../run/draw.ts";
import { EventQueue } from "../world/event-queue.ts";
import { StaleNames } from "../world/stale-names.ts";
import { runUntil } from "./branch.ts";
import { runDrills } from "./drills.ts";
import { BackupLocation } from "./restore-from-backup.ts";
import { ModelCluster } from "./restore-from-cluster.ts";
import { memberIdOf, RestoringMember, type Site } from "./restore-from-member.ts";

const TICK_MS = 500;
const MAX_WRITES_PER_TICK = 50_000;
const CACHE_MS = 10_000;
const MAX_FAULTS_MS = 25_000;
/** Without faults. It includes the longest pauses after failures. */
const MAX_RECOVERY_MS = 180_000;
/** Longer than the largest clock skew. */
const MIN_LIFE_MS = 2_000;
const MAX_LIFE_MS = 5_000;
/** Between the losses of two volumes. */
const MAX_GAP_MS = 4_000;
/** What the backup has received may reach its location this long after the cluster has ended. */
const MAX_UPLOAD_MS = 10_000;

/** @throws RuleBroken */
export function tryRestoreFrom(cluster: Cluster, disasters: number): true {
  cluster.trace(cluster.current[0]!, "member", `a cluster with --restore-from loses all volumes ${disasters} times`);
  runDisasters(cluster.randomOf("restore from"), cluster.roster.founders.length, disasters);
  runDrills(cluster.randomOf("drills"));
  return true;
}

/**
 * Returns the plans that were carried out, with undefined for an empty cluster.
 * @throws RuleBroken
 */
export function runDisasters(random: Prng, size: number, disasters: number): (RestorePlan | undefined)[] {
  const site = new DisasterSite(random, size);
  const plans = [site.recover()];
  for (let i = 0; i < disasters; i++) {
    site.loseAllVolumes();
    plans.push(site.recover());
  }
  return plans;
}

class DisasterSite implements Site {
  readonly queue = new EventQueue();
  readonly names = new StaleNames(this.queue);
  readonly random: Prng;
  readonly members: readonly RestoringMember[];
  readonly backup = new BackupLocation();
  readonly hasJoin: boolean;
  cluster: ModelCluster | undefined;
  readonly #moves: Prng;
  #faultChance = 0;
  /** Whether the backup follows the current cluster, and takes snapshots of it. */
  #saves: "nothing" | "changes" | "all" = "nothing";
  /** What the location had when the last volume was lost. */
  #promised: BackupPoint | undefined;
  /** The highest revision that any cluster has served since the last empty one. */
  #highestServed = 0;

  constructor(random: Prng, size: number) {
    this.random = random;
    this.#moves = random.fork("moves");
    this.hasJoin = size > 1 && random.chance(0.75);
    this.members = Array.from({ length: size }, (_, slot) => new RestoringMember(slot, this));
    this.#tick();
  }

  readonly drawsFault = (): boolean => this.random.chance(this.#faultChance);

  readonly reschedule = (slot: number): void => {
    const random = this.#moves;
    const slots = this.members.map((member) => member.slot);
    if (random.chance(0.3)) this.names.move({ slot, reusedBy: random.pick(slots), cacheMs: CACHE_MS }, slots, random);
  };

  readonly enter = ({ slot }: RestoringMember, plan: RestorePlan | undefined): ModelCluster => {
    this.cluster ??= this.#createCluster(plan);
    const { members, plan: running } = this.cluster;
    if (running?.id !== plan?.id)
      throw new RuleBroken(
        "C32 second cluster",
        `m${slot} starts ${describePlan(plan)}, beside ${describePlan(running)}`,
      );
    if (members[slot]!.name !== "")
      throw new RuleBroken("C32 second cluster", `m${slot} starts under an id that has served`);
    return this.cluster;
  };

  /** Runs until the members serve, except for one that may stay down with a staged directory. */
  recover(): RestorePlan | undefined {
    const { random, members } = this;
    this.#runWithFaults();
    this.#faultChance = 0;
    this.backup.isReachable = true;
    for (const member of members) {
      if (member.flag !== "same") member.crash();
      member.flag = "same";
    }
    const isUp = ({ data, slot, isHeldDown }: RestoringMember): boolean => isHeldDown || !!data?.running.has(slot);
    if (!runUntil(this, () => members.every(isUp) && this.cluster?.hasLed === true, MAX_RECOVERY_MS))
      throw new RuleBroken(
        "C32 restore stalls",
        `the members do not serve after ${MAX_RECOVERY_MS / 1_000} s without faults`,
      );
    this.queue.runFor(between(random, MIN_LIFE_MS, MAX_LIFE_MS));
    return this.cluster!.plan;
  }

  loseAllVolumes(): void {
    const { random, members } = this;
    const lost = this.cluster!;
    const hasData = (): RestoringMember[] => members.filter(({ data }) => data !== undefined);
    for (const member of shuffled(random, hasData()).slice(1)) {
      member.loseVolume();
      if (random.chance(0.5)) this.queue.runFor(random.below(MAX_GAP_MS));
    }
    for (const member of hasData()) member.loseVolume();
    this.cluster = undefined;
    this.#highestServed = lost.revision;
    this.#promised = this.backup.latest;
    if (this.#promised !== undefined) this.#uploadLate(lost);
    for (const member of members.filter(({ isHeldDown }) => isHeldDown)) member.isHeldDown = false;
  }

  #createCluster(plan: RestorePlan | undefined): ModelCluster {
    const promised = this.#promised;
    if (promised !== undefined && plan === undefined)
      throw new RuleBroken("C32 empty cluster", `the backup has ${promised.revision}`);
    if (plan !== undefined && plan.revision < (promised?.revision ?? 0))
      throw new RuleBroken(
        "C32 older data",
        `${describePlan(plan)} starts, although the backup had revision ${promised?.revision}`,
      );
    if (plan !== undefined && plan.startRevision <= this.#highestServed)
      throw new RuleBroken(
        "C32 revision repeats",
        `${describePlan(plan)} starts at ${plan.startRevision}, after ${this.#highestServed}`,
      );
    const hasBackup = this.backup.latest !== undefined;
    this.#saves = this.random.pick(hasBackup ? (["nothing", "changes", "all"] as const) : (["all"] as const));
    const ids = this.members.map(({ slot }) => memberIdOf(slot, plan));
    this.queue.after(0, () => this.#holdOneDown());
    return new ModelCluster(ids, plan);
  }

  /** Its staged directory survives the next disaster. */
  #holdOneDown(): void {
    const member = this.random.pick(this.members);
    if (this.members.length < 3 || !member.isStaged || !this.random.chance(0.3)) return;
    member.isHeldDown = true;
    member.crash();
  }

  #runWithFaults(): void {
    const { random, members, backup } = this;
    this.#faultChance = random.pick([0, 0.1, 0.3]);
    backup.isReachable = random.chance(0.7);
    const misconfigured = random.pick(members);
    if (members.length > 1 && random.chance(0.2)) {
      misconfigured.flag = random.pick(["other", "none"] as const);
      misconfigured.crash();
    }
    for (const member of members) member.start();
    const untilMs = this.queue.nowMs + random.below(MAX_FAULTS_MS);
    while (this.queue.nowMs < untilMs) {
      this.queue.runFor(TICK_MS);
      if (random.chance(0.03)) backup.isReachable = !backup.isReachable;
      if (this.drawsFault() && this.drawsFault()) random.pick(members).crash();
    }
  }

  /** The last changes arrive, and sometimes a snapshot, after which the retention removes the one before. */
  #uploadLate({ saved, revision }: ModelCluster): void {
    if (saved === undefined) return;
    const { random } = this;
    const takesSnapshot = random.chance(0.5);
    this.queue.after(random.below(MAX_UPLOAD_MS), () => {
      saved.revision = revision;
      if (takesSnapshot) saved.snapshot = revision;
    });
  }

  #tick(): void {
    const { cluster, random } = this;
    this.queue.after(TICK_MS, () => this.#tick());
    if (cluster?.hasQuorum !== true) return;
    if (cluster.hasLed && this.#saves !== "nothing") {
      cluster.saved ??= this.backup.begin(cluster.revision);
      cluster.saved.revision = cluster.revision;
      if (this.#saves === "all") cluster.saved.snapshot ??= cluster.revision;
    }
    cluster.write(1 + random.below(MAX_WRITES_PER_TICK));
  }
}

function describePlan(plan: RestorePlan | undefined): string {
  return plan === undefined ? "an empty cluster" : `plan ${plan.id} for revision ${plan.revision}`;
}
