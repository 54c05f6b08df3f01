/** Injects the faults that last until the recovery phase: slow members, cut links and stars. */
import type { SimMember } from "../member/sim-member.ts";
import type { LastingFault, SlowCause, Target } from "../plan/plan.ts";
import type { Cluster } from "./cluster.ts";

type Slow = { readonly cause: SlowCause; readonly delayMs: number };

/** How soon the slowness of `slowLeaders` follows a new leader. */
const FOLLOW_MS = 100;

export class LastingFaults {
  /** When a link was last cut, and when a member last became slow. */
  lastCutMs: number = Number.NEGATIVE_INFINITY;
  lastSlowdownMs: number = Number.NEGATIVE_INFINITY;
  readonly #cluster: Cluster;
  readonly #find: (target: Target) => SimMember | undefined;
  #isOver = false;

  constructor(cluster: Cluster, find: (target: Target) => SimMember | undefined) {
    this.#cluster = cluster;
    this.#find = find;
  }

  /** Members are fast again. The healing restores the links. */
  end(): void {
    this.#isOver = true;
    for (const member of this.#cluster.current) this.#recover(member);
  }

  /** Whether messages pass in both directions. */
  areLinked(a: SimMember, b: SimMember): boolean {
    const { network } = this.#cluster;
    return a === b || (network.isOpen(a.id, b.id) && network.isOpen(b.id, a.id));
  }

  /** Returns false if the fault finds no target. */
  begin(fault: LastingFault): boolean {
    const { current } = this.#cluster;
    if (fault.kind === "slowAll") {
      for (const member of current) this.#slowDown(member, fault);
      return true;
    }
    if (fault.kind === "slowLeaders") {
      this.#followLeader(undefined, fault);
      return true;
    }
    const member = this.#find(fault.target);
    if (member === undefined) return false;
    const others = current.flatMap((other) => (other === member ? [] : other.id));
    switch (fault.kind) {
      case "slowDisk":
      case "starve":
        this.#slowDown(member, { cause: fault.kind === "starve" ? "cpu" : "disk", delayMs: fault.delayMs });
        return true;
      case "cutLink": {
        const other = others[fault.peer % others.length];
        if (other !== undefined) this.#cut(member.id, [other], fault.oneWay);
        return other !== undefined;
      }
      case "star":
        for (const [i, id] of others.slice(0, -1).entries()) this.#cut(id, others.slice(i + 1), false);
        return others.length > 1;
    }
  }

  #cut(from: bigint, to: readonly bigint[], isOneWay: boolean): void {
    this.#cluster.network.partition(new Set([from]), to, isOneWay);
    this.lastCutMs = this.#cluster.queue.nowMs;
  }

  #followLeader(previous: SimMember | undefined, slow: Slow): void {
    if (this.#isOver) return;
    const { leader = previous, queue } = this.#cluster;
    if (leader !== undefined && leader !== previous) {
      if (previous !== undefined) this.#recover(previous);
      this.#slowDown(leader, slow);
    }
    queue.after(FOLLOW_MS, () => this.#followLeader(leader, slow));
  }

  #slowDown(member: SimMember, { cause, delayMs }: Slow): void {
    const cluster = this.#cluster;
    this.lastSlowdownMs = cluster.queue.nowMs;
    // Members that are starved together do not run at the same moments.
    if (cause === "cpu") member.slowness.starve(delayMs, cluster.queue.nowMs - cluster.randomOf("cpu").below(delayMs));
    else member.slowness.diskMs = delayMs;
    const text = cause === "cpu" ? `is starved for ${delayMs} ms at a time` : `its syncs take ${delayMs} ms longer`;
    cluster.trace(member, "slow", text, cause);
  }

  #recover(member: SimMember): void {
    if (!member.slowness.isSlow) return;
    member.slowness.recover();
    this.#cluster.trace(member, "fast", "is no longer slow");
  }
}
