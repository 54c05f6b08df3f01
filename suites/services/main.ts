/**
 * `npm run suite -- services [--seconds N --seed N --etcd PATH]`: installs the packed tarball in an empty folder.
 * There, three processes use the client as services do, with tokens of 3 s, through leader kills and a full restart.
 * Exits with 1 on a lost job, a wrong count, a missing registration, an unexpected error or a growing heap. The user
 * lacks the root role. Consumers are killed too, and the password changes during the run.
 */
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { messageOf, Prng } from "@quorate/base";
import type { LabCluster } from "@quorate/harness";
import { drawSeed } from "@quorate/testkit";
import { conclude, InstalledCluster } from "../common/installed-cluster.ts";
import { nowMs, TOKEN_SECONDS, VALUE_TTL } from "./protocol.ts";
import { Supervisor, WORKERS } from "./supervisor.ts";
import { findingsOf, type Observations, reportedProblems } from "./verdict.ts";

/** In ten minutes the workers aim at 1.2 million calls, of which a million must succeed. */
const CALLS_PER_SECOND = 2_000;
const REQUIRED_PART = 5 / 6;
/** Longer than every token and lease. */
const OUTAGE_SECONDS = VALUE_TTL + 3;
/** The password changes after every fifth fault. */
const ROTATE_EVERY = 5;

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "600" },
    seed: { type: "string", default: `${drawSeed()}` },
    etcd: { type: "string" },
  },
});
const [seconds = 0, seed = 0] = [values.seconds, values.seed].map(Number);
if (!Number.isSafeInteger(seconds) || seconds < 1) throw new Error("--seconds needs a positive whole number");
if (!Number.isSafeInteger(seed)) throw new Error("--seed needs a whole number");
const goals = {
  calls: Math.round(seconds * CALLS_PER_SECOND * REQUIRED_PART),
  // Outages and stalls need no logins.
  logins: Math.floor(seconds / TOKEN_SECONDS / 3),
};

class Faults {
  readonly rotations: Observations["rotations"][number][] = [];
  kills = 0;
  restarts = 0;
  slowestSeconds = 0;
  readonly #cluster: LabCluster;
  readonly #supervisor: Supervisor;
  readonly #prng = new Prng(seed);
  readonly #startMs = nowMs();

  constructor(cluster: LabCluster, supervisor: Supervisor) {
    this.#cluster = cluster;
    this.#supervisor = supervisor;
  }

  /** However short the run, it has a leader kill and then a restart. The heaps are warm after a fifth of it. */
  async run(): Promise<void> {
    const supervisor = this.#supervisor;
    let isMeasured = false;
    for (let n = 0, due = 10; due < seconds || this.restarts === 0; n++) {
      await supervisor.killConsumerWithJob();
      await this.#calmUntil(Math.min(due, seconds));
      due = this.#elapsed + 20 + this.#prng.below(11);
      if (n > 0 && this.restarts === 0 && due > seconds / 2) await this.#restart();
      else await this.#killLeader();
      await this.#disturb(n);
      if (isMeasured || due < seconds / 5) continue;
      await supervisor.measure();
      isMeasured = true;
    }
    await this.#calmUntil(seconds);
    await supervisor.reachCalls(goals.calls);
    await supervisor.measure();
  }

  get #elapsed(): number {
    return (nowMs() - this.#startMs) / 1_000;
  }

  async #calmUntil(second: number): Promise<void> {
    while (this.#elapsed < second) await Promise.all([sleep(1_000), this.#supervisor.countLeases()]);
  }

  async #killLeader(): Promise<void> {
    const leader = await this.#supervisor.leader();
    await leader.kill();
    await this.#recover(`leader kill ${++this.kills}`);
    await this.#cluster.boot(leader);
    await this.#supervisor.leader();
  }

  async #restart(): Promise<void> {
    const cluster = this.#cluster;
    await Promise.all(cluster.members.map((member) => member.kill()));
    await sleep(OUTAGE_SECONDS * 1_000);
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    await this.#supervisor.leader();
    this.restarts++;
    await this.#recover("the full restart");
  }

  /** What an operator may do: removes a registration, and sometimes changes the password. */
  async #disturb(n: number): Promise<void> {
    const [supervisor, fromMs] = [this.#supervisor, nowMs()];
    const rotates = n % ROTATE_EVERY === 0;
    if (rotates) await supervisor.setPassword(`password ${n}`);
    await supervisor.unregister(this.#prng.pick(WORKERS), n % 2 === 0 ? "revoke" : "delete");
    await supervisor.recovered(`a removed registration${rotates ? " and a new password" : ""}`);
    if (rotates) this.rotations.push({ fromMs, toMs: nowMs() });
  }

  async #recover(fault: string): Promise<void> {
    const began = this.#elapsed;
    await this.#supervisor.recovered(fault);
    const took = this.#elapsed - began;
    this.slowestSeconds = Math.max(this.slowestSeconds, took);
    console.log(`${began.toFixed(0)} s: ${fault}; all was current and had continued after ${took.toFixed(1)} s`);
  }
}

function memberFlags(folder: string): string[] {
  const key = join(folder, "token.key");
  writeFileSync(key, randomBytes(32).toString("hex"));
  return [
    // Unlike a simple token, a JWT expires while it is in use.
    `--auth-token=jwt,sign-method=HS256,priv-key=${key},ttl=${TOKEN_SECONDS}s`,
    "--bcrypt-cost=4",
    "--auto-compaction-mode=periodic",
    "--auto-compaction-retention=10s",
  ];
}

/** Returns the problems. */
async function run(cluster: LabCluster, supervisor: Supervisor): Promise<string[]> {
  await supervisor.enableAuth();
  supervisor.startWorkers(CALLS_PER_SECOND, seconds * CALLS_PER_SECOND);
  await supervisor.recovered("their start");
  const faults = new Faults(cluster, supervisor);
  await faults.run();
  await supervisor.finish();
  const { reports, totals: workers, abandoned, maxLeases } = supervisor;
  const { kills, restarts, rotations, slowestSeconds } = faults;
  const store = await supervisor.readStore();
  const tasks = await supervisor.readTasks();
  const findings = findingsOf({ reports, workers, abandoned, rotations, maxLeases, store, tasks, goals });
  console.log(`faults: ${kills} leader kills, ${restarts} full restart, ${rotations.length} new passwords`);
  console.log(
    `registrations, views, watches and the leader: current after each, within ${slowestSeconds.toFixed(1)} s`,
  );
  for (const { figures } of findings) console.log(figures);
  const problems = findings.flatMap((finding) => finding.problems);
  return (await supervisor.isCompacted()) ? problems : [...problems, "the cluster was never compacted"];
}

console.log(`seed=${seed}`);
const trial = new InstalledCluster();
let supervisor: Supervisor | undefined;
try {
  const cluster = await trial.start(memberFlags(trial.folder), values.etcd && resolve(values.etcd));
  supervisor = await Supervisor.connect(trial, cluster);
  conclude(await run(cluster, supervisor), "no job lost, no count wrong, every registration present, flat heaps");
} catch (error) {
  // What the workers have reported often explains why the run could not end.
  const reported = supervisor === undefined ? [] : reportedProblems(supervisor.reports);
  conclude([messageOf(error), ...reported], "");
} finally {
  await supervisor?.close();
  await trial.stop();
}
