/**
 * One or three members of a system as child processes, on free ports of loopback and a folder of their own. Default settings but for the log
 * level. Ended by process id.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import {
  ClusterService,
  decodeMemberAddResponse,
  encodeMemberAddRequest,
  encodeMemberRemoveRequest,
  newMemberAddRequest,
  type StatusResponse,
} from "@quorate/proto";
import { type Caller, withCaller } from "./caller.ts";
import { keyOf } from "./keys.ts";
import { cpuSeconds, type Memory, memoryOf } from "./process-figures.ts";
import type { System } from "./systems.ts";

const HOST = "127.0.0.1";
/** Both limits allow for a store of tens of gigabytes. */
const READY_WITHIN_MS = 600_000;
const STOPPED_WITHIN_MS = 300_000;
const POLL_MS = 20;
/** The end of a failed member's log that is worth showing. */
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
  /** More Node or etcd flags for a member, by its number; tests of ours may want a profile of one. */
  readonly command?: (member: number) => System;
  /** More flags for every member. */
  readonly flags?: readonly string[];
  /** Members listen for clients with TLS, too. */
  readonly isSecured?: boolean;
};

type Member = {
  readonly child: ChildProcess;
  readonly pid: number;
  readonly clientPort: number;
  /** With TLS; 0 where there is none. */
  readonly securePort: number;
  /** As --initial-cluster has it: its name and peer URL. */
  readonly entry: string;
};

export class Cluster {
  readonly #options: ClusterOptions;
  #members: readonly Member[];
  /** Which member leads. */
  readonly leader: number;

  private constructor(options: ClusterOptions, members: Member[], leader: number) {
    this.#options = options;
    this.#members = members;
    this.leader = leader;
  }

