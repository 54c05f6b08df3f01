/**
 * `npm run suite -- failover [--kills N] [--without-lock]`: installs the packed tarball in an empty folder. There, three
 * processes share a lock-protected counter and a watch while the leader of three members is killed and restarted 20
 * times. Exits with 1 on a lost update, a gap or a duplicate, as it must `--without-lock`.
 */
import type { ChildProcess } from "node:child_process";
import { parseArgs } from "node:util";
import { connect } from "@quorate/client";
import type { LabCluster, LabMember } from "@quorate/harness";
import { conclude, InstalledCluster } from "../common/installed-cluster.ts";
import { type Attempt, type Change, type Observations, problemsOf, summaryOf } from "./counter-check.ts";
import type { WorkerReport } from "./counter-worker-main.ts";

/** Each worker must succeed this often before and after each kill. */
const INCREMENTS = 5;

const { values } = parseArgs({
  options: { kills: { type: "string", default: "20" }, "without-lock": { type: "boolean", default: false } },
});
const kills = Number(values.kills);
if (!Number.isSafeInteger(kills) || kills < 0) throw new Error("--kills needs a whole number");

class Worker {
  readonly child: ChildProcess;
  readonly attempts: Attempt[] = [];
  readonly seen: Change[] = [];
  acknowledged = 0;
  isDone = false;
  onWrite: (() => void) | undefined;

  constructor(trial: InstalledCluster, name: string) {
    const mode = values["without-lock"] ? "without-lock" : "with-lock";
    this.child = trial.fork("failover/counter-worker-main.js", name, mode);
    this.child.on("message", (report: WorkerReport) => {
      if ("change" in report) this.seen.push(report.change);
      else if ("attempt" in report) this.attempts.push(report.attempt);
      else if (report.step === "done") this.isDone = true;
      else this.onWrite?.();
      if ("attempt" in report && report.attempt.outcome === "acknowledged") this.acknowledged++;
    });
  }
}

/** Reads the history from a quiet cluster. */
async function historyAt(endpoints: readonly string[]): Promise<Change[]> {
  const db = await connect({ endpoints, connectTimeoutMs: 60_000, timeoutMs: 60_000 });
  const last = (await db.get("counter"))?.modRevision;
  const history: Change[] = [];
  for await (const event of db.watch({ key: "counter", fromRevision: 1 })) {
    history.push({ ...event.json<Change>(), version: event.version, revision: event.modRevision });
    if (event.modRevision === last) break;
  }
  await db.close();
  return history;
}

async function killAtNextWrite(leader: LabMember, worker: Worker): Promise<void> {
  const { child } = leader.process;
  worker.onWrite = () => child.kill("SIGKILL");
  await leader.wait("a worker writes", () => child.killed || undefined);
}

async function run(trial: InstalledCluster, cluster: LabCluster): Promise<Observations> {
  const workers = ["a", "b", "c"].map((name) => new Worker(trial, name));
  const untilAll = (what: string, holds: (worker: Worker, i: number) => boolean): Promise<boolean> =>
    cluster.wait(what, () => {
      if (workers.some(({ child }) => !child.connected)) throw new Error("a worker has exited");
      return workers.every(holds) || undefined;
    });
  const progress = (): Promise<boolean> => {
    const goals = workers.map(({ acknowledged }) => acknowledged + INCREMENTS);
    return untilAll("each worker increments the counter", ({ acknowledged }, i) => acknowledged >= goals[i]!);
  };
  await progress();
  for (let kill = 1; kill <= kills; kill++) {
    const leader = await cluster.leader();
    await progress();
    // Every second kill aims at an increment, because few others would make an outcome unknown.
    if (kill % 2 === 0) await killAtNextWrite(leader, workers[0]!);
    const killedMs = performance.now();
    await leader.kill();
    await progress();
    const seconds = ((performance.now() - killedMs) / 1_000).toFixed(1);
    console.log(`kill ${kill}: ${leader.place.name}; all workers continued after ${seconds} s`);
    await cluster.boot(leader);
    await leader.ready();
  }
  for (const { child } of workers) child.send("stop");
  await untilAll("the workers stop", ({ isDone }) => isDone);
  const history = await historyAt(trial.endpoints);
  await untilAll("each watch is complete", ({ seen }) => (seen.at(-1)?.version ?? 0) >= history.length);
  return { history, attempts: workers.flatMap(({ attempts }) => attempts), watches: workers.map(({ seen }) => seen) };
}

const trial = new InstalledCluster();
try {
  const observations = await run(trial, await trial.start());
  console.log(summaryOf(observations));
  conclude(problemsOf(observations), "no lost update, gap or duplicate");
} finally {
  await trial.stop();
}
