/**
 * The fault `firstStart`: on a timeline of its own, pods with --initial-cluster and --join start a cluster, while they
 * are killed and moved to other addresses. Then some lose their volumes, and get the addresses of the others, which are
 * down. Checks rule C24: the cluster starts, and no second one does.
 */
import { messageOf, type Prng } from "@quorate/base";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import { PLAIN_FLAGS } from "../member/start-flags.ts";
import { between, shuffled } from "../plan/draw.ts";
import { CURRENT_VERSION } from "../plan/plan.ts";
import { changeAddress } from "../run/addresses.ts";
import type { Cluster } from "../run/cluster.ts";
import { branchOf, clientSideOf, runUntil } from "./branch.ts";
import { Pod, type PodCluster, type PodSite } from "./pod.ts";

const MAX_GAP_MS = 1_500;
const MAX_MOVES = 5;
/** Members join one at a time, and each may have to wait for the learner before it. */
const MAX_WAIT_PER_POD_MS = 70_000;

/** @throws RuleBroken */
export function tryFirstStart(cluster: Cluster, cacheMs: number): true {
  cluster.trace(cluster.current[0]!, "member", "a cluster like this one starts with --join, and loses volumes");
  const branch = branchOf(cluster, "first start", ({ lane }, error) => {
    throw new RuleBroken("C24 first start", `${lane} fails: ${messageOf(error)}`);
  });
  const set = new PodSet(branch, cacheMs);
  set.found();
  set.loseVolumes();
  return true;
}

class PodSet implements PodSite {
  readonly home: Cluster;
  readonly random: Prng;
  readonly pods: readonly Pod[];
  readonly #cluster: PodCluster;
  readonly #cacheMs: number;
  /** The pods that have lost their volumes. */
  #emptied: readonly Pod[] = [];

  constructor(cluster: Cluster, cacheMs: number) {
    this.home = cluster;
    this.random = cluster.randomOf("pods");
    this.#cluster = { cluster, clients: clientSideOf(cluster) };
    this.#cacheMs = cacheMs;
    for (const member of cluster.current) member.advertiseVersion = CURRENT_VERSION;
    this.pods = cluster.current.map((member) => new Pod(member, this, { ...PLAIN_FLAGS, joinsAs: "voter" }));
  }

  readonly dropsRequest = (): boolean => false;

  readonly clusterOf = (): PodCluster => this.#cluster;

  readonly bootstrap = (pod: Pod): PodCluster => {
    if (!this.#emptied.includes(pod)) return this.#cluster;
    throw new RuleBroken("C24 second bootstrap", `m${pod.slot + 1} has lost its data, and starts a second cluster`);
  };

  found(): void {
    const { random, pods } = this;
    const moved = Array.from({ length: random.below(MAX_MOVES) }, () => random.pick(pods));
    for (const pod of [...shuffled(random, pods), ...moved]) {
      // The caches also keep that a new pod's name did not exist.
      this.#move(pod, random.chance(0.5) ? undefined : random.pick(pods));
      this.home.queue.runFor(random.below(MAX_GAP_MS));
      pod.start();
    }
    this.#awaitVoters("the first start");
    // Until the commit of the last promotion is stored, a restart needs a majority of the voters before it.
    this.home.queue.runFor(MAX_GAP_MS);
  }

  loseVolumes(): void {
    const { random, pods } = this;
    const empty = shuffled(random, pods).slice(0, between(random, 1, pods.length - 1));
    for (const pod of pods) this.#move(pod, random.pick(empty.includes(pod) ? [pod, ...pods] : empty));
    this.#emptied = empty;
    for (const pod of empty) pod.loseVolume();
    for (const pod of empty) pod.start();
    this.home.queue.runFor(random.below(this.#cacheMs));
    for (const pod of pods) pod.start();
    if (2 * empty.length < pods.length) this.#awaitVoters(`the loss of ${empty.length} volumes`);
    else this.home.queue.runFor(MAX_GAP_MS);
  }

  #move(pod: Pod, heir: Pod | undefined): void {
    pod.kill();
    if (heir !== pod) changeAddress(this.home, { slot: pod.slot, reusedBy: heir?.slot, cacheMs: this.#cacheMs });
  }

  #awaitVoters(event: string): void {
    const { home, pods } = this;
    if (runUntil(home, () => pods.every((pod) => pod.isVoter), pods.length * MAX_WAIT_PER_POD_MS)) return;
    const waiting = pods.filter((pod) => !pod.isVoter).map((pod) => pod.describe());
    throw new RuleBroken("C24 first start", `after ${event}, ${waiting.join("; ")}`);
  }
}
