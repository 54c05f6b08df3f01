/** Runs the steps of a script on one system: substitutes its values, starts the programs, and formats their results. */

import { LabClient } from "@quorate/harness";
import {
  ClusterService,
  KVService,
  LeaseService,
  type MemberListResponse,
  type Method,
  newMemberListRequest,
} from "@quorate/proto";
import {
  type Command,
  type CommandResult,
  commandOutput,
  request,
  runCommand,
  startCommand,
  until,
} from "@quorate/testkit";
import type { Falsifier } from "../../common/falsifier.ts";
import type { Reference } from "../../common/reference.ts";
import type { System } from "../../common/system.ts";
import { formsOfId, type Known, normalise } from "./normalise.ts";
import type { Step } from "./script.ts";

const UNTIL_MS = 10_000;
const RETRY_MS = 30_000;
const RETRY_AGAIN_MS = 100;
const LEASE_OR_MEMBER = /lease ([0-9a-f]{16})|Member +([0-9a-f]+) |"ID"(?: :|:) ?(\d+)/;
/** Metrics of the Go runtime and its HTTP library, which say nothing about a server, and Quorate's own. */
const FOREIGN_METRIC = /^(go|promhttp|process|quorate)_/;
/** Metrics added after 3.5, those of etcd's v2 store, and those that appear with their first observation. */
const OTHER_METRICS: ReadonlySet<string> = new Set([
  "etcd_debugging_server_watch_send_loop_control_stream_duration_seconds",
  "etcd_debugging_server_watch_send_loop_progress_duration_seconds",
  "etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds",
  "etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds",
  "etcd_debugging_store_reads_total",
  "etcd_debugging_store_writes_total",
  "etcd_network_known_peers",
  "etcd_network_server_stream_failures_total",
  "etcd_server_apply_duration_seconds",
  "etcd_server_feature_enabled",
  "etcd_server_range_duration_seconds",
  "etcd_server_request_duration_seconds",
]);

/** What "-w protobuf" prints, by command. */
const MESSAGES: Readonly<Record<string, Pick<Method<never, unknown>, "decodeResponse">>> = {
  get: KVService.range,
  put: KVService.put,
  del: KVService.deleteRange,
  txn: KVService.txn,
  compaction: KVService.compact,
  member: ClusterService.memberList,
  lease: LeaseService.leaseGrant,
};

export class Session {
  readonly system: System;
  readonly #reference: Reference;
  readonly #falsifier: Falsifier | undefined;
  readonly #values = new Map<string, string>();
  readonly #known: Known[] = [];
  readonly #beside = new Map<string, Command>();

  private constructor(system: System, reference: Reference, falsifier: Falsifier | undefined) {
    this.system = system;
    this.#reference = reference;
    this.#falsifier = falsifier;
  }

  /** A session that knows the ids of the system's cluster and members. */
  static async open(system: System, reference: Reference, falsifier?: Falsifier): Promise<Session> {
    const session = new Session(system, reference, falsifier);
    await session.#learn();
    return session;
  }

  /**
   * Runs a step, and returns its whole result as text; undefined if there is nothing to compare.
   * @throws on a timeout.
   */
  async perform(step: Step): Promise<string | undefined> {
    const words = step.words.map((word) => this.#fill(word));
    switch (step.action) {
      case "tool":
        return this.#tool(step, words);
      case "http":
        return this.#http(step, words);
      case "revision":
        this.#values.set(words[0] ?? "", String((await this.#revision()) + 1));
        return undefined;
      case "bg": {
        const [name = "", ...args] = words;
        const options = { cwd: this.system.root, timeoutMs: 2 * UNTIL_MS };
        this.#beside.set(name, startCommand(this.#reference.etcdctl, this.#args(args), options));
        return undefined;
      }
      case "until": {
        const [name = "", text = "", times = "1"] = words;
        const { stdout } = this.#besideCalled(name);
        const isPrinted = (): boolean => stdout().split(text.replaceAll("\\n", "\n")).length > Number(times);
        await until(isPrinted, () => `${name} to print "${text}" ${times} times; it printed:\n${stdout()}`, UNTIL_MS);
        return undefined;
      }
      case "stop": {
        const { child, result } = this.#besideCalled(words[0] ?? "");
        child.kill("SIGINT");
        return this.#text(step, ["etcdctl"], await result);
      }
      case "system":
        return this.#change(words);
      default:
        throw step.action satisfies never;
    }
  }

  async #tool(step: Step, words: readonly string[]): Promise<string> {
    const [tool, ...args] = words;
    const binary = tool === "etcdutl" ? this.#reference.etcdutl : this.#reference.etcdctl;
    const all = tool === "etcdutl" ? args : this.#args(args);
    const deadline = performance.now() + RETRY_MS;
    for (;;) {
      const outcome = await runCommand(binary, all, { cwd: this.system.root, stdin: step.stdin });
      const isOver = step.retryWhile === undefined || !outcome.stderr.includes(step.retryWhile);
      if (isOver || performance.now() > deadline) return this.#text(step, words, outcome);
      await new Promise((resolve) => setTimeout(resolve, RETRY_AGAIN_MS));
    }
  }

