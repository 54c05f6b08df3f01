/** The fresh cluster of one round, and the faults that it can suffer. Each fault is over when its promise resolves. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Prng } from "@quorate/base";
import { LabCluster, LabMember, newPlace } from "@quorate/harness";
import { Disk } from "../power/disk.ts";
import { PeerNetwork } from "./peer-network.ts";

export type Fault = "kill" | "pause" | "partition" | "power";

export type Plan = {
  /** The command of each member. */
  readonly programs: readonly (readonly string[])[];
  readonly faults: readonly Fault[];
};

/** The checker needs the whole log, and does not know the entries of auth, alarms and lease checkpoints. */
const FLAGS = [
  "--max-wals=0",
  "--heartbeat-interval=50",
  "--election-timeout=500",
  // A member that was away for a moment often needs a snapshot.
  "--snapshot-count=100",
  "--snapshot-catchup-entries=100",
];
/** Some faults end before an election, and most after it. */
const FAULT_MS = { least: 300, most: 2_000 };

export class FaultyCluster {
  readonly lab: LabCluster;
  readonly #plan: Plan;
  readonly #network = new PeerNetwork();
  /** Empty unless the plan has power cuts. */
  readonly #disks = new Map<LabMember, Disk>();

  constructor(plan: Plan) {
    this.#plan = plan;
    this.lab = new LabCluster({ mode: "spawned", size: plan.programs.length, flags: FLAGS });
  }

  async start(): Promise<void> {
    const { members, root } = this.lab;
    const { programs, faults } = this.#plan;
    for (const [i, program] of programs.entries()) {
      const disk = faults.includes("power") ? await Disk.create() : undefined;
      const place = await newPlace(disk?.path ?? root, `m${i + 1}`);
      const member = new LabMember(place, "spawned", program, { logFile: join(root, `${place.name}.log`) });
      members.push(member);
      if (disk !== undefined) this.#disks.set(member, disk);
      if (faults.includes("partition")) await this.#network.add(member);
    }
    await this.#boot(members);
    await Promise.all(members.map((member) => member.loggedReady()));
  }

  /** Causes one of the plan's faults, and returns its description. */
  async injectFault(prng: Prng): Promise<string> {
    const fault = prng.pick(this.#plan.faults);
    const canHitAll = fault === "kill" || fault === "power";
    const target = prng.pick(["leader", "follower", canHitAll ? "all" : "leader"] as const);
    const leader = await this.lab.leader();
    const follower = prng.pick(this.lab.members.filter((member) => member !== leader));
    const end = await this.#begin(fault, { leader: [leader], follower: [follower], all: this.lab.members }[target]);
    // Nothing happens while all members are down.
    if (target !== "all") await delay(FAULT_MS.least + prng.below(FAULT_MS.most - FAULT_MS.least));
    await end();
    return `${fault} ${target}`;
  }

  /** Stops the members and removes their disks. The folder with the logs stays. */
  async dispose(): Promise<void> {
    await this.lab.dispose();
    this.#network.close();
    for (const disk of this.#disks.values()) await disk.remove();
  }

  /** Returns a function that ends the fault. */
  async #begin(fault: Fault, victims: readonly LabMember[]): Promise<() => unknown> {
    const children = victims.map((member) => member.process.child);
    switch (fault) {
      case "kill":
        await Promise.all(victims.map((member) => member.kill()));
        return () => this.#boot(victims);
      case "pause":
        children[0]!.kill("SIGSTOP");
        return () => children[0]!.kill("SIGCONT");
      case "partition":
        await this.#network.isolate(victims[0]!);
        return () => this.#network.heal();
      case "power":
        await Disk.cutPower(
          victims.map((member) => this.#disks.get(member)!),
          children.map(({ pid }) => pid!),
        );
        await Promise.all(victims.map((member) => member.ended()));
        return () => this.#boot(victims);
    }
  }

  async #boot(members: readonly LabMember[]): Promise<void> {
    await Promise.all(members.map((member) => this.lab.boot(member, this.#network.flagsOf(member))));
    await this.lab.leader();
  }
}
