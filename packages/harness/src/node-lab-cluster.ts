/**
 * A cluster under test, on loopback, with its data in a temporary directory. It starts and stops members and waits for
 * conditions, which it observes as a client does.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { initialCluster, LabMember, type LabMode, newPlace, type Probe, waitWithLogs } from "./node-lab-member.ts";

export type LabClusterOptions = {
  readonly mode: LabMode;
  /** The number of initial members. */
  readonly size: number;
  /** How many of them are not started yet. */
  readonly later?: number;
  /** For every member, besides its name, directory and URLs. */
  readonly flags?: readonly string[];
  /** The command of the initial members, if it is not Quorate. */
  readonly program?: readonly string[];
  /** Called before a member's first start. */
  readonly onPlaced?: (member: LabMember) => void;
};

export class LabCluster {
  readonly root: string = mkdtempSync(join(tmpdir(), "quorate-server-"));
  readonly members: LabMember[] = [];
  readonly #options: LabClusterOptions;

  /** Has no members yet; most tests call `start` instead. */
  constructor(options: LabClusterOptions) {
    this.#options = options;
  }

  /** Resolves when all started members know the leader. */
  static async start(options: LabClusterOptions): Promise<LabCluster> {
    const cluster = new LabCluster(options);
    try {
      for (let i = 0; i < options.size; i++) await cluster.place();
      const first = cluster.members.slice(0, options.size - (options.later ?? 0));
      await Promise.all(first.map((member) => cluster.boot(member)));
      await cluster.leader();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** Like `start`, and stops the cluster after the test `t`. */
  static async startFor(t: TestContext, options: LabClusterOptions): Promise<LabCluster> {
    const cluster = await LabCluster.start(options);
    t.after(() => cluster.stop());
    return cluster;
  }

  /** Creates one more member, without starting it. */
  async place(): Promise<LabMember> {
    const { mode, size, program } = this.#options;
    const place = await newPlace(this.root, `m${this.members.length + 1}`);
    const member = new LabMember(place, mode, this.members.length < size ? program : undefined);
    this.members.push(member);
    this.#options.onPlaced?.(member);
    return member;
  }

  /** Starts or restarts an initial member. */
  boot(member: LabMember, flags: readonly string[] = []): Promise<void> {
    return this.#start(member, this.members.slice(0, this.#options.size), flags);
  }

  /** Starts a member that was added to the running members `others`. */
  join(member: LabMember, others: readonly LabMember[], flags: readonly string[] = []): Promise<void> {
    return this.#start(member, [...others, member], ["--initial-cluster-state=existing", ...flags]);
  }

  get running(): LabMember[] {
    return this.members.filter(({ isRunning }) => isRunning);
  }

  /** Waits until all running members agree that one of them is the leader. */
  leader(): Promise<LabMember> {
    return this.wait("the members agree on a leader", async () => {
      const { running } = this;
      const found = await Promise.all(running.map((member) => member.status()));
      for (const member of running) member.assertAlive();
      const lead = found[0]?.leader ?? 0n;
      if (lead === 0n || !found.every((status) => status?.leader === lead)) return undefined;
      return running[found.findIndex((status) => status?.header?.memberId === lead)];
    });
  }

  async followers(): Promise<LabMember[]> {
    const leader = await this.leader();
    return this.running.filter((member) => member !== leader);
  }

  /** Waits until all running members have applied the same index, and returns it. */
  settled(): Promise<number> {
    return this.wait("the members have applied the same index", async () => {
      const found = await Promise.all(this.running.map((member) => member.status()));
      const applied = found[0]?.raftAppliedIndex;
      const isSame = found.every((s) => s?.raftAppliedIndex === applied && s?.raftIndex === applied);
      return isSame ? applied : undefined;
    });
  }

  /** Polls until `probe` returns a value. A failure shows the end of every log. */
  wait<T>(what: string, probe: Probe<T>): Promise<T> {
    return waitWithLogs(this.members, what, probe);
  }

  /** Stops all members and removes the directory. */
  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.dispose()));
    rmSync(this.root, { recursive: true, force: true });
  }

  #start(member: LabMember, cluster: readonly LabMember[], flags: readonly string[]): Promise<void> {
    return member.start([initialCluster(cluster.map(({ place }) => place)), ...(this.#options.flags ?? []), ...flags]);
  }
}
