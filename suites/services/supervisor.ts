/** The parent of the services trial: starts the workers, acts as the cluster's root user, and waits for recoveries. */
import type { ChildProcess } from "node:child_process";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@quorate/base";
import { type Client, ClientError, connect } from "@quorate/client";
import type { LabCluster, LabMember } from "@quorate/harness";
import type { InstalledCluster } from "../common/installed-cluster.ts";
import {
  ACTIVITIES,
  type Activity,
  COUNTERS,
  type Command,
  EFFECTS,
  ELECTION,
  type Memory,
  NAMESPACE,
  ORDERS,
  PASSWORD_FILE,
  PROCESSED,
  PROCESSED_COUNT,
  payloadText,
  QUEUE,
  type Report,
  registrationKey,
  STATE,
  type Status,
  TASKS,
  USER,
} from "./protocol.ts";
import type { Attempt, Observations, WorkerTotals } from "./verdict.ts";

export const WORKERS: readonly string[] = ["a", "b", "c"];
const POLL_MS = 250;
const MAX_ATTEMPTS = 5;

type Worker = {
  readonly name: string;
  readonly child: ChildProcess;
  readonly memory: Memory[];
  status: Status | undefined;
  isStopped: boolean;
};

/** What is not yet as it should be. */
type Lacking = (string | false)[];

export class Supervisor {
  readonly reports: Report[] = [];
  readonly abandoned: string[] = [];
  readonly crashedTasks: Attempt[] = [];
  maxLeases = 0;
  readonly #trial: InstalledCluster;
  readonly #cluster: LabCluster;
  readonly #db: Client;
  readonly #workers: Worker[] = [];
  #isClosing = false;

  private constructor(trial: InstalledCluster, cluster: LabCluster, db: Client) {
    this.#trial = trial;
    this.#cluster = cluster;
    this.#db = db;
  }

  static async connect(trial: InstalledCluster, cluster: LabCluster): Promise<Supervisor> {
    const limits = { connectTimeoutMs: 60_000, timeoutMs: 60_000 };
    const root = { user: "root", password: "root" };
    const db = await connect({ endpoints: trial.endpoints, namespace: NAMESPACE, ...root, ...limits });
    return new Supervisor(trial, cluster, db);
  }

  async enableAuth(): Promise<void> {
    const { auth } = this.#db;
    const steps = [
      () => auth.users.add("root", "root"),
      () => auth.users.grantRole("root", "root"),
      () => auth.roles.add(USER),
      () => auth.roles.grant(USER, "readwrite", { prefix: NAMESPACE }),
      () => auth.users.add(USER, "unused"),
      () => auth.users.grantRole(USER, USER),
      () => auth.enable(),
    ];
    for (const step of steps) await settle(step);
    await this.setPassword("first");
  }

  async setPassword(password: string): Promise<void> {
    await settle(() => this.#db.auth.users.changePassword(USER, password));
    const file = join(this.#trial.folder, PASSWORD_FILE);
    writeFileSync(`${file}.new`, password);
    renameSync(`${file}.new`, file);
  }

  /** The figures are for all workers together. */
  startWorkers(callsPerSecond: number, callBudget: number): void {
    const shares = [callsPerSecond, callBudget].map((total) => String(total / WORKERS.length));
    for (const name of WORKERS) {
      const child = this.#trial.fork("services/worker-main.ts", name, ...shares);
      const worker: Worker = { name, child, memory: [], status: undefined, isStopped: false };
      this.#workers.push(worker);
      child.on("message", (report: Report) => {
        if (report.kind === "status") worker.status = report.status;
        else if (report.kind === "memory") worker.memory.push(report.memory);
        else if (report.kind === "stopped") worker.isStopped = true;
        else this.reports.push(report);
      });
    }
  }

  get totals(): WorkerTotals[] {
    return this.#workers.map(({ name, status, memory }) => ({ name, memory, calls: 0, logins: 0, ...status }));
  }

  /** Waits until each activity has succeeded again, and all that the workers keep up is current. */
  async recovered(after: string): Promise<void> {
    const revision = await this.#mark();
    // A status from before the mark could be followed by rounds from before the fault.
    await this.#until(`the workers are current after ${after}`, () => this.#outdated(revision));
    const before = this.#workers.map(({ status }) => status?.rounds);
    const isStuck = (activity: Activity, i: number): boolean =>
      this.#workers[i]!.status?.rounds[activity] === before[i]?.[activity];
    await this.#until(`the workers continue after ${after}`, () => [
      WORKERS.every((_, i) => isStuck("lead", i)) && "nobody leads",
      ...ACTIVITIES.filter((activity) => activity !== "lead").flatMap((activity) =>
        WORKERS.map((name, i) => isStuck(activity, i) && `"${activity}" of ${name} is stuck`),
      ),
    ]);
    await this.countLeases();
  }

