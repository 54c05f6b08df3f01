/**
 * Scales the cluster down with control's steps of `member shrink`, and up again on the old volumes, as the Helm chart
 * does. Checks rule C35: no removal costs the quorum, and only a removed member with a new --rejoin-token gives up its
 * data. The run's clients and its other faults continue, so the checks of the history find a lost write.
 */
import { fail, type Prng } from "@quorate/base";
import { confirmRemoval, gather, type JoinRuntime, nextShrinkStep, shrinkViewOf } from "@quorate/control";
import { ClusterService, MaintenanceService, type Member } from "@quorate/proto";
import type { SimMember } from "../member/sim-member.ts";
import type { Fault } from "../plan/plan.ts";
import type { Cluster } from "../run/cluster.ts";
import type { Operator } from "../run/operator.ts";
import { callThrough } from "./call-through.ts";
import { responder, violate } from "./checks.ts";
import { Replacement } from "./replacement.ts";

type ScaleFault = Extract<Fault, { readonly kind: "scale" }>;
type Status = { readonly memberId: bigint; readonly leader: bigint | undefined };

const SET_NAME = "pod";
const PAUSE_MS = 500;
/** The chance that a removed member is only restarted, and so keeps its --rejoin-token. */
const SAME_TOKEN_CHANCE = 0.3;

/** Returns false unless the membership is settled, all data is intact, and the members that stay are voters. */
export function scaleDownAndUp(cluster: Cluster, operator: Operator, fault: ScaleFault): boolean {
  const { voters, learners } = cluster.configuration;
  const listed = cluster.current.filter((member) => isListed(cluster, member));
  const pods = listed.filter(({ id }) => !cluster.roster.isReplica(id));
  if (listed.length !== voters.size + learners.size || pods.length <= fault.size) return false;
  if (!pods.every((pod, ordinal) => cluster.mayDamage(pod) && (ordinal >= fault.size || voters.has(pod.id))))
    return false;
  new Scaling(cluster, operator, pods, fault).start();
  return true;
}

function isListed({ configuration }: Cluster, { id }: SimMember): boolean {
  return configuration.voters.has(id) || configuration.learners.has(id);
}

/** A real member dials every peer that it knows. The simulated network refuses only a member that sends a message. */
function isRefusedByPeer(cluster: Cluster, member: SimMember): boolean {
  const peers = member.running?.host.machine.parts.cluster.list() ?? [];
  return peers.some(({ id }) => responder(cluster, member, id)?.host.machine.parts.cluster.removed.has(member.id));
}

class Scaling {
  readonly #cluster: Cluster;
  readonly #operator: Operator;
  /** A member's index is its number in the set. */
  readonly #pods: readonly SimMember[];
  readonly #surplus: readonly SimMember[];
  readonly #fault: ScaleFault;
  readonly #random: Prng;
  readonly #releaseOperator: () => void;
  /** These timers stop when all members are back, or when the healing phase begins. */
  readonly #timers: JoinRuntime["timers"];
  readonly #peerUrls = new Map<bigint, readonly string[]>();
  /** The members that are known to have had a leader, each with its --rejoin-token at that time. */
  readonly #usedTokens: ReadonlyMap<SimMember, string>;
  #isOver = false;