  async #http(step: Step, [method = "GET", path = "/"]: readonly string[]): Promise<string> {
    const isNames = method === "NAMES";
    const reply = await request(this.system.port, isNames ? "GET" : method, path);
    const body = isNames ? namesOfMetrics(reply.body) : reply.body;
    const type = isNames ? "" : String(reply.headers["content-type"]);
    return normalise(`${reply.status} ${type}\n${body}`, this.#known, step.rules);
  }

  #text(step: Step, words: readonly string[], { stdout, stdoutBytes, stderr, exitCode }: CommandResult): string {
    const isBinary = words.includes("protobuf") || words.includes("--write-out=protobuf");
    const printed = isBinary && exitCode === 0 ? describeMessage(words[1] ?? "", stdoutBytes) : stdout;
    if (step.capture !== undefined) this.#capture(step.capture, printed, stderr);
    const show = (text: string): string =>
      normalise(`exit ${exitCode}\nstdout:\n${text}\nstderr:\n${stderr}`, this.#known, step.rules);
    const falsified = this.#falsifier?.text(printed);
    if (falsified === undefined) return show(printed);
    if (show(falsified) === show(printed))
      this.#falsifier?.missed.push(`${step.text}\n    ${printed}\n    ${falsified}`);
    return show(falsified);
  }

  /** Stores the id in an output in a variable. */
  #capture(name: string, printed: string, stderr: string): void {
    const [, lease, member, decimal] = LEASE_OR_MEMBER.exec(printed) ?? [];
    const text = decimal ?? (lease ?? member)?.replace(/^/, "0x");
    if (text === undefined) throw new Error(`no id in the output: ${printed}${stderr}`);
    this.#values.set(name, BigInt(text).toString(16));
    this.#known.push(...formsOfId(BigInt(text), `<${name}>`));
  }

  #args(args: readonly string[]): string[] {
    const isAimed = args.some((word) => word.startsWith("--endpoints"));
    return isAimed ? [...args] : [`--endpoints=127.0.0.1:${this.system.port}`, ...args];
  }

  #besideCalled(name: string): Command {
    const running = this.#beside.get(name);
    if (running === undefined) throw new Error(`nothing called ${name} runs`);
    return running;
  }

  #fill(word: string): string {
    return word.replaceAll(/\$([A-Z]+[0-9]*)/g, (all, name: string) => this.#values.get(name) ?? all);
  }

  async #change([what, name = ""]: readonly string[]): Promise<string | undefined> {
    let said: string | undefined;
    if (what === "reserve") await this.system.place();
    else if (what === "start") await this.system.startMember(this.system.member(name), this.system.members);
    else if (what === "lead") await this.#lead(name);
    else if (what === "leaving") this.system.mayEnd(name);
    else if (what === "ends") said = `${name} ended with ${await this.system.ended(name)}`;
    else throw new Error(`system ${what}: no such thing`);
    await this.#learn();
    return said;
  }

  /** Moves the leadership to a member. */
  async #lead(name: string): Promise<void> {
    const target = this.#values.get(name.toUpperCase()) ?? "";
    await commandOutput(this.#reference.etcdctl, [`--endpoints=${this.system.endpoints}`, "move-leader", target]);
  }

  /** Collects the texts that are specific to this system: ids, ports, folder. */
  async #learn(): Promise<void> {
    const { header, members } = await LabClient.with(this.system.port, (client) =>
      client.ok(ClusterService.memberList, newMemberListRequest()),
    );
    this.#known.push(...formsOfId(header?.clusterId ?? 0n, "<cluster>"), [this.system.root, "<root>"]);
    this.#learnPlaces(members);
    this.#values.set("EPS", this.system.endpoints);
    this.#values.set("DIR", this.system.root);
  }

  #learnPlaces(members: MemberListResponse["members"]): void {
    this.system.members.forEach(({ place: { name, clientPort, peerPort }, clientUrl, peerUrl }, i) => {
      this.#known.push([`127.0.0.1:${clientPort}`, `<client-${i + 1}>`], [`127.0.0.1:${peerPort}`, `<peer-${i + 1}>`]);
      this.#values.set(`EP${i + 1}`, `127.0.0.1:${clientPort}`);
      this.#values.set(`URL${i + 1}`, clientUrl);
      this.#values.set(`PEER${i + 1}`, peerUrl);
      const id = members.find((member) => member.peerURLs.includes(peerUrl))?.ID;
      if (id === undefined) return;
      this.#known.push(...formsOfId(id, `<${name}>`));
      this.#values.set(name.toUpperCase(), id.toString(16));
    });
  }

  async #revision(): Promise<number> {
    const { stdout } = await runCommand(this.#reference.etcdctl, this.#args(["get", "x", "-w", "json"]));
    return Number(/"revision":(\d+)/.exec(stdout)?.[1]);
  }
}

function describeMessage(command: string, bytes: Uint8Array): string {
  const message = MESSAGES[command]?.decodeResponse(bytes);
  return JSON.stringify(message, (_, value: unknown) => {
    if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
    return typeof value === "bigint" ? String(value) : value;
  });
}

function namesOfMetrics(body: string): string {
  const types = [...body.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => `${name} ${type}`);
  return types
    .filter((line) => !FOREIGN_METRIC.test(line) && !OTHER_METRICS.has(line.split(" ")[0] ?? ""))
    .sort()
    .join("\n");
}
