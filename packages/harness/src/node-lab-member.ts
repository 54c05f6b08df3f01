/**
 * One member under test: Quorate in this process, or any program that takes etcd's flags in a child process. Every
 * test, conformance suite and benchmark starts its members here. It knows other members only from its flags.
 */
import { type SpawnOptions, type SpawnSyncReturns, spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { messageOf } from "@quorate/base";
import { MaintenanceService, newStatusRequest, type StatusResponse } from "@quorate/proto";
import type { RunningServer, ServerEnd } from "@quorate/server";
import { type Exit, freePort, request, type Spawned, spawnLogged, waitUntil } from "@quorate/testkit";
import { LabClient } from "./lab-client.ts";

/** What `bin/quorate` runs. */
export const SERVER_MAIN: string = join(import.meta.dirname, "../../../dist/quorate.js");

/** The deadline of every wait. A busy machine can take 15 seconds to start three processes. */
export const WITHIN_MS = 60_000;
const STATUS_TIMEOUT_MS = 1_000;
/** The log line that etcd's own tools wait for. */
const READY_LINE = "ready to serve client requests";
const QUORATE = [process.execPath, SERVER_MAIN];

/** In this process, or in a child process. */
export type LabMode = "inside" | "spawned";

export type LabPlace = {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
};

export type LabMemberOptions = {
  /** Default: the data directory's path plus ".log". */
  readonly logFile?: string;
  /** Replaces `WITHIN_MS`. */
  readonly withinMs?: number;
  readonly spawn?: SpawnOptions;
};

/** Returns undefined until the condition holds. */
export type Probe<T> = () => T | undefined | Promise<T | undefined>;

type Running = ({ readonly kind: "spawned" } & Spawned) | { readonly kind: "inside"; readonly server: RunningServer };

export class LabMember {
  readonly place: LabPlace;
  readonly #mode: LabMode;
  readonly #lines: string[] = [];
  #program: readonly string[];
  #options: Required<LabMemberOptions>;
  #running: Running | undefined;
  #client: LabClient | undefined;

  /** @param program the command of a spawned member: etcd, or Quorate behind another command. */
  constructor(place: LabPlace, mode: LabMode, program: readonly string[] = QUORATE, options: LabMemberOptions = {}) {
    this.place = place;
    this.#mode = mode;
    this.#program = program;
    this.#options = { logFile: `${place.dataDir}.log`, withinMs: WITHIN_MS, spawn: {}, ...options };
  }

  /** Changes the command and options of its next starts. */
  use(program: readonly string[], options: LabMemberOptions = {}): void {
    this.#program = program;
    this.#options = { ...this.#options, ...options };
  }

  get clientUrl(): string {
    return urlOf(this.place.clientPort);
  }

  get peerUrl(): string {
    return urlOf(this.place.peerPort);
  }

  /** The log of all its runs. */
  get log(): string {
    if (this.#mode === "inside") return this.#lines.join("");
    return existsSync(this.#options.logFile) ? readFileSync(this.#options.logFile, "utf8") : "";
  }

  /** A client that is connected or connecting. */
  get client(): LabClient {
    if (this.#client === undefined || this.#client.isClosing) this.#client = new LabClient(this.place.clientPort);
    return this.#client;
  }

  /** True from `start` until `stop`, `kill` or `ended`, even if the process has exited meanwhile. */
  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  get running(): Running {
    if (this.#running === undefined) throw new Error(`${this.place.name} is not running`);
    return this.#running;
  }

  get process(): Spawned {
    const { running } = this;
    if (running.kind === "inside") throw new Error(`${this.place.name} has no process of its own`);
    return running;
  }

  /** The exit code or signal, if the process has exited while `isRunning`. */
  get exitStatus(): number | NodeJS.Signals | undefined {
    if (this.#running?.kind !== "spawned") return undefined;
    return this.#running.child.exitCode ?? this.#running.child.signalCode ?? undefined;
  }

  /**
   * Does not wait until the member serves. `flags` override its name, directory and URLs.
   * @throws StartError in mode "inside".
   */
  async start(flags: readonly string[]): Promise<void> {
    const { name, dataDir } = this.place;
    const all = [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${this.clientUrl}`,
      `--advertise-client-urls=${this.clientUrl}`,
      `--listen-peer-urls=${this.peerUrl}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
      ...flags,
    ];
    const { logFile, spawn } = this.#options;
    this.#running =
      this.#mode === "spawned"
        ? { kind: "spawned", ...spawnLogged([...this.#program, ...all], logFile, spawn) }
        : { kind: "inside", server: await startInside(all, this.#lines) };
  }

  /** Starts it, waits until it is `ready`, and disposes of it after the test `t`. */
  async serveFor(t: TestContext, flags: readonly string[] = []): Promise<this> {
    t.after(() => this.dispose());
    await this.start(flags);
    await this.ready();
    return this;
  }

  /** Stops it gracefully. */
  async stop(): Promise<Exit | ServerEnd> {
    const running = this.#detach();
    if (running.kind === "spawned") running.child.kill("SIGTERM");
    else running.server.stop();
    return endOf(running);
  }

  async kill(): Promise<void> {
    const { stop } = this.process;
    this.#detach();
    await stop("SIGKILL");
  }

  /** Stops it the fastest way, if it is running. */
  async dispose(): Promise<void> {
    if (this.isRunning) await (this.#mode === "spawned" ? this.kill() : this.stop());
  }

  /** Waits until it exits by itself. */
  async ended(): Promise<Exit | ServerEnd> {
    const end = await endOf(this.running);
    if (this.isRunning) this.#detach();
    return end;
  }

  /** Undefined while it does not respond. */
  async status(): Promise<StatusResponse | undefined> {
    if (!this.isRunning) return undefined;
    const options = { timeoutMs: STATUS_TIMEOUT_MS };
    return (await this.client.call(MaintenanceService.status, newStatusRequest(), options)).response;
  }

  /** Waits until it serves and knows a leader. */
  ready(): Promise<StatusResponse> {
    return this.waitAlive(`${this.place.name} serves`, async () => {
      const status = await this.status();
      return status?.leader === 0n ? undefined : status;
    });
  }

  /** Waits until its process logs that it serves. Unlike `ready`, this sends no request that would count in metrics. */
  loggedReady(): Promise<true> {
    return this.waitAlive(`${this.place.name} serves`, () => this.process.output().includes(READY_LINE) || undefined);
  }

  /** Waits until /health reports no problem. Unlike `ready`, this leaves no connection open. */
  healthy(): Promise<true> {
    return this.waitAlive(`${this.place.name} is healthy`, async () => {
      const reply = await request(this.place.clientPort, "GET", "/health", { timeoutMs: 2_000 }).catch(() => undefined);
      return reply?.status === 200 || undefined;
    });
  }

  logged(text: string): Promise<true> {
    return this.wait(`${this.place.name} logs ${text}`, () => this.log.includes(text) || undefined);
  }

  /** Polls until `probe` returns a value. A failure shows the end of the log. */
  wait<T>(what: string, probe: Probe<T>): Promise<T> {
    return waitWithLogs([this], what, probe, this.#options.withinMs);
  }

  /** Like `wait`, but fails as soon as the process exits. */
  waitAlive<T>(what: string, probe: Probe<T>): Promise<T> {
    return this.wait(what, () => {
      this.assertAlive();
      return probe();
    });
  }

  assertAlive(): void {
    if (this.exitStatus !== undefined) throw new Error(`${this.place.name} exited with ${this.exitStatus}`);
  }

  lastLines(): string {
    return `--- ${this.place.name}\n${this.log.split("\n").slice(-30).join("\n")}`;
  }

  #detach(): Running {
    const { running } = this;
    this.#client?.close();
    this.#client = undefined;
    this.#running = undefined;
    return running;
  }
}

export function urlOf(port: number): string {
  return `http://127.0.0.1:${port}`;
}

/** Free ports, and a data directory in `root`. */
export async function newPlace(root: string, name: string): Promise<LabPlace> {
  return { name, clientPort: await freePort(), peerPort: await freePort(), dataDir: join(root, name) };
}

export function initialCluster(places: readonly LabPlace[]): string {
  return `--initial-cluster=${places.map(({ name, peerPort }) => `${name}=${urlOf(peerPort)}`).join(",")}`;
}

/** The flags with which a restore creates the directory of `member`, as one of `members`. */
export function restoreFlags(member: LabMember, members: readonly LabMember[] = [member]): string[] {
  const { name, dataDir } = member.place;
  const cluster = initialCluster(members.map(({ place }) => place));
  return [`--name=${name}`, `--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${member.peerUrl}`, cluster];
}

/** Runs a subcommand until it exits. This blocks the members in this process. */
export function runQuorate(...args: readonly string[]): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [SERVER_MAIN, ...args], { encoding: "utf8" });
}

/** Runs Quorate, or `program`, with exactly these flags: for subcommands, and for starts that must fail. */
export function spawnMember(flags: readonly string[], logFile: string, program: readonly string[] = QUORATE): Spawned {
  return spawnLogged([...program, ...flags], logFile);
}

export async function waitWithLogs<T>(
  members: readonly LabMember[],
  what: string,
  probe: Probe<T>,
  withinMs: number = WITHIN_MS,
): Promise<T> {
  try {
    return await waitUntil(what, withinMs, probe);
  } catch (error) {
    throw new Error([messageOf(error), ...members.map((member) => member.lastLines())].join("\n"));
  }
}

function endOf(running: Running): Promise<Exit | ServerEnd> {
  return running.kind === "spawned" ? running.exited : running.server.ended;
}

async function startInside(flags: readonly string[], lines: string[]): Promise<RunningServer> {
  // Imported late: a test that only spawns members does not load the server's modules.
  const { createConfigHost, readConfig, startServer } = await import("@quorate/server");
  const { createLogger } = await import("@quorate/telemetry");
  const reading = readConfig(flags, {}, createConfigHost("0.0.0"));
  if (reading.kind !== "run") throw new Error(reading.kind === "refuse" ? reading.message : reading.text);
  const sink = { write: (line: string): void => void lines.push(line) };
  const logger = createLogger({ level: "info", format: "json" }, { sink, wallMs: Date.now });
  return startServer(reading.config, { logger });
}
