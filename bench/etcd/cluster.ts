/**
 * A cluster under measurement: one or three members of a system, with default settings except for the log level. It
 * keeps no connection to them open.
 */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { initialCluster, LabClient, LabMember, type LabPlace, newPlace, urlOf } from "@quorate/harness";
import { ClusterService, KVService, newMemberAddRequest, newRangeRequest, type StatusResponse } from "@quorate/proto";
import { freePort } from "@quorate/testkit";
import { keyOf } from "./keys.ts";
import { cpuSeconds, type Memory, memoryOf } from "./process-figures.ts";
import { BRIEF, revisionOf, statusOf } from "./queries.ts";
import type { System } from "./systems.ts";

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
  /** Members also listen for clients with TLS. */
  readonly isSecured?: boolean;
};

export class Cluster {
  readonly #options: ClusterOptions;
  readonly #members: LabMember[] = [];
  readonly #securePorts: number[] = [];
  /** The index of the member that led at the start. */
  leader = 0;

  private constructor(options: ClusterOptions) {
    this.#options = options;
  }

  /** Starts the members, waits until all are healthy, and finds the leader. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const cluster = new Cluster(options);
    for (let i = 0; i < options.members; i++) {
      cluster.#members.push(await cluster.#newMember(options.command?.(i) ?? options.system));
      if (options.isSecured) cluster.#securePorts.push(await freePort());
    }
    try {
      await cluster.#startAll();
      for (const member of cluster.#members) await poll(member, () => isHealthy(member.place));
      cluster.leader = await cluster.#findLeader();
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
      const member = await this.#newMember(this.#options.system);
      const add = newMemberAddRequest({ peerURLs: [member.peerUrl] });
      const added = await client.ok(ClusterService.memberAdd, add, BRIEF);
      const measured = await this.#catchUp(member, await revisionOf(client));
      await client.ok(ClusterService.memberRemove, { ID: added.member?.ID ?? 0n }, BRIEF);
      removeFolder(member.place.dataDir);
      return measured;
    });
  }

  async #catchUp(member: LabMember, revision: number): Promise<{ elapsedMs: number; cpuSeconds: number }> {
    // The new member may ask any member for the membership. A linearizable read waits until that one has applied it.
    for (const { place } of this.#members) await LabClient.with(place.clientPort, revisionOf);
    const [cpuBefore, startedAt] = [this.cpuSeconds(), performance.now()];
    await this.#start(member, [...this.#members, member], ["--initial-cluster-state=existing"]);
    try {
      await poll(member, async () => ((await memberStatus(member)).header?.revision ?? 0) >= revision);
      const elapsedMs = performance.now() - startedAt;
      return { elapsedMs, cpuSeconds: this.cpuSeconds() + cpuSeconds(pidOf(member)) - cpuBefore };
    } finally {
      await member.kill();
    }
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

  get pids(): number[] {
    return this.#members.map(pidOf);
  }

  get leaderSecurePort(): number {
    return this.#securePorts[this.leader] ?? 0;
  }

  get leaderPid(): number {
    return pidOf(this.#leader);
  }

  killLeader(): Promise<void> {
    return this.#leader.kill();
  }

  /** Of all members together. */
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
    const running = this.#members.filter(({ isRunning }) => isRunning);
    const children = running.map(({ process }) => process.child);
    const timer = setTimeout(() => {
      for (const child of children) child.kill("SIGKILL");
    }, STOPPED_WITHIN_MS);
    await Promise.all(running.map((member) => member.stop()));
    clearTimeout(timer);
  }

  async kill(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.dispose()));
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

  async #newMember({ command, args }: System): Promise<LabMember> {
    const place = await newPlace(this.#options.folder, `m${this.#members.length + 1}`);
    return new LabMember(place, "spawned", [command, ...args], { withinMs: READY_WITHIN_MS });
  }

  async #startAll(): Promise<void> {
    for (const [i, member] of this.#members.entries()) {
      const port = this.#securePorts[i];
      const listen = `--listen-client-urls=${urlOf(member.place.clientPort)},https://127.0.0.1:${port}`;
      await this.#start(member, this.#members, port === undefined ? [] : ["--auto-tls", listen]);
    }
  }

  #start(member: LabMember, cluster: readonly LabMember[], flags: readonly string[]): Promise<void> {
    const places = cluster.map(({ place }) => place);
    return member.start([initialCluster(places), "--log-level=error", ...flags, ...(this.#options.flags ?? [])]);
  }
}

async function isHealthy({ clientPort }: LabPlace): Promise<boolean> {
  const response = await fetch(`${urlOf(clientPort)}/health`, { signal: AbortSignal.timeout(2_000) });
  return ((await response.json()) as { health?: string }).health === "true";
}

/** Waits until `probe` returns true; an error counts as false. */
function poll(member: LabMember, probe: () => Promise<boolean>): Promise<true> {
  return member.waitAlive("a member is ready", async () => (await probe().catch(() => false)) || undefined);
}

function memberStatus({ place }: LabMember): Promise<StatusResponse> {
  return LabClient.with(place.clientPort, statusOf);
}

function pidOf(member: LabMember): number {
  return member.process.child.pid ?? 0;
}

/** The end of each member's log in a folder; empty logs are left out. */
export function memberLogs(folder: string): { readonly path: string; readonly tail: string }[] {
  return readdirSync(folder)
    .filter((name) => /^m\d\.log$/.test(name))
    .map((path) => ({ path, tail: readFileSync(join(folder, path), "utf8").slice(-LOG_TAIL_CHARS) }))
    .filter(({ tail }) => tail !== "");
}

export function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
}
