/**
 * A member inside another program, for tests and for services that want their store in-process. It accepts and
 * validates the flags of `bin/quorate`. It never prints or exits the process; `ended` reports why it stopped.
 */
import { isAbsolute, sep } from "node:path";
import { updateMember } from "@quorate/api";
import { hasCode, messageOf, parseMemberUrl } from "@quorate/base";
import type { Client } from "@quorate/client";
import { createLogger, type StructuredLogger } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import { flagNamed } from "../config/flags.ts";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { startServer } from "../node-start-server.ts";
import type { RunningServer, ServerDeps, ServerEnd } from "../running-server.ts";
import {
  type EmbeddedClientOptions,
  type EmbeddedMember,
  EmbedError,
  type MemberEnd,
  type StartOptions,
} from "./embedded.ts";
import { clearStore } from "./node-clear-store.ts";
import { freePort } from "./node-free-port.ts";
import type { PeerNetwork } from "./node-peer-network.ts";
import { tempDir } from "./node-temp-dir.ts";
import { OwnedClients } from "./owned-clients.ts";

const LOCALHOST = "127.0.0.1";
/** Another process may take a free port before the member listens on it. */
const MAX_TRIES = 10;

/** Flags that are set through options, and so are refused in `flags`. */
const OWN_FLAGS: Readonly<Record<string, string>> = {
  name: "name",
  "data-dir": "dataDir",
  "listen-client-urls": "host and clientPort",
  "advertise-client-urls": "host and clientPort",
  "listen-peer-urls": "host and peerPort",
  "initial-advertise-peer-urls": "host and peerPort",
};

/** Retries `start` if a port that was picked as free has been taken. */
export async function onFreePorts<T>(isDrawn: boolean, start: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await start();
    } catch (error) {
      if (!isDrawn || tries === MAX_TRIES || !hasCode(error, "ListenFailed")) throw error;
    }
  }
}

/** Runs `start`, and closes the members if it fails. */
export async function closedOnFailure(members: readonly HostedMember[], start: () => Promise<void>): Promise<void> {
  try {
    await start();
  } catch (error) {
    await Promise.all(members.map((member) => member.close()));
    throw error;
  }
}

/** A member's advertised URLs. */
export type Place = { readonly clientUrl: string; readonly peerUrl: string };

export async function placeOf({ host = LOCALHOST, clientPort, peerPort, flags = {} }: StartOptions): Promise<Place> {
  const url = async (port: number | undefined, certificate: string, generated: string): Promise<string> => {
    const isSecure = flags[certificate] !== undefined || String(flags[generated]) === "true";
    const scheme = isSecure ? "https" : "http";
    return `${scheme}://${host.includes(":") ? `[${host}]` : host}:${Number(port) || (await freePort(host))}`;
  };
  const clientUrl = await url(clientPort, "cert-file", "auto-tls");
  return { clientUrl, peerUrl: await url(peerPort, "peer-cert-file", "peer-auto-tls") };
}

/** What the members of `startCluster` share. */
type Shared = { readonly initialCluster: string; readonly network: PeerNetwork };

export class HostedMember implements EmbeddedMember {
  readonly name: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  readonly #config: Config;
  readonly #logger: StructuredLogger;
  readonly #isTemporary: boolean;
  /**
   * Whether writes may skip fsync. They may if the data is temporary and the cluster has no members outside this
   * process.
   */
  readonly #isDisposable: boolean;
  readonly #removeData: () => void;
  readonly #wrapDialer: ServerDeps["wrapDialer"];
  readonly #clients: OwnedClients;
  #server: RunningServer | undefined;
  /** Set while a server is being started. */
  #opening: Promise<void> | undefined;
  /** How the current server was told to exit. */
  #exit: "stopped" | "killed" | undefined;
  #isClosed = false;
  #ended: Promise<MemberEnd> = Promise.resolve({ reason: "stopped" });

