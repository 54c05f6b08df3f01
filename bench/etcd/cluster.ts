/**
 * A cluster under measurement: one or three members of a system, with default settings except for the log level. It
 * keeps no connection to them open.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { LabClient, LabCluster, type LabMember, tlsFlags } from "@quorate/harness";
import { ClusterService, KVService, newMemberAddRequest, newRangeRequest, type StatusResponse } from "@quorate/proto";
import { type CertificateAuthority, cpuSeconds, freePort, removeFolder, type SlowLink } from "@quorate/testkit";
import { type Memory, memoryOf } from "./process-figures.ts";
import type { System } from "./systems.ts";
import { keyOf } from "./workloads/keys.ts";
import { BRIEF, revisionOf, statusOf } from "./workloads/queries.ts";

/** Both limits allow for a store of tens of gigabytes. */
const READY_WITHIN_MS = 600_000;
const STOPPED_WITHIN_MS = 300_000;
/** How much of a failed member's log is shown. */
const LOG_TAIL_CHARS = 2_000;

/** A quota of 32 GiB plus `extraBytes`, for loads that can exceed the default. */
export function quotaFlags(extraBytes: number): string[] {
  return ["--quota-backend-bytes", String(32 * 2 ** 30 + extraBytes)];
}

export const LARGE_QUOTA: readonly string[] = quotaFlags(0);

export type ClusterOptions = {
  readonly system: System;
  readonly members: number;
  /** A folder that does not exist yet, or that an earlier start with the same options left. */
  readonly folder: string;
  /** Replaces `system` for each member, by its index; the profiler adds flags for Node. */
  readonly command?: (member: number) => System;
  /** More flags for every member. */
  readonly flags?: readonly string[];
  /**
   * Members also listen for clients with TLS. With "auto" they generate their certificates. With a CA, their peer ports
   * use TLS too, and both kinds of port require a certificate from that CA.
   */
  readonly tls?: "auto" | CertificateAuthority;
  /** The members reach each other through this link. It cannot be combined with a CA. */
  readonly peerLink?: SlowLink;
};

export class Cluster {
  readonly #lab: LabCluster;
  readonly #members: LabMember[];
  readonly #securePorts: number[] = [];
  /** For each member behind a link, the flag that moves its peer port. */
  readonly #linkFlags: string[][] = [];
  readonly #tls: ClusterOptions["tls"];
  /** This is the index of the member that led at the start, or at the last call of `followLeader`. */
  leader = 0;

  private constructor({ system, command, members, folder, tls, flags = [] }: ClusterOptions) {
    this.#tls = tls;
    const onPlaced = (member: LabMember, i: number): void => {
      const { command: program, args } = command?.(i) ?? system;
      member.use([program, ...args]);
    };
    const options = { size: members, root: folder, flags: ["--log-level=error", ...flags], withinMs: READY_WITHIN_MS };
    this.#lab = new LabCluster({ ...options, mode: "spawned", onPlaced });
    this.#members = this.#lab.members;
  }

  /** Starts the members, waits until all are healthy, and finds the leader. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const cluster = new Cluster(options);
    await cluster.#lab.placeAll();
    for (let i = 0; options.tls !== undefined && i < options.members; i++) cluster.#securePorts.push(await freePort());
    for (const { place } of cluster.#members) {
      const port = await options.peerLink?.intercept(place.peerPort);
      cluster.#linkFlags.push(port === undefined ? [] : [`--listen-peer-urls=http://127.0.0.1:${port}`]);
    }
    try {
      await cluster.#startAll();
      for (const member of cluster.#members) await member.healthy();
      await cluster.followLeader();
      return cluster;
    } catch (error) {
      await cluster.kill();
      throw error;
    }
  }

  /** Restarts a stopped cluster of one member. Returns the milliseconds until it serves a linearizable read. */
  async startAgain(): Promise<number> {
    const startedAt = performance.now();
    await this.#startAll();
    const hasKey = async (client: LabClient): Promise<boolean> =>
      (await client.ok(KVService.range, newRangeRequest({ key: keyOf(0) }), BRIEF)).kvs.length === 1;
    await poll(this.#leader, () => LabClient.with(this.leaderPort, hasKey));
    return performance.now() - startedAt;
  }

  /** Adds a member, measures from its start until it has the leader's revision, and removes it again. */
  joinAndLeave(): Promise<{ elapsedMs: number; cpuSeconds: number }> {
    return LabClient.with(this.leaderPort, async (client) => {
      const member = await this.#lab.place();
      // It leaves again, so the figures of the cluster must not include it.
      this.#members.pop();
      const add = newMemberAddRequest({ peerURLs: [member.peerUrl] });
      const added = await client.ok(ClusterService.memberAdd, add, BRIEF);
      const measured = await this.#catchUp(member, await revisionOf(client));
      await client.ok(ClusterService.memberRemove, { ID: added.member?.ID ?? 0n }, BRIEF);
      removeFolder(member.place.dataDir);
      return measured;
    });
  }

  async #catchUp(member: LabMember, revision: number): Promise<{ elapsedMs: number; cpuSeconds: number }> {
    // The new member may ask any member for the membership.
    await this.caughtUp();
    const [cpuBefore, startedAt] = [this.cpuSeconds(), performance.now()];
    await this.#lab.join(member, this.#members);
    try {
      await poll(member, async () => ((await memberStatus(member)).header?.revision ?? 0) >= revision);
      const elapsedMs = performance.now() - startedAt;
      return { elapsedMs, cpuSeconds: this.cpuSeconds() + cpuSeconds(pidOf(member)) - cpuBefore };
    } finally {
      await member.kill();
    }
  }