  /** Waits until all members serve and agree on one. The cluster's own probe has no token. */
  async leader(): Promise<LabMember> {
    let leader: LabMember | undefined;
    await this.#until("the members agree on a leader", async () => {
      const asked = this.#trial.endpoints.map((endpoint) => this.#db.maintenance.status({ endpoint }));
      const results = await Promise.allSettled(asked);
      const statuses = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
      leader = this.#cluster.members[statuses.findIndex((own) => statuses.every((s) => s.leader === own.memberId))];
      const errors = results.map((result) => result.status === "rejected" && messageOf(result.reason));
      return [...errors, leader === undefined && JSON.stringify(statuses)];
    });
    return leader!;
  }

  async countLeases(): Promise<number> {
    const { length } = await this.#db.leases.list();
    this.maxLeases = Math.max(this.maxLeases, length);
    return length;
  }

  /** Takes a worker's registration away. An outage does not: a cluster extends its leases afterwards. */
  async unregister(worker: string, how: "delete" | "revoke"): Promise<void> {
    const key = registrationKey(worker);
    const lease = how === "revoke" ? (await this.#db.get(key))?.lease : undefined;
    await settle(() => (lease === undefined ? this.#db.delete(key) : this.#db.leases.revoke(lease)));
  }

  async killConsumerWithJob(): Promise<void> {
    const child = this.#trial.fork("services/doomed-main.ts", "doomed");
    child.once("message", ({ job, task }: { job: string; task: Attempt }) => {
      this.abandoned.push(job);
      this.crashedTasks.push(task);
      child.kill("SIGKILL");
    });
    await this.#until("a fourth consumer takes a job", () => [!child.killed && "it has none"]);
  }

  async measure(): Promise<void> {
    const samples = this.#workers[0]!.memory.length;
    await this.#command("measure", ({ memory }) => memory.length > samples);
  }

  /** A slow machine gets some more time. */
  reachCalls(goal: number): Promise<void> {
    return this.#until(`${goal} calls succeed`, () => {
      const calls = this.totals.reduce((sum, worker) => sum + worker.calls, 0);
      return [calls < goal && `only ${calls} have`];
    });
  }

  /** Ends the workers, and waits until they have left nothing behind. */
  async finish(): Promise<void> {
    const db = this.#db;
    await this.#command("stop", ({ isStopped }) => isStopped);
    await this.#until("the queues drain", async () => {
      const jobs = await db.count({ prefix: `${QUEUE}/jobs/` });
      const { waiting, running, delayed } = await db.queue(TASKS).counts();
      const tasks = waiting + running + delayed;
      const hasClock = (await db.get(`${TASKS}/clock`)) !== undefined;
      return [
        jobs > 0 && `${jobs} jobs are left`,
        tasks > 0 && `${tasks} tasks are left`,
        hasClock && "a clock is left",
      ];
    });
    const revision = await this.#mark();
    await this.#until("the workers are current at the end", () => this.#outdated(revision));
    this.#isClosing = true;
    await this.#command("close", ({ child }) => child.exitCode === 0 && !child.connected);
    await this.#until("all leases end", async () => {
      const [leases, entries] = [await this.countLeases(), await db.getMany(WORKERS.map(registrationKey))];
      return [leases > 0 && `${leases} are left`, entries.some(Boolean) && "a registration is left"];
    });
  }

  async readStore(): Promise<Observations["store"]> {
    const numberAt = async (key: string): Promise<number> => Number((await this.#db.get(key))?.text() ?? 0);
    const counters = Object.fromEntries(await Promise.all(COUNTERS.map(async (key) => [key, await numberAt(key)])));
    const { entries } = await this.#db.range({ prefix: PROCESSED });
    return {
      counters,
      processed: entries.map((entry) => entry.text()),
      processedCount: await numberAt(PROCESSED_COUNT),
    };
  }

  /** Also removes the failed tasks, after which the queues must have no keys. */
  async readTasks(): Promise<Observations["tasks"]> {
    const db = this.#db;
    const under = async (prefix: string) => (await db.namespace(prefix).range({ prefix: "" })).entries;
    const failed = [];
    for await (const { id, attempts, error } of db.queue(TASKS).list("failed")) failed.push({ id, attempts, error });
    for (const { id } of failed) await settle(() => db.queue(TASKS).remove(id));
    return {
      ordered: (await under(ORDERS)).map(({ key }) => key),
      effects: (await under(EFFECTS)).map((entry) => ({
        id: entry.key,
        attempt: entry.json<number>(),
        times: entry.version,
      })),
      failed,
      crashed: this.crashedTasks,
      keysLeft: [...(await under(`${QUEUE}/`)), ...(await under(`${TASKS}/`))].map(({ key }) => key),
    };
  }

  isCompacted(): Promise<boolean> {
    return this.#db.get(PROCESSED_COUNT, { revision: 1 }).then(
      () => false,
      (error: ClientError) => error.code === "Compacted",
    );
  }

  close(): Promise<void> {
    return this.#db.close({ force: true });
  }

  /** Writes a key that each view and watch must see, and returns its revision. */
  async #mark(): Promise<number> {
    const key = `${STATE}mark`;
    await settle(() => this.#db.put(key, payloadText("mark")));
    return (await this.#db.get(key))!.modRevision;
  }

  async #outdated(revision: number): Promise<Lacking> {
    const entries = await this.#db.getMany(WORKERS.map(registrationKey));
    const leader = (await this.#db.election(ELECTION).leader())?.text();
    return this.#workers.flatMap(({ name, status }, i) => [
      entries[i]?.text() !== payloadText(name) && `the registration of ${name} is missing`,
      ...(status === undefined
        ? [`${name} has not started`]
        : [
            !status.isRegistered && `the registration of ${name} is not current`,
            !(status.isViewCurrent && status.viewRevision >= revision) && `the view of ${name} is not current`,
            status.watchRevision < revision && `the watch of ${name} is behind`,
            (leader === undefined || status.observedLeader !== leader) &&
              `${name} observes ${status.observedLeader} as the leader, which is ${leader}`,
          ]),
    ]);
  }

  #command(command: Command, isDone: (worker: Worker) => boolean): Promise<void> {
    this.#assertAlive();
    for (const { child } of this.#workers) child.send(command);
    return this.#until(`the workers ${command}`, () =>
      this.#workers.map((worker) => !isDone(worker) && `${worker.name} has not`),
    );
  }

  /** A failure names what was still lacking. */
  async #until(what: string, probe: () => Lacking | Promise<Lacking>): Promise<void> {
    let lacking: string[] = [];
    try {
      await this.#cluster.wait(what, async () => {
        this.#assertAlive();
        lacking = (await probe()).filter((item) => item !== false);
        return lacking.length === 0 || sleep(POLL_MS, undefined);
      });
    } catch (error) {
      const [first, ...logs] = messageOf(error).split("\n");
      throw new Error([`${first} (${lacking.join("; ")})`, ...logs].join("\n"));
    }
  }

  #assertAlive(): void {
    for (const member of this.#cluster.running) member.assertAlive();
    for (const { name, child } of this.#workers) {
      const status = child.exitCode ?? child.signalCode;
      if (status !== null && !(status === 0 && this.#isClosing))
        throw new Error(`worker ${name} exited with ${status}`);
    }
  }
}

/** Repeats a write whose outcome is unknown: an overloaded cluster changes its leader without any fault. */
async function settle(write: () => Promise<unknown>): Promise<void> {
  for (let attempts = 1; ; attempts++) {
    try {
      await write();
      return;
    } catch (error) {
      const code = error instanceof ClientError ? error.code : undefined;
      if (code === "AlreadyExists" && attempts > 1) return;
      if (code !== "OutcomeUnknown" || attempts === MAX_ATTEMPTS) throw error;
    }
  }
}
