/**
 * The fault `restoreFrom`: on a timeline of its own, pods with --restore-from start for the first time, and then lose
 * some or all of their volumes several times, under crashes, lost requests, stale names, wrong flags and a backup that
 * changes or is unreachable. Checks rule C32: they form one cluster each time, with the backup's data and with new
 * revisions, and a pod that joins it gets the same data.
 */
import { messageOf, type Prng } from "@quorate/base";
import type { Admission, BackupPoint, RestorePlan, StartFlags } from "@quorate/control";
import { checkConvergence } from "../check/convergence-check.ts";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import { PLAIN_FLAGS } from "../member/start-flags.ts";
import { between, shuffled } from "../plan/draw.ts";
import { changeAddress } from "../run/addresses.ts";
import type { Cluster } from "../run/cluster.ts";
import { liveDump } from "../run/rebuild.ts";
import { branchOf, isSettled, runUntil } from "./branch.ts";
import { runDrills } from "./drills.ts";
import { Pod, type PodCluster, type PodSite } from "./pod.ts";
import { BackupLocation } from "./restore-from-backup.ts";
import { BackedUpCluster } from "./restore-from-cluster.ts";
import { PodRestore, type RestoreSite } from "./restore-from-pod.ts";

const TICK_MS = 500;
const CACHE_MS = 10_000;
const MAX_FAULTS_MS = 25_000;
const MAX_DOWN_MS = 5_000;
/** Without faults. It includes the longest pauses after failures. */
const MAX_RECOVERY_MS = 180_000;
/** Longer than the largest clock skew. */
const MIN_LIFE_MS = 2_000;
const MAX_LIFE_MS = 5_000;
/** Between the losses of two volumes. */
const MAX_GAP_MS = 4_000;
/** What the backup has received may reach its location this long after the cluster has ended. */
const MAX_UPLOAD_MS = 10_000;

/** How a cluster began, and how many members had joined it when it had last recovered. */
export type Life = { readonly isRestored: boolean; readonly joins: number };

/** @throws RuleBroken */
export function tryRestoreFrom(cluster: Cluster, disasters: number): true {
  cluster.trace(cluster.current[0]!, "member", `a cluster with --restore-from loses all volumes ${disasters} times`);
  runDisasters(cluster, disasters);
  runDrills(cluster.randomOf("drills"));
  return true;
}

/** @throws RuleBroken */
export function runDisasters(cluster: Cluster, disasters: number): Life[] {
  const home = branchOf(cluster, "restore from", ({ lane }, error) => {
    throw new RuleBroken("C32 member fails", `${lane}: ${messageOf(error)}`);
  });
  const site = new DisasterSite(home);
  const lives = [site.live()];
  for (let i = 0; i < disasters; i++) {
    site.loseAllVolumes();
    lives.push(site.live());
  }
  return lives;
}

class DisasterSite implements PodSite, RestoreSite {
  readonly home: Cluster;
  readonly random: Prng;
  readonly pods: readonly Pod[];
  readonly backup = new BackupLocation();
  readonly #flags: StartFlags;
  readonly #restores: readonly PodRestore[];
  /** The cluster that has data on some volume. */
  #current: BackedUpCluster | undefined;
  /** It does not start again until the next disaster, and keeps its staged directory. */
  #heldDown: Pod | undefined;
  /** It lacks --restore-from and --join, and has therefore bootstrapped although there is a backup. */
  #stray: Pod | undefined;
  #faultChance = 0;
  /** What the location had when the last volume was lost. */
  #promised: BackupPoint | undefined;
  /** The highest revision that the last lost cluster has served. */
  #highestServed = 0;

