/**
 * Injects each fault of a plan at its time, and undoes it when its duration is over. It owns no cluster state: targets
 * are resolved at injection, and a fault without a target does nothing.
 */

import type { DiskSpace } from "@quorate/member";
import type { SimMember } from "../member/sim-member.ts";
import { type Fault, isLasting, type LastingFault, type Target } from "../plan/plan.ts";
import { tryEmptyStart } from "../start/empty-start.ts";
import { tryFirstStart } from "../start/first-start.ts";
import { tryForcedCluster } from "../start/forced-cluster.ts";
import { restartGracefully } from "../start/graceful-restart.ts";
import { replaceByJoin } from "../start/replacement.ts";
import { tryRestoreFrom } from "../start/restore-from.ts";
import { tryRestore } from "../start/restored-cluster.ts";
import { scaleDownAndUp } from "../start/scaling.ts";
import { changeAddress } from "./addresses.ts";
import type { Cluster } from "./cluster.ts";
import { LastingFaults } from "./lasting-faults.ts";
import type { Operator } from "./operator.ts";

type Of<K extends Fault["kind"]> = Extract<Fault, { readonly kind: K }>;

const RESTART_AFTER_ERROR_MS = 1_000;
const DEFRAGMENT_MS = 200;
const UPGRADE_MS = 500;
const DISK_SPACES: readonly DiskSpace[] = ["enough", "low", "full", "away"];

function lasts(fault: Fault): fault is Of<LastingFault["kind"]> {
  return isLasting(fault.kind);
}

export class Nemesis {
  /** How often each kind found a target. */
  readonly hits: Partial<Record<Fault["kind"], number>> = {};
  readonly lasting: LastingFaults;
  readonly #cluster: Cluster;
  readonly #operator: Operator;
  #isOver = false;

  constructor(cluster: Cluster, operator: Operator) {
    this.#cluster = cluster;
    this.#operator = operator;
    this.lasting = new LastingFaults(cluster, (target) => this.#find(target));
  }

  plan(faults: readonly Fault[]): void {
    for (const fault of faults) {
      this.#cluster.queue.after(fault.atMs, () => {
        if (this.#isOver || !(lasts(fault) ? this.lasting.begin(fault) : this.#inject(fault))) return;
        this.hits[fault.kind] = (this.hits[fault.kind] ?? 0) + 1;
      });
    }
  }

  /** Injects no more faults. Active ones are still undone on schedule. */
  stop(): void {
    this.#isOver = true;
    this.lasting.end();
  }

