/**
 * The fault `diskFull`, and rule C16: once disks, voters and its own role have been stable for a while, a member is in
 * the state that the full-disk policy prescribes. Rule C1 checks that no acknowledged write is lost meanwhile.
 */

import type { DiskWorld, ProcessDisk } from "../../member/process-disk.ts";
import type { Running, SimMember } from "../../member/sim-member.ts";
import type { Fault, MemberSettings } from "../../plan/plan.ts";
import type { ClusterOps } from "../../run/cluster-ops.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

type DiskFull = Extract<Fault, { readonly kind: "diskFull" }>;
type Fill = { readonly members: readonly SimMember[]; readonly level: DiskFull["level"] };

const POLL_MS = 250;
/** A peer's measurement, a poll in progress, the member's own measurement and poll, and the drain of its clients. */
const SETTLE_MS = 4_000;
const MIB = 1024 * 1024;
const FREE_BYTES = { low: 100 * MIB, full: 8 * MIB, exhausted: 0 };

export class FullDiskCheck {
  readonly #cluster: ClusterOps;
  readonly #isOn: boolean;
  readonly #fills = new Set<Fill>();
  #fillEvents = 0;
  /** By process: what its state depends on, and since when that has not changed. */
  readonly #inputs = new WeakMap<Running, { readonly text: string; readonly sinceMs: number }>();

  constructor(cluster: ClusterOps, settings: MemberSettings) {
    this.#cluster = cluster;
    this.#isOn = settings.guardsDisk === true;
    if (this.#isOn) this.#pollLater();
  }

  worldOf(member: () => SimMember): DiskWorld {
    return {
      freeBytes: () => this.#freeBytes(member().id),
      resetClients: () => this.#cluster.resetClients(member()),
    };
  }

  /** Fills the disks of `first` and of the members in the next slots. Returns false if members do not guard them. */
  fill(first: SimMember, { count, level, ms }: DiskFull): boolean {
    if (!this.#isOn) return false;
    const { current, queue } = this.#cluster;
    const at = current.indexOf(first);
    const fill = { members: [...current.slice(at), ...current.slice(0, at)].slice(0, count), level };
    for (const member of fill.members)
      this.#cluster.trace(member, "damage", `its disk is ${level} for ${ms} ms`, level);
    this.#fills.add(fill);
    this.#fillEvents++;
    queue.after(ms, () => this.#free(fill));
    return true;
  }

  /** Call repeatedly after the faults, until it returns true. Then all disks have space, and the members know it. */
  settle(): boolean {
    for (const fill of this.#fills) this.#free(fill);
    const isWaiting = ({ running }: SimMember): boolean =>
      running?.clock.isPaused === false && (running.server.disk?.state ?? "enough") !== "enough";
    return !this.#cluster.current.some(isWaiting);
  }

  #free(fill: Fill): void {
    if (this.#fills.delete(fill)) this.#fillEvents++;
  }

  #freeBytes(id: bigint): number {
    const own = [...this.#fills].filter(({ members }) => members.some((member) => member.id === id));
    return Math.min(...own.map(({ level }) => FREE_BYTES[level]));
  }

  #pollLater(): void {
    this.#cluster.queue.after(POLL_MS, () => {
      for (const member of this.#cluster.current) {
        const { running } = member;
        const disk = running?.server.disk;
        if (running === undefined || disk === undefined) continue;
        // A WAL write waits while the disk has no space.
        if (this.#freeBytes(member.id) === 0) running.log.stall(POLL_MS);
        this.#check(member, running, disk);
      }
      this.#pollLater();
    });
  }

  #check(member: SimMember, running: Running, disk: ProcessDisk): void {
    const { nowMs } = this.#cluster.queue;
    const { raft, machine } = running.server;
    const voters = machine.parts.cluster.list().flatMap(({ id, isLearner }) => (isLearner ? [] : id));
    const text = `${this.#fillEvents} ${voters} ${raft.isLeader} ${disk.transferEvents}`;
    const inputs = this.#inputs.get(running);
    if (inputs?.text !== text || running.clock.isPaused || disk.transferEvents % 2 === 1) {
      this.#inputs.set(running, { text, sinceMs: nowMs });
      return disk.silentPeers.clear();
    }
    if (nowMs - inputs.sinceMs < SETTLE_MS) return;
    const expected = this.#expected(member.id, voters, disk.silentPeers);
    // A leader with space may refuse because other voters lacked it, until its next poll for versions.
    const refuses = running.server.diskGuard.refusesGrowth && !(raft.isLeader && expected === "enough");
    const actual = [
      disk.state,
      refuses && "refusing growth",
      disk.isSuspended && "without clients",
      raft.isLeader && disk.state !== "enough" && !refuses && "leading",
    ];
    const found = actual.filter(Boolean).join(", ");
    if (expected === undefined || found === expected) return;
    const sentence = `${SETTLE_MS / 1_000} s after the last change ${member.lane} is "${found}", not "${expected}"`;
    throw new RuleBroken("C16 full-disk policy", sentence);
  }

  /** Undefined if it depends on peers that do not always respond. */
  #expected(id: bigint, voters: readonly bigint[], silent: ReadonlySet<bigint>): string | undefined {
    const freeBytes = this.#freeBytes(id);
    if (freeBytes > FREE_BYTES.low) return "enough";
    const isLow = freeBytes === FREE_BYTES.low;
    const withSpace = voters.filter((voter) => this.#freeBytes(voter) > FREE_BYTES.low);
    if (withSpace.length <= voters.length / 2) return `${isLow ? "low" : "full"}, refusing growth`;
    if (withSpace.filter((voter) => !silent.has(voter)).length <= voters.length / 2) return undefined;
    return isLow ? "low" : "away, without clients";
  }
}
