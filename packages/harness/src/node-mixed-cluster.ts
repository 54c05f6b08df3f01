/**
 * A cluster of members of ours, which run in this process, and of etcd's. Each has a place, a data directory and a peer URL, that the other kind can
 * take over.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type AlarmMember,
  ClusterService,
  MaintenanceService,
  newAlarmRequest,
  newMemberAddRequest,
  newMoveLeaderRequest,
  newStatusRequest,
} from "@quorate/proto";
import { freePort, LiveEtcd, waitUntil } from "@quorate/testkit";
import { LabClient } from "./lab-client.ts";
import { LabMember } from "./node-lab-member.ts";

export type Kind = "quorate" | "etcd";

const WITHIN_MS = 60_000;
const STATUS_MS = 1_000;

type Etcd = { readonly process: LiveEtcd; readonly client: LabClient };

export class MixedMember {
  readonly ours: LabMember;
  kind: Kind;
  #etcd: Etcd | undefined;

  constructor(ours: LabMember, kind: Kind) {
    this.ours = ours;
    this.kind = kind;
  }

  /** Resolves once it serves, for which it needs a quorum. */
  async start(flags: readonly string[], ownFlags: readonly string[]): Promise<void> {
    if (this.kind === "quorate") {
      await this.ours.start([...flags, ...ownFlags]);
      await this.ours.ready();
      return;
    }
    const { place, peerUrl } = this.ours;
    const own = [`--name=${place.name}`, `--data-dir=${place.dataDir}`];
    const urls = [`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    const process = await LiveEtcd.start([...own, ...urls, ...flags]);
    this.#etcd = { process, client: new LabClient(process.clientPort) };
  }

  async stop(): Promise<void> {
    if (this.kind === "quorate") {
      await this.ours.stop();
      return;
    }
    const etcd = this.#etcd;
    this.#etcd = undefined;
    etcd?.client.close();
    await etcd?.process.stop();
  }

  get isRunning(): boolean {
    return this.ours.isRunning || this.#etcd !== undefined;
  }

  get client(): LabClient {
    if (this.kind === "quorate") return this.ours.client;
    if (this.#etcd === undefined) throw new Error(`${this.ours.place.name} does not run`);
    return this.#etcd.client;
  }
}

export type MixedFlags = {
  /** For all members. */
  readonly all?: readonly string[];
  /** For those of ours. */
  readonly ours?: readonly string[];
};

export class MixedCluster {
  readonly members: MixedMember[] = [];
  readonly #root = mkdtempSync(join(tmpdir(), "quorate-mixed-"));
  readonly #flags: MixedFlags;
  #placed = 0;

  private constructor(flags: MixedFlags) {
    this.#flags = flags;
  }

  static async start(kinds: readonly Kind[], flags: MixedFlags = {}): Promise<MixedCluster> {
    const cluster = new MixedCluster(flags);
    for (const kind of kinds) cluster.members.push(await cluster.#place(kind));
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    return cluster;
  }

  boot(member: MixedMember, flags: readonly string[] = []): Promise<void> {
    const names = this.members.map(({ ours }) => `${ours.place.name}=${ours.peerUrl}`);
    const { all = [], ours = [] } = this.#flags;
    return member.start([`--initial-cluster=${names.join(",")}`, ...all, ...flags], ours);
  }

  /** A learner that begins with nothing. @param through who is asked to let it in */
  async join(kind: Kind, through: MixedMember): Promise<MixedMember> {
    const member = await this.#place(kind);
    const asked = newMemberAddRequest({ peerURLs: [member.ours.peerUrl], isLearner: true });
    await through.client.ok(ClusterService.memberAdd, asked);
    this.members.push(member);
    await this.boot(member, ["--initial-cluster-state=existing"]);
    return member;
  }

  async #place(kind: Kind): Promise<MixedMember> {
    const name = `m${++this.#placed}`;
    const ports = { clientPort: await freePort(), peerPort: await freePort() };
    return new MixedMember(new LabMember({ name, ...ports, dataDir: join(this.#root, name) }, "inside"), kind);
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.filter(({ isRunning }) => isRunning).map((member) => member.stop()));
    rmSync(this.#root, { recursive: true, force: true });
  }

  /** Polls until `probe` has a value; a failure shows the end of our logs. */
  async wait<T>(what: string, probe: () => T | undefined | Promise<T | undefined>): Promise<T> {
    try {
      return await waitUntil(what, WITHIN_MS, probe);
    } catch (error) {
      const logs = this.members.filter(({ kind }) => kind === "quorate").map(({ ours }) => ours.lastLines());
      throw new Error([String(error), ...logs].join("\n"));
    }
  }

  /** Has a member lead. */
  async letLead(member: MixedMember): Promise<void> {
    await this.wait(`${member.ours.place.name} leads`, async () => {
      const statuses = await Promise.all(this.members.map((one) => this.#statusOf(one)));
      const [own, lead] = [statuses[this.members.indexOf(member)]?.id, statuses[0]?.lead];
      if (own === undefined || lead === undefined || lead === 0n) return undefined;
      if (own === lead) return statuses.every((status) => status?.lead === lead) ? true : undefined;
      const leader = this.members[statuses.findIndex((status) => status?.id === lead)];
      await leader?.client.call(MaintenanceService.moveLeader, newMoveLeaderRequest({ targetID: own }));
      return undefined;
    });
  }

  async idOf(member: MixedMember): Promise<bigint> {
    return this.wait("its id", async () => (await this.#statusOf(member))?.id);
  }

  async alarms(): Promise<readonly AlarmMember[]> {
    return this.wait("a list of alarms", async () => {
      const [member] = this.members.filter(({ isRunning }) => isRunning);
      return (await member?.client.call(MaintenanceService.alarm, newAlarmRequest()))?.response?.alarms;
    });
  }

  /** The alarms, once there are any. */
  untilAlarm(): Promise<readonly AlarmMember[]> {
    return this.wait("the alarm", async () => {
      const alarms = await this.alarms();
      return alarms.length > 0 ? alarms : undefined;
    });
  }

  async #statusOf(member: MixedMember): Promise<{ readonly id: bigint; readonly lead: bigint } | undefined> {
    if (!member.isRunning) return undefined;
    const asked = await member.client.call(MaintenanceService.status, newStatusRequest(), { timeoutMs: STATUS_MS });
    const id = asked.response?.header?.memberId;
    return id === undefined ? undefined : { id, lead: asked.response?.leader ?? 0n };
  }
}