  constructor(home: Cluster) {
    this.home = home;
    this.random = home.randomOf("disasters");
    const hasInitialPeers = home.current.length > 1;
    const joinsAs = hasInitialPeers && this.random.chance(0.75) ? "voter" : undefined;
    this.#flags = { ...PLAIN_FLAGS, hasInitialPeers, joinsAs, restores: true };
    this.pods = home.current.map((founder) => new Pod(founder, this, this.#flags));
    this.#restores = this.pods.map((pod) => new PodRestore(pod, this));
    this.#tick();
  }

  readonly dropsRequest = (): boolean => this.#drawsFault() && this.#drawsFault();

  readonly killsAtStep = (pod: Pod): boolean => {
    const isKilled = this.#drawsFault();
    if (isKilled) this.#crash(pod);
    return isKilled;
  };

  readonly install = (pod: Pod, plan: RestorePlan): PodCluster => this.#enter(pod, plan);

  readonly bootstrap = (pod: Pod): PodCluster => {
    const { restores, joinsAs } = pod.flags;
    if (restores || joinsAs !== undefined || this.#promised === undefined) return this.#enter(pod, undefined);
    this.#stray = pod;
    return new BackedUpCluster(this.home, undefined, this.backup, "nothing");
  };

  readonly clusterOf = ({ clusterId }: Admission): PodCluster | undefined =>
    this.#current?.cluster.roster.clusterId === clusterId ? this.#current : undefined;

  /** Runs until empty pods have formed a cluster. With --join, a minority may then lose its volumes and return. */
  live(): Life {
    const { random, pods } = this;
    this.#recover();
    const mayJoin = this.#flags.joinsAs !== undefined && this.#heldDown === undefined;
    const lost = shuffled(random, pods).slice(0, mayJoin ? random.below((pods.length + 1) >> 1) : 0);
    for (const pod of lost) this.#loseVolume(pod);
    if (lost.length > 0) this.#recover();
    const joins = pods.filter(({ member }) => member !== undefined && member.options.bootstrap === undefined).length;
    return { isRestored: this.#current!.plan !== undefined, joins };
  }

  loseAllVolumes(): void {
    const { random, home } = this;
    const lost = this.#current!;
    const hasData = (): Pod[] => this.pods.filter(({ member }) => member !== undefined);
    for (const pod of shuffled(random, hasData()).slice(1)) {
      this.#loseVolume(pod);
      if (random.chance(0.5)) home.queue.runFor(random.below(MAX_GAP_MS));
    }
    for (const pod of hasData()) this.#loseVolume(pod);
    this.#current = undefined;
    this.#heldDown = undefined;
    this.#highestServed = lost.revision;
    this.#promised = this.backup.latest;
    home.queue.after(random.below(MAX_UPLOAD_MS), () => lost.finishUpload(random.chance(0.5)));
  }

  /** Runs until the pods serve the same data, except for one that is held down. */
  #recover(): void {
    const { home, random } = this;
    this.#runWithFaults();
    this.#endFaults();
    const expected = (): Pod[] => this.pods.filter((pod) => pod !== this.#heldDown);
    const isDone = (): boolean => expected().every(({ isVoter }) => isVoter) && this.backup.latest !== undefined;
    if (!runUntil(home, isDone, MAX_RECOVERY_MS)) {
      const waiting = expected().flatMap((pod) => (pod.isVoter ? [] : pod.describe()));
      throw new RuleBroken(
        "C32 restore stalls",
        `after ${MAX_RECOVERY_MS / 1_000} s without faults, ${waiting.join("; ")}`,
      );
    }
    home.queue.runFor(between(random, MIN_LIFE_MS, MAX_LIFE_MS));
    const settled = expected().flatMap(({ member }) => (member !== undefined && isSettled(member) ? member : []));
    const [difference] = checkConvergence(settled.map(liveDump));
    if (difference !== undefined) throw new RuleBroken("C32 members differ", difference.sentence);
  }

  #runWithFaults(): void {
    const { random, pods, backup, home } = this;
    this.#faultChance = random.pick([0, 0.1, 0.3]);
    backup.isReachable = random.chance(0.7);
    if (pods.length > 1 && random.chance(0.2)) this.#misconfigure(random.pick(this.#restores));
    for (const pod of pods) this.#start(pod);
    const untilMs = home.queue.nowMs + random.below(MAX_FAULTS_MS);
    while (home.queue.nowMs < untilMs) {
      home.queue.runFor(TICK_MS);
      if (random.chance(0.03)) backup.isReachable = !backup.isReachable;
      if (this.#drawsFault()) this.killsAtStep(random.pick(pods));
    }
  }

  #misconfigure(restore: PodRestore): void {
    if (this.random.chance(0.5)) restore.hasOtherLocation = true;
    else restore.pod.flags = { ...this.#flags, restores: false };
    this.#crash(restore.pod);
  }

  /** The operator also corrects the flags, and empties the stray pod's volume as the waiting pods advise. */
  #endFaults(): void {
    this.#faultChance = 0;
    this.backup.isReachable = true;
    for (const restore of this.#restores) {
      if (restore.hasOtherLocation || !restore.pod.flags.restores) this.#crash(restore.pod);
      restore.hasOtherLocation = false;
      restore.pod.flags = this.#flags;
    }
    this.#stray?.loseVolume();
    this.#stray = undefined;
  }

  #enter({ slot }: Pod, plan: RestorePlan | undefined): PodCluster {
    this.#current ??= this.#createCluster(plan);
    const { cluster, plan: running } = this.#current;
    const { lane, starts } = cluster.roster.inSlot(slot)!;
    if (running?.id !== plan?.id)
      throw new RuleBroken(
        "C32 second cluster",
        `${lane} starts ${describePlan(plan)}, beside ${describePlan(running)}`,
      );
    if (starts > 0) throw new RuleBroken("C32 second cluster", `${lane} starts under an id that has run`);
    return this.#current;
  }

  #createCluster(plan: RestorePlan | undefined): BackedUpCluster {
    checkPlan(plan, this.#promised, this.#highestServed);
    const saves = this.backup.latest === undefined ? "all" : this.random.pick(["nothing", "changes", "all"] as const);
    this.home.queue.after(0, () => this.#holdOneDown());
    return new BackedUpCluster(this.home, plan, this.backup, saves);
  }

  #holdOneDown(): void {
    const { pod, isStaged } = this.random.pick(this.#restores);
    if (this.pods.length < 3 || !isStaged || !this.random.chance(0.3)) return;
    this.#heldDown = pod;
    this.#crash(pod);
  }

  #start(pod: Pod): void {
    if (pod !== this.#heldDown) pod.start();
  }

  /** Its supervisor starts it again, perhaps at another address. */
  #crash(pod: Pod): void {
    const { home, random } = this;
    pod.kill();
    const move = { slot: pod.slot, reusedBy: random.pick(this.pods).slot, cacheMs: CACHE_MS };
    if (random.chance(0.3)) changeAddress(this.#current?.cluster ?? home, move);
    home.queue.after(random.below(MAX_DOWN_MS), () => this.#start(pod));
  }

  #loseVolume(pod: Pod): void {
    this.#crash(pod);
    pod.loseVolume();
  }

  #drawsFault(): boolean {
    return this.random.chance(this.#faultChance);
  }

  #tick(): void {
    this.home.queue.after(TICK_MS, () => this.#tick());
    this.#current?.tick();
  }
}

/** Checks the plan of a new cluster against what the backup had, and what the lost cluster has served. */
function checkPlan(plan: RestorePlan | undefined, promised: BackupPoint | undefined, highestServed: number): void {
  if (promised === undefined) return;
  if (plan === undefined) throw new RuleBroken("C32 empty cluster", `the backup has ${promised.revision}`);
  const starts = `${describePlan(plan)} starts`;
  if (plan.revision < promised.revision)
    throw new RuleBroken("C32 older data", `${starts}, although the backup had revision ${promised.revision}`);
  if (plan.startRevision <= highestServed)
    throw new RuleBroken("C32 revision repeats", `${starts} at ${plan.startRevision}, after ${highestServed}`);
}

function describePlan(plan: RestorePlan | undefined): string {
  return plan === undefined ? "an empty cluster" : `plan ${plan.id} for revision ${plan.revision}`;
}