  /** Waits until every member serves a linearizable read, and so has applied all that is committed. */
  async caughtUp(): Promise<void> {
    for (const member of this.#members)
      await poll(member, async () => (await LabClient.with(member.place.clientPort, revisionOf)) > 0);
  }

  get leaderPort(): number {
    return this.#leader.place.clientPort;
  }

  get followerPort(): number {
    return this.followerPorts[0] as number;
  }

  get followerPorts(): number[] {
    return this.#members.filter((member) => member !== this.#leader).map(({ place }) => place.clientPort);
  }

  get peerPorts(): number[] {
    return this.#members.map(({ place }) => place.peerPort);
  }

  get pids(): number[] {
    return this.#members.map(pidOf);
  }

  get leaderSecurePort(): number {
    return this.#securePorts[this.leader] ?? 0;
  }

  get followerSecurePorts(): number[] {
    return this.#securePorts.filter((_, i) => i !== this.leader);
  }

  get leaderPid(): number {
    return pidOf(this.#leader);
  }

  killLeader(): Promise<void> {
    return this.#leader.kill();
  }

  /** Suspends the leader's process, whose connections stay open. */
  silenceLeader(): void {
    this.#leader.process.child.kill("SIGSTOP");
  }

  /** Finds the current leader, which the following loads then use. */
  async followLeader(): Promise<void> {
    this.leader = await this.#findLeader();
  }

  /** Returns the highest term of all members. Every election raises it. */
  async term(): Promise<number> {
    return Math.max(...(await Promise.all(this.#members.map(memberStatus))).map(({ raftTerm }) => raftTerm));
  }

  /** Returns the CPU time that all members together have used. */
  cpuSeconds(): number {
    return this.#members.reduce((sum, member) => sum + cpuSeconds(pidOf(member)), 0);
  }

  leaderMemory(): Memory {
    return memoryOf(this.leaderPid);
  }

  /** If the leader has changed, the figures measured against it may be a follower's. */
  async isLeaderTheSame(): Promise<boolean> {
    return (await this.#findLeader()) === this.leader;
  }

  /** Stops all members gracefully, so that they write their profiles. */
  async stop(): Promise<void> {
    const running = this.#lab.running;
    const children = running.map(({ process }) => process.child);
    const timer = setTimeout(() => {
      for (const child of children) child.kill("SIGKILL");
    }, STOPPED_WITHIN_MS);
    await Promise.all(running.map((member) => member.stop()));
    clearTimeout(timer);
  }

  kill(): Promise<void> {
    return this.#lab.dispose();
  }

  get #leader(): LabMember {
    return this.#members[this.leader] as LabMember;
  }

  async #findLeader(): Promise<number> {
    for (const [i, member] of this.#members.entries()) {
      const status = await memberStatus(member);
      if (status.header?.memberId === status.leader) return i;
    }
    throw new Error("no member is the leader");
  }

  async #startAll(): Promise<void> {
    for (const [i, member] of this.#members.entries())
      await this.#lab.boot(member, [...this.#tlsFlags(member, i), ...this.#linkFlags[i]!]);
  }

  #tlsFlags(member: LabMember, index: number): string[] {
    if (this.#tls === undefined) return [];
    const listen = `--listen-client-urls=${member.clientUrl},https://127.0.0.1:${this.#securePorts[index]}`;
    return [listen, ...(this.#tls === "auto" ? ["--auto-tls"] : mutualTlsFlags(this.#tls, member, this.#members))];
  }
}

function mutualTlsFlags({ ca, issue }: CertificateAuthority, member: LabMember, all: readonly LabMember[]): string[] {
  const peerUrlOf = ({ place }: LabMember): string => `https://127.0.0.1:${place.peerPort}`;
  const certificate = issue(member.place.name);
  return [
    ...tlsFlags(certificate, ca),
    ...tlsFlags(certificate, ca, "peer-"),
    "--client-cert-auth",
    "--peer-client-cert-auth",
    `--listen-peer-urls=${peerUrlOf(member)}`,
    `--initial-advertise-peer-urls=${peerUrlOf(member)}`,
    `--initial-cluster=${all.map((one) => `${one.place.name}=${peerUrlOf(one)}`).join(",")}`,
  ];
}

/** Waits until `probe` returns true; an error counts as false. */
function poll(member: LabMember, probe: () => Promise<boolean>): Promise<true> {
  return member.waitAlive("a member is ready", async () => (await probe().catch(() => false)) || undefined);
}

function memberStatus({ place }: LabMember): Promise<StatusResponse> {
  return LabClient.with(place.clientPort, statusOf);
}

export function pidOf(member: LabMember): number {
  return member.process.child.pid ?? 0;
}

/** The end of each member's log in a folder; empty logs are left out. */
export function memberLogs(folder: string): { readonly path: string; readonly tail: string }[] {
  return readdirSync(folder)
    .filter((name) => /^m\d\.log$/.test(name))
    .map((path) => ({ path, tail: readFileSync(join(folder, path), "utf8").slice(-LOG_TAIL_CHARS) }))
    .filter(({ tail }) => tail !== "");
}
