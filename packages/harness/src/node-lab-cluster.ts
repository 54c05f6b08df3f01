/**
 * A cluster under test, on loopback, with its data in a temporary directory. It starts and stops members and waits for
 * conditions, which it observes as a client does.
 */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, type TestContext } from "node:test";
import { type Client, type ClientOptions, connect } from "@quorate/client";
import { MaintenanceService } from "@quorate/proto";
import { removeFolder, tempFolder } from "@quorate/testkit";
import {
  initialCluster,
  LabMember,
  type LabMode,
  newPlace,
  type Probe,
  WITHIN_MS,
  waitWithLogs,
} from "./node-lab-member.ts";

/** Flags for a test that no election or automatic transfer may disturb, even if the machine stalls for a moment. */
export const STABLE_LEADER: readonly string[] = ["--election-timeout=3000", "--auto-leader-transfer=false"];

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
  readonly onPlaced?: (member: LabMember, index: number) => void;
  /** The folder for data and logs. Default: a temporary one. */
  readonly root?: string;
  /** The deadline of its waits and its members'. */
  readonly withinMs?: number;
};

export class LabCluster {
  readonly root: string;
  readonly members: LabMember[] = [];
  readonly #options: LabClusterOptions;
  readonly #clients: Client[] = [];

  /** Has no members yet; most tests call `start` instead. */
  constructor(options: LabClusterOptions) {
    this.#options = options;
    this.root = options.root ?? mkdtempSync(join(tmpdir(), "quorate-server-"));
  }

  /** Resolves when all started members know the leader. */
  static async start(options: LabClusterOptions): Promise<LabCluster> {
    const cluster = new LabCluster(options);
    try {
      await cluster.bootAll();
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

  /** Creates the initial members without starting them, and stops the cluster after the test `t`. */
  static async placeFor(t: TestContext, options: LabClusterOptions): Promise<LabCluster> {
    const cluster = new LabCluster(options);
    t.after(() => cluster.stop());
    await cluster.placeAll();
    return cluster;
  }

  /** Creates one more member, without starting it. */
  async place(): Promise<LabMember> {
    const { mode, size, program, withinMs = WITHIN_MS } = this.#options;
    const place = await newPlace(this.root, `m${this.members.length + 1}`);
    const member = new LabMember(place, mode, this.members.length < size ? program : undefined, { withinMs });
    this.members.push(member);
    this.#options.onPlaced?.(member, this.members.length - 1);
    return member;
  }

  /** Creates the initial members, without starting them. */
  async placeAll(): Promise<LabMember[]> {
    while (this.members.length < this.#options.size) await this.place();
    return this.members;
  }

  /** Starts the initial members, except the `later` ones, and waits until they know the leader. */
  async bootAll(): Promise<void> {
    const { size, later = 0 } = this.#options;
    const first = (await this.placeAll()).slice(0, size - later);
    await Promise.all(first.map((member) => this.boot(member)));
    await this.leader();
  }

  /** Starts or restarts an initial member. */
  boot(member: LabMember, flags: readonly string[] = []): Promise<void> {
    return this.#start(member, this.members.slice(0, this.#options.size), flags);
  }

  /** Starts a member that was added to the running members `others`. */
  join(member: LabMember, others: readonly LabMember[], flags: readonly string[] = []): Promise<void> {
    return this.#start(member, [...others, member], ["--initial-cluster-state=existing", ...flags]);
  }

  get clientUrls(): string[] {
    return this.members.map(({ clientUrl }) => clientUrl);
  }

  /** A client of all members, with timeouts that suit a busy machine. It is closed when the cluster stops. */
  async connect(options: ClientOptions = {}): Promise<Client> {
    const patient = { timeoutMs: WITHIN_MS, connectTimeoutMs: WITHIN_MS };
    const client = await connect({ endpoints: this.clientUrls, ...patient, ...options });
    this.#clients.push(client);
    return client;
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
    return waitWithLogs(this.members, what, probe, this.#options.withinMs);
  }

  /** Stops all members the fastest way, and keeps their data and logs. */
  async dispose(): Promise<void> {
    await Promise.all(this.#clients.splice(0).map((client) => client.close({ force: true })));
    await Promise.all(this.members.map((member) => member.dispose()));
  }

  /** Stops all members and removes the directory. */
  async stop(): Promise<void> {
    await this.dispose();
    removeFolder(this.root);
  }

  #start(member: LabMember, cluster: readonly LabMember[], flags: readonly string[]): Promise<void> {
    return member.start([initialCluster(cluster.map(({ place }) => place)), ...(this.#options.flags ?? []), ...flags]);
  }
}

/** A cluster that the tests of a `describe` share. It runs from before the first test until after the last. */
export function suiteCluster(options: LabClusterOptions): LabCluster {
  // The hooks do not run if no test is selected, so the folder must not depend on them for its removal.
  const cluster = new LabCluster({ root: tempFolder(), ...options });
  before(() => cluster.bootAll());
  after(() => cluster.stop());
  return cluster;
}

/** Transfers the leadership until all `members` follow `target`. */
export async function moveLeader(members: readonly LabMember[], target: LabMember): Promise<void> {
  const targetID = (await target.ready()).header?.memberId ?? 0n;
  await waitWithLogs(members, `${target.place.name} leads`, async () => {
    const statuses = await Promise.all(members.map((member) => member.status()));
    if (statuses.every((status) => status?.leader === targetID)) return true;
    const leader = members[statuses.findIndex((status) => status && status.leader === status.header?.memberId)];
    if (leader !== target) await leader?.client.call(MaintenanceService.moveLeader, { targetID });
    return undefined;
  });
}
