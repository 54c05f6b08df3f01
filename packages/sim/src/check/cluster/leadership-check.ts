/**
 * Rule C31: in a steady run the leader policy transfers when it must, and only then. The check knows who is slow and
 * which links are cut; it reads nothing of the policy's own measurements.
 */
import { fail } from "@quorate/base";
import type { Moment } from "../../history/history.ts";
import type { SimMember } from "../../member/sim-member.ts";
import type { Cluster } from "../../run/cluster.ts";
import type { LastingFaults } from "../../run/lasting-faults.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

const POLL_MS = 250;
/** How long a transfer may be due. */
const MAX_DUE_MS = 15_000;
/** The pause after a first transfer. The one after a second outlasts any run. */
const BACKOFF_MS = 30_000;
const MAX_TRANSFERS = 2;
/** Until a member has measured a new fault, and the leader's older reports have expired. */
const NOTICE_MS = 8_000;
const MS = 1_000;

type Transfer = { readonly atMs: number; readonly isOffSlowLeader: boolean };
type Due = { readonly rule: "slow leader" | "priority"; readonly target: SimMember };

export class LeadershipCheck {
  readonly #cluster: Cluster;
  readonly #lasting: LastingFaults;
  readonly #now: () => Moment;
  /** By the term that they end. A second attempt in one term replaces the first. */
  readonly #transfers = new Map<number, Transfer>();
  #due: { readonly key: string; readonly sinceMs: number } | undefined;
  #isOver = false;

  constructor(cluster: Cluster, lasting: LastingFaults, now: () => Moment) {
    this.#cluster = cluster;
    this.#lasting = lasting;
    this.#now = now;
  }

  start(): void {
    const cluster = this.#cluster;
    cluster.onTransfer = (leader, target) => {
      if (!this.#isOver) this.#checkTransfer(leader, target);
    };
    const poll = (): void => {
      if (this.#isOver) return;
      this.#checkDue();
      cluster.queue.after(POLL_MS, poll);
    };
    poll();
  }

  stop(): void {
    this.#isOver = true;
  }

  #checkTransfer(leader: SimMember, target: SimMember): void {
    const { roster, queue } = this.#cluster;
    const current = roster.withoutReplicas;
    const { lastCutMs, lastSlowdownMs } = this.#lasting;
    const transfer = `${leader.lane} transfers its leadership to ${target.lane}`;
    const isPreferred = target.priority > leader.priority;
    if (queue.nowMs > lastCutMs + NOTICE_MS && !this.#reachesQuorum(target, current))
      this.#violate("target without quorum", `${transfer}, which does not reach a quorum`);
    if (!isPreferred && !(isSlow(leader) && !isSlow(target)))
      this.#violate("needless transfer", `${transfer}, which is neither faster nor preferred`);
    if (queue.nowMs > lastSlowdownMs + NOTICE_MS && isSlow(target) && !isSlow(leader))
      this.#violate("slow target", `${transfer}, which is preferred but slow`);
    this.#transfers.set(termOf(leader), { atMs: queue.nowMs, isOffSlowLeader: isSlow(leader) });
    if (this.#transfers.size > MAX_TRANSFERS)
      this.#violate("flapping", `${transfer}, after ${MAX_TRANSFERS} earlier transfers`);
  }

  #checkDue(): void {
    const { leader, queue } = this.#cluster;
    const due = leader && this.#findDue(leader);
    if (leader === undefined || due === undefined) {
      this.#due = undefined;
      return;
    }
    const key = `${due.rule} ${termOf(leader)}`;
    if (this.#due?.key !== key) this.#due = { key, sinceMs: queue.nowMs };
    if (queue.nowMs - this.#due.sinceMs <= MAX_DUE_MS) return;
    const better = `${due.target.lane} has been ${due.rule === "priority" ? "preferred" : "much faster"}`;
    this.#violate(due.rule, `${leader.lane} still leads, although ${better} for ${MAX_DUE_MS / MS} s`);
  }

  /** The transfer that this leader owes, unless the back-off excuses it. */
  #findDue(leader: SimMember): Due | undefined {
    const { roster, queue } = this.#cluster;
    const current = roster.withoutReplicas;
    const earlier = [...this.#transfers].flatMap(([term, transfer]) => (term < termOf(leader) ? transfer : []));
    if (earlier.length >= MAX_TRANSFERS || earlier.some(({ isOffSlowLeader }) => isOffSlowLeader)) return undefined;
    const healthy = current.filter((member) => !isSlow(member));
    const followers = this.#linkedTo(leader, current);
    const candidates = this.#linkedTo(leader, healthy);
    if (isSlow(leader)) {
      const target = candidates.find((member) => this.#reachesQuorum(member, healthy));
      return target && { rule: "slow leader", target };
    }
    if (earlier.some(({ atMs }) => queue.nowMs < atMs + BACKOFF_MS)) return undefined;
    const target = candidates.find(
      (member) => member.priority > leader.priority && this.#linkedTo(member, followers).length === followers.length,
    );
    return target && this.#reachesQuorum(target, current) ? { rule: "priority", target } : undefined;
  }

  #reachesQuorum(member: SimMember, among: readonly SimMember[]): boolean {
    return 2 * this.#linkedTo(member, among).length > this.#cluster.roster.withoutReplicas.length;
  }

  #linkedTo(member: SimMember, among: readonly SimMember[]): SimMember[] {
    return among.filter((other) => this.#lasting.areLinked(member, other));
  }

  #violate(what: string, sentence: string): never {
    throw new RuleBroken(`C31 leader policy: ${what}`, sentence, this.#now());
  }
}

function isSlow({ slowness }: SimMember): boolean {
  return slowness.isSlow;
}

function termOf({ running }: SimMember): number {
  return (running ?? fail("a leader runs")).host.member.term;
}
