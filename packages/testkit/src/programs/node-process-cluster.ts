/**
 * A cluster of the example service, which has its own flags and API, in child processes with their data in a temporary
 * directory. It kills, pauses and wipes members, and observes them as a client does.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { Agent } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { freePort } from "../network/node-free-port.ts";
import { type RequestOptions, request, waitUntil } from "../network/node-http-probe.ts";
import { type Exit, type Spawned, spawnNode } from "./node-spawn.ts";
import { WriteLoad, type Writer } from "./node-write-load.ts";

/** What `bin/raftexample` runs. */
export const MEMBER_MAIN: string = join(import.meta.dirname, "../../../../dist/raftexample.js");

/** The deadline of every wait. A busy machine can take 15 seconds to start three processes. */
const WITHIN_MS = 60_000;
/** After this time a writer abandons a request and tries the next member. */
const REQUEST_TIMEOUT_MS = 1_000;

/** The part of GET /status that tests look at. */
export type MemberStatus = {
  readonly id: string;
  readonly state: string;
  readonly leader: string;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly wal: { readonly fsyncs: number; readonly entries: number };
  readonly members: Readonly<Record<string, string>>;
  readonly progress: Readonly<Record<string, { readonly match: number; readonly state: string }>>;
};

export type ClusterOptions = {
  /** The number of initial members plus those that join later. */
  readonly places: number;
  /** The number of initial members, which take the first places. */
  readonly founders: number;
  readonly snapshotCount?: number;
  /** Prefix of the temporary directory's path. */
  readonly prefix?: string;
};

type Place = {
  readonly apiPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
  process: Spawned | undefined;
};

export class ProcessCluster {
  readonly root: string;
  readonly #options: ClusterOptions;
  readonly #places: Place[] = [];

  private constructor(root: string, options: ClusterOptions) {
    this.root = root;
    this.#options = options;
  }

  /** Starts the initial members and waits until all of them know a leader. */
  static async start(options: ClusterOptions): Promise<ProcessCluster> {
    const cluster = new ProcessCluster(mkdtempSync(options.prefix ?? join(tmpdir(), "quorate-processes-")), options);
    for (let id = 1; id <= options.places; id++) {
      const dataDir = join(cluster.root, `member-${id}`);
      cluster.#places.push({ apiPort: await freePort(), peerPort: await freePort(), dataDir, process: undefined });
    }
    for (const id of cluster.founders) cluster.startMember(id);
    await cluster.leader(cluster.founders);
    return cluster;
  }

