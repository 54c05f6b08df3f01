/**
 * A cluster of Quorate members in this process and etcd members. Either kind can take over the other's data directory.
 */
import {
  type AlarmMember,
  ClusterService,
  MaintenanceService,
  newAlarmRequest,
  newMemberAddRequest,
} from "@quorate/proto";
import type { LabClient } from "./lab-client.ts";
import { LabCluster, moveLeader } from "./node-lab-cluster.ts";
import { initialCluster, LabMember, type Probe } from "./node-lab-member.ts";
import { ETCD } from "./node-live-etcd.ts";

export type Kind = "quorate" | "etcd";

/** Two members with the same ports and data directory; `kind` selects the one that runs. */
export class MixedMember {
  readonly ours: LabMember;
  readonly #etcd: LabMember;
  kind: Kind;

  constructor(ours: LabMember, kind: Kind) {
    this.ours = ours;
    this.#etcd = new LabMember(ours.place, "spawned", ETCD);
    this.kind = kind;
  }

  get current(): LabMember {
    return this.kind === "quorate" ? this.ours : this.#etcd;
  }

  get isRunning(): boolean {
    return this.current.isRunning;
  }

  get client(): LabClient {
    return this.current.client;
  }

  stop(): Promise<void> {
    return this.current.dispose();
  }
}

/** Flags for all members, and for Quorate's only. */
export type MixedFlags = { readonly all?: readonly string[]; readonly ours?: readonly string[] };

export class MixedCluster {
  readonly members: MixedMember[] = [];
  readonly #lab = new LabCluster({ mode: "inside", size: 0 });
  readonly #flags: MixedFlags;

  private constructor(flags: MixedFlags) {
    this.#flags = flags;
  }

  static async start(kinds: readonly Kind[], flags: MixedFlags = {}): Promise<MixedCluster> {
    const cluster = new MixedCluster(flags);
    for (const kind of kinds) cluster.members.push(new MixedMember(await cluster.#lab.place(), kind));
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    return cluster;
  }

  /** Resolves when the member serves, which needs a quorum. */
  async boot({ current, kind }: MixedMember, flags: readonly string[] = []): Promise<void> {
    const { all = [], ours = [] } = this.#flags;
    const cluster = initialCluster(this.members.map((member) => member.ours.place));
    await current.start([cluster, ...all, ...flags, ...(kind === "quorate" ? ours : [])]);
    await current.ready();
  }

  /** Adds a learner with an empty data directory. */
  async join(kind: Kind, through: MixedMember): Promise<MixedMember> {
    const member = new MixedMember(await this.#lab.place(), kind);
    const request = newMemberAddRequest({ peerURLs: [member.ours.peerUrl], isLearner: true });
    await through.client.ok(ClusterService.memberAdd, request);
    this.members.push(member);
    await this.boot(member, ["--initial-cluster-state=existing"]);
    return member;
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
    await this.#lab.stop();
  }

  wait<T>(what: string, probe: Probe<T>): Promise<T> {
    return this.#lab.wait(what, probe);
  }

  /** Moves the leadership to `member`. */
  letLead({ current }: MixedMember): Promise<void> {
    const members = this.members.map((member) => member.current);
    return moveLeader(members, current);
  }

  idOf({ current }: MixedMember): Promise<bigint> {
    return this.wait("the member's id", async () => (await current.status())?.header?.memberId);
  }

  alarms(): Promise<readonly AlarmMember[]> {
    return this.wait("a list of alarms", async () => {
      const member = this.members.find(({ isRunning }) => isRunning);
      return (await member?.client.call(MaintenanceService.alarm, newAlarmRequest()))?.response?.alarms;
    });
  }

  /** Waits for an alarm, and returns all. */
  untilAlarm(): Promise<readonly AlarmMember[]> {
    return this.wait("an alarm", async () => {
      const alarms = await this.alarms();
      return alarms.length > 0 ? alarms : undefined;
    });
  }
}