  /** Returns false if the fault finds no target. */
  #inject(fault: Exclude<Fault, LastingFault>): boolean {
    const cluster = this.#cluster;
    const operator = this.#operator;
    switch (fault.kind) {
      case "crash":
        return this.#crash(fault);
      case "crashInDisk":
        return this.#onRunning(fault.target, (member) => {
          cluster.downAfterPowerLoss(member, fault.downMs);
          member.disk.armPowerLoss(fault.operations);
        });
      case "pause":
        return this.#pause(fault);
      case "clockJump":
        return this.#onRunning(fault.target, (member) => {
          cluster.trace(member, "clock", `its clock jumps ahead by ${fault.jumpMs} ms`);
          member.running?.clock.jump(fault.jumpMs);
        });
      case "partition":
        return this.#partition(new Set(cluster.idsOf(fault.side)), fault);
      case "isolate": {
        const member = this.#find(fault.target);
        return member !== undefined && this.#partition(new Set([member.id]), fault);
      }
      case "refuse":
      case "dropLarge":
      case "clog":
      case "reset":
      case "resetClients":
      case "forget":
      case "forgetClients":
        return this.#injectConnectionFault(fault);
      case "diskStall":
        return this.#stall(fault);
      case "diskError":
        return this.#onRunning(fault.target, (member) => {
          cluster.expectDiskFailure(member, RESTART_AFTER_ERROR_MS);
          member.disk.armError(fault.what, fault.operations);
        });
      case "diskFull":
      case "damageBackend":
      case "diverge": {
        const member = this.#find(fault.target);
        if (member === undefined) return false;
        if (fault.kind === "diskFull") return cluster.fullDisk.fill(member, fault);
        if (fault.kind === "damageBackend") return cluster.repairs.damage(member, fault);
        return cluster.corruption.diverge(member, fault.row);
      }
      case "damage":
        return this.#damage(fault);
      case "wipe":
        return this.#wipe(fault);
      case "oldCopy":
        return this.#oldCopy(fault);
      case "defragment":
        return this.#onRunning(fault.target, (member) => member.running?.process.defragment(DEFRAGMENT_MS));
      case "transfer":
        return operator.transfer(fault.nth);
      case "addMember":
        return operator.add(fault.isLearner);
      case "promote":
        return operator.promote();
      case "removeMember": {
        const member = this.#find(fault.target);
        return member !== undefined && operator.remove(member);
      }
      case "restoreFrom":
        return this.hits.restoreFrom === undefined && tryRestoreFrom(cluster, fault.disasters);
      default:
        return this.#injectStartFault(fault);
    }
  }

  #injectConnectionFault(
    fault: Of<"refuse" | "dropLarge" | "clog" | "reset" | "resetClients" | "forget" | "forgetClients">,
  ): boolean {
    const cluster = this.#cluster;
    switch (fault.kind) {
      case "refuse":
        return this.#refuse(fault);
      case "dropLarge":
        return this.#dropLarge(fault);
      case "clog":
      case "reset":
        return this.#link(fault);
      case "resetClients":
        return this.#onRunning(fault.target, (member) => cluster.resetClients(member));
      case "forget":
        return this.#onRunning(fault.target, ({ id }) => cluster.network.forget(id, fault.percent / 100));
      case "forgetClients":
        cluster.forgetClients(fault.percent / 100);
        return true;
    }
  }

  /** The faults that test how members start. */
  #injectStartFault(
    fault: Of<
      "replace" | "scale" | "restart" | "forceNewCluster" | "emptyStart" | "restore" | "upgrade" | "move" | "firstStart"
    >,
  ): boolean {
    const cluster = this.#cluster;
    switch (fault.kind) {
      case "replace":
        return replaceByJoin(cluster, this.#operator, this.#find(fault.target), fault);
      case "scale":
        return scaleDownAndUp(cluster, this.#operator, fault);
      case "restart":
        return this.#onRunning(fault.target, (member) => restartGracefully(cluster, member, fault));
      case "forceNewCluster":
        return tryForcedCluster(cluster, this.#find(fault.target));
      case "emptyStart":
        return tryEmptyStart(cluster, fault.hasIds);
      case "restore":
        // It does not depend on the state of the run, so a second one would add little.
        if (this.hits.restore !== undefined) return false;
        tryRestore(cluster, fault.keepsRevisions);
        return true;
      case "move":
        return this.#move(fault);
      case "firstStart":
        return this.hits.firstStart === undefined && tryFirstStart(cluster, fault.cacheMs);
      case "upgrade":
        return this.#upgrade(fault);
    }
  }

  #crash({ target, loss, downMs }: Of<"crash">): boolean {
    return this.#onRunning(target, (member) => {
      this.#cluster.crash(member, loss);
      this.#cluster.startLater(member, downMs);
    });
  }

  #dropLarge({ target, way, maxBytes, ms }: Of<"dropLarge">): boolean {
    const { current, network } = this.#cluster;
    return this.#onRunning(target, (member) => {
      for (const from of way === "from" ? [member] : current)
        for (const to of way === "to" ? [member] : current)
          if (from !== to) network.dropLarge(from.id, to.id, maxBytes, ms);
    });
  }

  #move({ target, reusedBy, downMs, ms }: Of<"move">): boolean {
    const cluster = this.#cluster;
    return this.#onRunning(target, (member) => {
      const { slot } = member;
      cluster.crash(member, "kill");
      changeAddress(cluster, { slot, reusedBy: reusedBy === slot ? undefined : reusedBy, cacheMs: ms });
      cluster.startLater(member, downMs);
    });
  }

  #pause({ target, ms }: Of<"pause">): boolean {
    return this.#onRunning(target, (member) => {
      const { running } = member;
      running?.clock.pause();
      this.#cluster.trace(member, "pause", `stands still for ${ms} ms`);
      this.#cluster.queue.after(ms, () => {
        if (member.running !== running) return;
        this.#cluster.trace(member, "resume", "continues");
        running?.clock.resume();
      });
    });
  }

  /** A stalled disk is slow or full. The member is notified of its free space, as a server would do. */
  #stall({ target, ms }: Of<"diskStall">): boolean {
    return this.#onRunning(target, (member) => {
      const { running } = member;
      const space = DISK_SPACES[ms % DISK_SPACES.length]!;
      this.#cluster.trace(member, "damage", `its disk stalls for ${ms} ms, and has room: ${space}`, "stall");
      running?.log.stall(ms);
      // Where the full-disk policy runs, only it sets the member's state.
      if (running?.server.disk !== undefined) return;
      running?.host.push({ kind: "disk", space });
      this.#cluster.queue.after(ms, () => running?.host.push({ kind: "disk", space: "enough" }));
    });
  }

  #partition(side: ReadonlySet<bigint>, { oneWay, ms }: { readonly oneWay: boolean; readonly ms: number }): boolean {
    if (side.size === 0) return false;
    const undo = this.#cluster.partition(side, oneWay);
    this.#cluster.queue.after(ms, undo);
    return true;
  }

  /** Peers interpret the refused connections as a crash, and elect a successor at once if the member was the leader. */
  #refuse({ target, ms }: Of<"refuse">): boolean {
    return this.#onRunning(target, (member) => {
      this.#partition(new Set([member.id]), { oneWay: false, ms });
      for (const other of this.#cluster.current) {
        const { running } = other;
        if (other !== member) running?.clock.after(0, () => running.host.push({ kind: "down", id: member.id }));
      }
    });
  }

  #link(fault: Of<"clog" | "reset">): boolean {
    const [from] = this.#cluster.idsOf([fault.from]);
    const [to] = this.#cluster.idsOf([fault.to]);
    if (from === undefined || to === undefined || from === to) return false;
    if (fault.kind === "clog") this.#cluster.network.clog(from, to, fault.ms);
    else this.#cluster.network.reset(from, to);
    return true;
  }

  #damage({ target, what, downMs }: Of<"damage">): boolean {
    const cluster = this.#cluster;
    const member = this.#find(target);
    if (member === undefined || !cluster.mayDamage(member)) return false;
    if (member.isUp) cluster.crash(member, "kill");
    const damage = member.disk.damage(what, cluster.randomOf("damage"));
    cluster.startLater(member, downMs);
    if (damage === undefined) return false;
    cluster.damaged(member, damage);
    return true;
  }

  #wipe({ target, downMs }: Of<"wipe">): boolean {
    const cluster = this.#cluster;
    const member = this.#find(target);
    if (member === undefined || !cluster.mayDamage(member)) return false;
    if (cluster.lostDisks.isOn) return cluster.lostDisks.restartOn(member, undefined, downMs);
    if (member.isUp) cluster.crash(member, "kill");
    cluster.damaged(member, "its directory is gone");
    member.wipe();
    cluster.markLost(member);
    return true;
  }

  /** Copies a data directory now and restores it after `downMs`. It prefers a learner's. */
  #oldCopy({ target, downMs }: Of<"oldCopy">): boolean {
    const cluster = this.#cluster;
    const member = this.#operator.someLearner(target.nth);
    if (member === undefined) return cluster.lostDisks.putOldCopyBack(this.#find(target), downMs);
    if (!member.isUp) return false;
    const copy = member.copyOfDisk();
    cluster.queue.after(downMs, () => {
      // Once the core is chosen, nothing would replace this member. During a membership change, the learner may already
      // be a voter.
      if (cluster.isHealing || cluster.isChanging || !cluster.isLearner(member) || member.isLost) return;
      if (member.isUp) cluster.crash(member, "kill");
      member.replaceDisk(copy);
      cluster.markRolledBack(member);
      cluster.startLater(member, RESTART_AFTER_ERROR_MS);
    });
    return true;
  }

  #upgrade({ target, version }: Of<"upgrade">): boolean {
    return this.#onRunning(target, (member) => {
      const { running } = member;
      this.#transferLeadership(member, () => {
        // Another fault may have ended the process meanwhile.
        if (member.running !== running) return;
        this.#cluster.stop(member);
        member.advertiseVersion = version;
        this.#cluster.startLater(member, UPGRADE_MS);
      });
    });
  }

  /** The operator moves leadership away before an upgrade. In a `restart` the member chooses its successor itself. */
  #transferLeadership(member: SimMember, done: () => void): void {
    const { queue, current } = this.#cluster;
    const next = current.find((other) => other !== member && other.isUp && !this.#cluster.isLearner(other));
    if (next === undefined) done();
    else member.running?.server.moveLeader(next.id, () => queue.after(0, done));
  }

  #onRunning(target: Target, hit: (member: SimMember) => void): boolean {
    const member = this.#find(target);
    if (member?.isUp !== true) return false;
    hit(member);
    return true;
  }

  #find({ who, nth }: Target): SimMember | undefined {
    const cluster = this.#cluster;
    if (who === "leader") return cluster.leader;
    const group = cluster.current.filter(({ id }) => cluster.roster.isReplica(id) === (who === "replica"));
    const members = who === "follower" ? group.filter((m) => m.isUp && m !== cluster.leader) : group;
    return members.length === 0 ? undefined : members[nth % members.length];
  }
}