  get founders(): number[] {
    return Array.from({ length: this.#options.founders }, (_, i) => i + 1);
  }

  apiPort(id: number): number {
    return this.#place(id).apiPort;
  }

  peerUrl(id: number): string {
    return `http://127.0.0.1:${this.#place(id).peerPort}`;
  }

  dataDir(id: number): string {
    return this.#place(id).dataDir;
  }

  process(id: number): Spawned {
    const { process: running } = this.#place(id);
    if (running === undefined) throw new Error(`member ${id} was never started`);
    return running;
  }

  /** Starts a member. `join` is for one that was added by POST. */
  startMember(id: number, options: { readonly join?: boolean } = {}): Spawned {
    const place = this.#place(id);
    const known = this.#places.slice(0, Math.max(id, this.#options.founders));
    const cluster = known.map(({ peerPort }) => `http://127.0.0.1:${peerPort}`).join(",");
    const args = [MEMBER_MAIN, "--id", `${id}`, "--cluster", cluster, "--port", `${place.apiPort}`];
    args.push("--data-dir", place.dataDir);
    if (this.#options.snapshotCount !== undefined) args.push("--snapshot-count", `${this.#options.snapshotCount}`);
    if (options.join === true) args.push("--join");
    place.process = spawnNode(args, join(this.root, `member-${id}.log`));
    return place.process;
  }

  /** Sends a signal to a member and waits until it exits. */
  end(id: number, signal: NodeJS.Signals): Promise<Exit> {
    return this.process(id).stop(signal);
  }

  /** Suspends a member; its connections stay open. */
  pause(id: number): void {
    this.process(id).child.kill("SIGSTOP");
  }

  resume(id: number): void {
    this.process(id).child.kill("SIGCONT");
  }

  wipe(id: number): void {
    rmSync(this.#place(id).dataDir, { recursive: true, force: true });
  }

  /** The status of a member; undefined while it does not respond. */
  async status(id: number): Promise<MemberStatus | undefined> {
    try {
      const { status, body } = await request(this.apiPort(id), "GET", "/status", { timeoutMs: 1_000 });
      return status === 200 ? (JSON.parse(body) as MemberStatus) : undefined;
    } catch {
      // It is down, paused or starting.
      return undefined;
    }
  }

  /** The id of the leader once all of `ids` agree on it and it is one of them. */
  leader(ids: readonly number[]): Promise<number> {
    return this.wait(`members ${ids.join(", ")} agree on a leader`, async () => {
      const found = await Promise.all(ids.map((id) => this.status(id)));
      const lead = Number(found[0]?.leader ?? 0);
      const isAgreed = found.every((status) => Number(status?.leader ?? 0) === lead);
      return isAgreed && ids.includes(lead) && found[ids.indexOf(lead)]?.state === "StateLeader" ? lead : undefined;
    });
  }

  /** Waits until `ids` have applied the same index and nothing else is committed. */
  settled(ids: readonly number[]): Promise<number> {
    return this.wait(`members ${ids.join(", ")} have applied the same`, async () => {
      const found = await Promise.all(ids.map((id) => this.status(id)));
      const applied = found[0]?.applied;
      return found.every((s) => s !== undefined && s.applied === applied && s.commit === applied) ? applied : undefined;
    });
  }

  /** Polls until `probe` returns a value. A failure shows every member's status and log. */
  async wait<T>(what: string, probe: () => T | undefined | Promise<T | undefined>): Promise<T> {
    try {
      return await waitUntil(what, WITHIN_MS, probe);
    } catch (error) {
      const statuses = await Promise.all(this.#places.map((_, i) => this.status(i + 1)));
      throw new Error(`${messageOf(error)}\n${statuses.map((s) => JSON.stringify(s)).join("\n")}\n${this.#logs()}`);
    }
  }

  /** Writes to the initial members over keep-alive connections. `lostWrites` takes a member's id. */
  startLoad(clients: number, keysPerClient: number, pauseMs: number): WriteLoad<number> {
    const ports = this.founders.map((id) => this.apiPort(id));
    const agent = new Agent({ keepAlive: true });
    const options = { agent, timeoutMs: REQUEST_TIMEOUT_MS };
    const writers = Array.from({ length: clients }, (_, client): Writer => {
      let turn = client;
      return {
        keyOf: (value) => `load-${client}-${value % keysPerClient}`,
        put: async (key, value) => {
          const reply = request(ports[turn % ports.length]!, "PUT", `/${key}`, { ...options, body: `${value}` });
          const status = (await reply.catch(() => undefined))?.status;
          if (status === 204) return undefined;
          if (status !== undefined && status !== 503) load.problems.push(`PUT /${key} returned ${status}`);
          turn++;
          return { outcome: "unknown", reason: `${status ?? "no response"}` };
        },
        // Through another member than the write.
        get: (key) => read(ports[(turn + 1) % ports.length]!, key, options).catch(() => undefined),
      };
    });
    const readAll = async (id: number, keys: readonly string[]): Promise<Map<string, number>> => {
      const found = new Map<string, number>();
      for (const key of keys) found.set(key, (await read(this.apiPort(id), key)) ?? Number.NaN);
      return found;
    };
    const load = new WriteLoad({ writers, pauseMs, readEvery: 5, readAll, close: () => agent.destroy() });
    return load;
  }

  /** Kills every process and removes the folder. */
  async stop(): Promise<void> {
    for (const { process: running } of this.#places) await running?.stop("SIGKILL");
    rmSync(this.root, { recursive: true, force: true });
  }

  /** The last lines of every member. */
  #logs(): string {
    return this.#places
      .flatMap(({ process: running }, i) =>
        running === undefined ? [] : [`--- member ${i + 1}\n${running.output().split("\n").slice(-40).join("\n")}`],
      )
      .join("\n");
  }

  #place(id: number): Place {
    const place = this.#places[id - 1];
    if (place === undefined) throw new Error(`there is no place for member ${id}`);
    return place;
  }
}

/** A linearizable read: 0 for a missing key, undefined if the member is unavailable. */
async function read(port: number, key: string, options?: RequestOptions): Promise<number | undefined> {
  const { status, body } = await request(port, "GET", `/${key}?consistent=linearizable`, options);
  if (status === 503) return undefined;
  return status === 404 ? 0 : Number(body);
}