  constructor(cluster: Cluster, operator: Operator, pods: readonly SimMember[], fault: ScaleFault) {
    this.#cluster = cluster;
    this.#operator = operator;
    this.#pods = pods;
    this.#surplus = pods.slice(fault.size);
    this.#fault = fault;
    this.#random = cluster.randomOf("scaling");
    const led = pods.filter(({ running }) => running !== undefined && running.host.member.lead !== 0n);
    this.#usedTokens = new Map(led.map((pod) => [pod, pod.rejoinToken]));
    this.#releaseOperator = operator.standBy();
    this.#timers = {
      after: (ms, wake) => cluster.queue.after(ms, () => void (this.#isOver || cluster.isHealing || wake())),
    };
  }

  start(): void {
    this.#observe();
    this.#reportFalseRemovals();
  }

  #observe(): void {
    const askStatus = ({ ID }: Member, done: (statuses: Status[]) => void): void =>
      this.#caller(ID)(MaintenanceService.status, {}, (result) =>
        done(result.error === undefined ? [{ memberId: ID, leader: result.value.leader || undefined }] : []),
      );
    this.#caller()(ClusterService.memberList, { linearizable: true }, (result) => {
      if (result.error !== undefined) return this.#retry();
      const { members } = result.value;
      for (const { ID, peerURLs } of members) this.#peerUrls.set(ID, peerURLs);
      gather(members, askStatus, (statuses) => this.#shrink(members, statuses.flat()));
    });
  }

  #retry(): void {
    this.#timers.after(PAUSE_MS, () => this.#observe());
  }

  #shrink(members: readonly Member[], statuses: readonly Status[]): void {
    const numbered = members.map(({ ID, peerURLs, isLearner, isReplica }) => {
      const name = isReplica
        ? `${SET_NAME}-replica-${ID}`
        : `${SET_NAME}-${this.#pods.findIndex(({ id }) => id === ID)}`;
      return { id: ID, name, peerUrls: peerURLs, isLearner, isReplica };
    });
    const view = shrinkViewOf(numbered, statuses);
    if (view === undefined) return this.#retry();
    const step = nextShrinkStep({ name: SET_NAME, size: this.#fault.size }, view);
    const next = ({ error }: { readonly error?: unknown }): void =>
      error === undefined ? this.#observe() : this.#retry();
    this.#cluster.trace(this.#pods[0]!, "member", `member shrink: ${step.kind}`, "shrink");
    switch (step.kind) {
      case "refuse":
        return this.#retry();
      case "transfer":
        return this.#caller(view.leader)(MaintenanceService.moveLeader, { targetID: step.to.id }, next);
      case "remove":
        this.#checkRemoval(step.member.id, members, statuses);
        return this.#caller(step.through.id)(ClusterService.memberRemove, { ID: step.member.id }, next);
      case "done":
        return this.#deletePods();
    }
  }

  /** A fault may strike right after any response, so the check uses only what the command could know. */
  #checkRemoval(id: bigint, members: readonly Member[], statuses: readonly Status[]): void {
    const cluster = this.#cluster;
    const lane = this.#surplus.find((pod) => pod.id === id)?.lane;
    if (lane === undefined) return violate(cluster, "C35 wrong member removed", `${id.toString(16)} should stay`);
    const leaderOf = (ID: bigint): bigint | undefined => statuses.find(({ memberId }) => memberId === ID)?.leader;
    const left = members.filter(({ ID, isLearner }) => ID !== id && !isLearner);
    const working = left.filter(({ ID }) => leaderOf(ID) !== undefined);
    if (working.length <= left.length / 2)
      violate(cluster, "C35 quorum lost", `without ${lane}, only ${working.length} of ${left.length} voters work`);
    if (statuses.every(({ leader }) => leader === id)) violate(cluster, "C35 leader removed", `${lane} still leads`);
  }

  #deletePods(): void {
    const cluster = this.#cluster;
    for (const pod of this.#surplus) {
      if (isListed(cluster, pod))
        violate(cluster, "C35 surplus member stays", `${pod.lane} still counts for the quorum`);
      this.#stop(pod);
    }
    this.#timers.after(PAUSE_MS, () => this.#grow(this.#surplus));
  }

  /** No fault restarts the member after this. */
  #stop(pod: SimMember): void {
    if (pod.isUp) this.#cluster.stop(pod);
    pod.isRemoved = true;
  }

  /** Brings the members back one at a time. Each first runs on its old data, until it learns of its removal. */
  #grow([pod, ...later]: readonly SimMember[]): void {
    if (pod === undefined) {
      this.#isOver = true;
      return this.#releaseOperator();
    }
    this.#restart(pod, () => this.#grow(later));
  }

  #restart(pod: SimMember, done: () => void): void {
    if (!this.#random.chance(SAME_TOKEN_CHANCE)) pod.rejoinToken = `after start ${pod.starts}`;
    pod.isRemoved = false;
    this.#cluster.start(pod);
    this.#rejoin(pod, done);
  }

  #rejoin(pod: SimMember, done: () => void): void {
    const cluster = this.#cluster;
    const again = (): void => void this.#timers.after(PAUSE_MS, () => this.#rejoin(pod, done));
    if (isRefusedByPeer(cluster, pod)) this.#stop(pod);
    if (!pod.isRemoved) return again();
    if (pod.lastToken?.asksForRejoin !== true) {
      cluster.trace(pod, "member", "stays removed, because its token is not new", "rejoin");
      return void this.#timers.after(PAUSE_MS, () => this.#restart(pod, done));
    }
    this.#confirm(pod, (isConfirmed) => {
      if (!isConfirmed) return again();
      if (this.#usedTokens.get(pod) === pod.rejoinToken)
        violate(cluster, "C35 removal undone", `${pod.lane} rejoins, although it was only restarted`);
      cluster.trace(pod, "member", "moves its old data aside", "rejoin");
      cluster.markLost(pod);
      pod.wipe();
      const peerUrls = this.#peerUrls.get(pod.id) ?? fail("a member is listed before its removal");
      new Replacement(
        cluster,
        this.#operator,
        pod,
        { what: "sameUrl", kills: this.#fault.kills, peerUrls },
        done,
      ).start();
    });
  }

  /** A proxy between the peers can send any member the HTTP status that means a removal. */
  #reportFalseRemovals(): void {
    this.#confirm(this.#random.pick(this.#cluster.current), () => {});
    this.#timers.after(this.#random.below(PAUSE_MS), () => this.#reportFalseRemovals());
  }

  #confirm(member: SimMember, done: (isConfirmed: boolean) => void): void {
    const cluster = this.#cluster;
    confirmRemoval({ clusterId: cluster.roster.clusterId, memberId: member.id }, this.#caller(), (doubt) => {
      if (doubt === undefined && isListed(cluster, member))
        violate(cluster, "C35 data discarded", `${member.lane} gives up its data, although it is a member`);
      done(doubt === undefined);
    });
  }

  /** Without an id, the calls go to a random running member. */
  #caller(id?: bigint): JoinRuntime["call"] {
    return callThrough(id === undefined ? this.#operator.connection() : this.#operator.connectionTo(id), this.#timers);
  }
}