  constructor(options: StartOptions, { clientUrl, peerUrl }: Place, shared?: Shared) {
    const { name = "default", dataDir, flags = {}, log } = options;
    this.name = name;
    this.clientUrl = clientUrl;
    this.peerUrl = peerUrl;
    const folder = dataDir === undefined ? tempDir() : { path: dataDir, remove: () => {} };
    this.dataDir = folder.path;
    this.#isTemporary = dataDir === undefined;
    this.#removeData = folder.remove;
    try {
      this.#config = configOf({
        "initial-cluster": shared?.initialCluster ?? `${name}=${peerUrl}`,
        ...checkedFlags(flags),
        name,
        "data-dir": absolute(folder.path),
        "listen-client-urls": clientUrl,
        "advertise-client-urls": clientUrl,
        "listen-peer-urls": peerUrl,
        "initial-advertise-peer-urls": peerUrl,
      });
    } catch (error) {
      folder.remove();
      throw error;
    }
    const { walDir, join, discovery } = this.#config;
    const isAlone = flags["initial-cluster"] === undefined && join === undefined && discovery === undefined;
    this.#isDisposable = this.#isTemporary && walDir === undefined && isAlone;
    const level = log === undefined ? "fatal" : this.#config.log.level;
    this.#logger = createLogger(
      { level, format: "json" },
      { sink: { write: (line) => log?.(line.trimEnd()) }, wallMs: Date.now },
    );
    this.#wrapDialer = shared && ((dialer) => shared.network.attach(peerUrl, dialer));
    this.#clients = new OwnedClients([clientUrl], this.isSelfSigned);
  }

  get isSelfSigned(): boolean {
    return this.#config.clientTls?.own !== undefined;
  }

  get isRunning(): boolean {
    return this.#server !== undefined && this.#exit === undefined;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get endpoint(): string {
    return this.clientUrl.replace(/^https?:\/\//, "");
  }

  get ended(): Promise<MemberEnd> {
    return this.#ended;
  }

  /** @throws EmbedError `Ended` if the member is not running. */
  get server(): RunningServer {
    if (this.#server === undefined) throw new EmbedError("Ended", `the member ${this.name} does not run`);
    return this.#server;
  }

  async start(): Promise<void> {
    await this.open();
    const end = await Promise.race([this.server.ready, this.#ended]);
    if (end === undefined) return this.#updatePeerUrl();
    const why = end.reason === "failed" ? `: ${messageOf(end.error)}` : "";
    throw new EmbedError("Ended", `the member ${this.name} ended before it served${why}`, end);
  }

  /** Starts the member without waiting for a quorum. */
  open(): Promise<void> {
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  async #open(): Promise<void> {
    if (this.isRunning) return;
    this.#isClosed = false;
    // The previous server holds the ports and the directory until it has exited.
    await this.#ended;
    const deps = { logger: this.#logger, wrapDialer: this.#wrapDialer, isDisposable: this.#isDisposable };
    const server = await startServer(this.#config, { ...deps, acceptsOtherPeerUrls: true });
    this.#server = server;
    this.#exit = undefined;
    this.#ended = server.ended.then((end) => {
      this.#server = undefined;
      return end.kind === "stopped" ? { reason: this.#exit ?? "stopped" } : memberEnd(end);
    });
  }

  /** Updates this member's peer URL in the member list, because a reused data directory may run on a new port. */
  async #updatePeerUrl(): Promise<void> {
    const { member } = this.server;
    const listed = member.machine.parts.cluster.members.get(member.memberId);
    const peerUrl = parseMemberUrl(this.peerUrl);
    if (listed === undefined || "problem" in peerUrl) return;
    const { text } = peerUrl.value;
    // Keep the listed URL if there are peers. They may have been given another address on purpose, such as a proxy's.
    if (listed.peerUrls.includes(text) || member.machine.parts.cluster.members.size > 1) return;
    const failure = await new Promise((done) => updateMember(member, { ...listed, peerUrls: [text] }, done));
    if (failure !== undefined) this.#logger.warn("failed to update the peer URL", { error: messageOf(failure) });
  }

  client(options: EmbeddedClientOptions = {}): Client {
    if (this.#isClosed) throw new EmbedError("Ended", `the member ${this.name} is closed`);
    return this.#clients.create(options);
  }

  async clear(): Promise<void> {
    return clearStore(this.server.member);
  }

  stop(): Promise<void> {
    return this.#end("stop");
  }

  kill(): Promise<void> {
    return this.#end("kill");
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    // A member whose data is discarded need not release its clients' locks, transfer leadership or finish calls.
    const canRelease = !this.#isTemporary && this.isRunning && this.server.member.raft.lead !== 0n;
    await this.#clients.close({ force: !canRelease });
    await this.#end(this.#isTemporary ? "abandon" : "stop");
    this.#removeData();
  }

  /** Tells the server to exit, synchronously unless it is still starting. A failed start is reported by `start`. */
  async #end(how: "stop" | "abandon" | "kill"): Promise<void> {
    if (this.#opening !== undefined) await this.#opening.catch(() => {});
    if (this.#exit !== "killed") this.#exit = how === "kill" ? "killed" : "stopped";
    this.#server?.[how]();
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function memberEnd(end: ServerEnd): MemberEnd {
  if (end.kind !== "failed") return { reason: end.kind };
  return { reason: "failed", error: end.error instanceof Error ? end.error : new Error(messageOf(end.error)) };
}

function checkedFlags(flags: NonNullable<StartOptions["flags"]>): NonNullable<StartOptions["flags"]> {
  for (const name of Object.keys(flags)) {
    const option = Object.hasOwn(OWN_FLAGS, name) ? OWN_FLAGS[name] : undefined;
    if (option !== undefined) throw new EmbedError("BadOption", `the flag ${name} is given by the option ${option}`);
    if (flagNamed(name) === undefined) throw new EmbedError("BadOption", `there is no flag ${JSON.stringify(name)}`);
  }
  return flags;
}

/** The host may change its working directory later. Unlike `resolve`, this keeps a ".." after a symbolic link. */
function absolute(path: string): string {
  return isAbsolute(path) ? path : process.cwd() + sep + path;
}

function configOf(flags: NonNullable<StartOptions["flags"]>): Config {
  const argv = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const reading = readConfig(argv, {}, createConfigHost(""));
  if (reading.kind === "run")
    return { ...reading.config, walDir: reading.config.walDir && absolute(reading.config.walDir) };
  throw new EmbedError("BadOption", reading.kind === "refuse" ? reading.message : reading.text);
}