  /** Starts, waits until every member says that it is healthy, and finds the leader. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const members = await spawnMembers(options);
    try {
      for (const member of members) await untilHealthy(member);
      return new Cluster(options, members, await findLeader(members));
    } catch (error) {
      await killAll(members);
      throw error;
    }
  }

  /** Starts a stopped cluster of one member on its data. Returns the milliseconds until it answers a linearizable read. */
  async startAgain(): Promise<number> {
    const startedAt = performance.now();
    this.#members = await spawnMembers(this.#options);
    const hasKey = async (caller: Caller): Promise<boolean> => (await caller.get(keyOf(0))).kvs.length === 1;
    await poll(this.#members[0] as Member, () => withCaller(this.leaderPort, hasKey));
    return performance.now() - startedAt;
  }

  /** Adds a member, measures from its start until it has the leader's revision, and removes it again. */
  joinAndLeave(): Promise<{ elapsedMs: number; cpuSeconds: number }> {
    return withCaller(this.leaderPort, async (caller) => {
      const place = placeOf(this.#members.length, await freePorts(2));
      const add = encodeMemberAddRequest(newMemberAddRequest({ peerURLs: [place.peerUrl] }));
      const added = decodeMemberAddResponse(await caller.call(ClusterService.memberAdd.path, add));
      const measured = await this.#catchUp(place, await caller.revision());
      await caller.call(ClusterService.memberRemove.path, encodeMemberRemoveRequest({ ID: added.member?.ID ?? 0n }));
      removeFolder(join(this.#options.folder, place.name));
      return measured;
    });
  }

  async #catchUp(place: Place, revision: number): Promise<{ elapsedMs: number; cpuSeconds: number }> {
    // The new member may ask any member for the membership. A linearizable read waits until that one has applied the change.
    for (const { clientPort } of this.#members) await withCaller(clientPort, (caller) => caller.revision());
    const entries = [...this.#members, place].map(({ entry }) => entry);
    const [cpuBefore, startedAt] = [this.cpuSeconds(), performance.now()];
    const member = spawnMember(this.#options, place, ["--initial-cluster-state", "existing"], entries);
    try {
      await poll(member, async () => ((await statusOf(member)).header?.revision ?? 0) >= revision);
      const elapsedMs = performance.now() - startedAt;
      return { elapsedMs, cpuSeconds: this.cpuSeconds() + cpuSeconds(member.pid) - cpuBefore };
    } finally {
      await stopMember(member, "SIGKILL");
    }
  }

  get leaderPort(): number {
    return (this.#members[this.leader] as Member).clientPort;
  }

  get followerPort(): number {
    return (this.#members[this.leader === 0 ? 1 : 0] as Member).clientPort;
  }

  /** Settles when its process is gone. */
  async killLeader(): Promise<void> {
    await stopMember(this.#members[this.leader] as Member, "SIGKILL");
  }

  get leaderSecurePort(): number {
    return (this.#members[this.leader] as Member).securePort;
  }

  /** Of all members together. */
  cpuSeconds(): number {
    return this.#members.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
  }

  leaderMemory(): Memory {
    return memoryOf(this.leaderPid);
  }

  get leaderPid(): number {
    return (this.#members[this.leader] as Member).pid;
  }

  /** Whether the leader is who it was at the start: what was measured against it may be a follower's otherwise. */
  async isLeaderTheSame(): Promise<boolean> {
    return (await findLeader(this.#members)) === this.leader;
  }

  /** Ends all members, and with them whatever is to be written at exit. */
  async stop(): Promise<void> {
    await Promise.all(this.#members.map((member) => stopMember(member, "SIGTERM")));
  }

  /** Ends all members at once, without a shutdown. */
  async kill(): Promise<void> {
    await killAll(this.#members);
  }
}

async function spawnMembers(options: ClusterOptions): Promise<Member[]> {
  mkdirSync(options.folder, { recursive: true });
  const each = options.isSecured ? 3 : 2;
  const ports = await freePorts(each * options.members);
  const places = Array.from({ length: options.members }, (_, i) => placeOf(i, ports.slice(each * i, each * (i + 1))));
  const entries = places.map(({ entry }) => entry);
  return places.map((place, i) => {
    const system = options.command?.(i) ?? options.system;
    return spawnMember({ ...options, system }, place, ["--initial-cluster-state", "new"], entries);
  });
}

/** Where a member is to be found. */
type Place = Pick<Member, "clientPort" | "securePort" | "entry"> & { readonly name: string; readonly peerUrl: string };

function placeOf(member: number, ports: readonly number[]): Place {
  const [clientPort, peerPort, securePort = 0] = ports as [number, number, number?];
  const name = `m${member + 1}`;
  const peerUrl = `http://${HOST}:${peerPort}`;
  return { name, clientPort, securePort, peerUrl, entry: `${name}=${peerUrl}` };
}

function spawnMember(
  { system, folder, flags = [] }: Pick<ClusterOptions, "system" | "folder" | "flags">,
  { name, clientPort, securePort, peerUrl, entry }: Place,
  state: readonly string[],
  initialCluster: readonly string[],
): Member {
  const clientUrl = `http://${HOST}:${clientPort}`;
  const isSecured = securePort !== 0;
  const listening = isSecured ? `${clientUrl},https://${HOST}:${securePort}` : clientUrl;
  const own = [
    ...(isSecured ? ["--auto-tls"] : []),
    ...["--name", name, "--data-dir", join(folder, name)],
    ...["--listen-client-urls", listening, "--advertise-client-urls", clientUrl],
    ...["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl],
    ...["--initial-cluster", initialCluster.join(","), ...state, "--log-level", "error", ...flags],
  ];
  const log = openSync(join(folder, `${name}.txt`), "a");
  const child = spawn(system.command, [...system.args, ...own], { stdio: ["ignore", log, log] });
  closeSync(log);
  child.on("error", () => {});
  // Whoever ends this process early must not leave members behind.
  const end = (): void => void child.kill("SIGKILL");
  process.prependListener("exit", end);
  child.on("exit", () => process.off("exit", end));
  return { child, pid: child.pid ?? 0, clientPort, securePort, entry };
}

function untilHealthy(member: Member): Promise<void> {
  return poll(member, async () => {
    const response = await fetch(`http://${HOST}:${member.clientPort}/health`, { signal: AbortSignal.timeout(2_000) });
    return ((await response.json()) as { health?: string }).health === "true";
  });
}

/** Until `probe` says yes; its errors are a no. */
async function poll(member: Member, probe: () => Promise<boolean>): Promise<void> {
  for (const deadline = performance.now() + READY_WITHIN_MS; performance.now() < deadline; ) {
    if (hasExited(member.child)) break;
    if (await probe().catch(() => false)) return;
    await new Promise((next) => setTimeout(next, POLL_MS));
  }
  throw new Error(`a member did not get ready (exit code ${member.child.exitCode})`);
}

function statusOf({ clientPort }: Member): Promise<StatusResponse> {
  return withCaller(clientPort, (caller) => caller.status());
}

async function findLeader(members: readonly Member[]): Promise<number> {
  for (let i = 0; i < members.length; i++) {
    const status = await statusOf(members[i] as Member);
    if (status.header?.memberId === status.leader) return i;
  }
  throw new Error("no member says that it leads");
}

function killAll(members: readonly Member[]): Promise<unknown> {
  return Promise.all(members.map((member) => stopMember(member, "SIGKILL")));
}

async function stopMember({ child }: Member, signal: NodeJS.Signals): Promise<void> {
  if (hasExited(child) || child.pid === undefined) return;
  const exited = once(child, "exit");
  child.kill(signal);
  const timer = setTimeout(() => child.kill("SIGKILL"), STOPPED_WITHIN_MS);
  await exited;
  clearTimeout(timer);
}

function hasExited(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}

async function freePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(
    Array.from({ length: count }, async () => {
      const server = createServer().listen(0, HOST);
      await once(server, "listening");
      return server;
    }),
  );
  const ports = servers.map((server) => (server.address() as { port: number }).port);
  await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  return ports;
}

/** What the members of a folder said last; empty logs are left out. */
export function memberLogs(folder: string): { readonly path: string; readonly tail: string }[] {
  return readdirSync(folder)
    .filter((name) => /^m\d\.txt$/.test(name))
    .map((path) => ({ path, tail: readFileSync(join(folder, path), "utf8").slice(-LOG_TAIL_CHARS) }))
    .filter(({ tail }) => tail !== "");
}

/** Removes what the members left. */
export function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
}
