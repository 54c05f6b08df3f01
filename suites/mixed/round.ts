/**
 * One round: three members of etcd become three of Quorate and three of etcd again, under load and incidents. Then the
 * simulator's checkers validate what the clients saw against the members' WALs.
 */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf, Prng } from "@quorate/base";
import { encodeUtf8, newRangeRequest } from "@quorate/proto";
import { createWorkload, describeRule, explain, Recorder, type SimOptions, validateHistory } from "@quorate/sim";
import { MixedCluster } from "./cluster.ts";
import { CommittedLog } from "./committed-log.ts";
import { describeHistory } from "./describe-history.ts";
import { PLAYS } from "./incidents.ts";
import type { Sides } from "./lines.ts";
import { countSnapshots, findPanics, type MemberLog, readLogs } from "./logs.ts";
import { Operator } from "./operator.ts";
import type { Change, RoundPlan } from "./plan.ts";
import { RealTime, RealWorld } from "./real-world.ts";
import type { Scene } from "./scene.ts";
import { countWrites, NOTHING, type Tally } from "./tally.ts";

export type Outcome = {
  readonly tally: Tally;
  /** What went wrong, in order; empty if the round passed. */
  readonly problems: readonly string[];
  /** Where logs and history are kept, after a failure or with `--keep`. */
  readonly folder: string | undefined;
};

const LOAD = {
  clients: 6,
  rate: 120,
  keys: 24,
  watchers: 3,
  timeoutMs: 3_000,
  maxOperations: Number.POSITIVE_INFINITY,
};
/** Leases are timed by this machine's clock, which all members share; only late responses count. */
const LEASES = { maxClockRate: 1, toleranceMs: 1_000, minTtlSeconds: 1, extendMs: 500 };
const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

export type RoundOptions = {
  readonly plan: RoundPlan;
  readonly line: string;
  readonly sides: Sides;
  /** Keep logs and history even if the round passes. */
  readonly isKept: boolean;
};

export async function runRound({ plan, line, sides, isKept }: RoundOptions): Promise<Outcome> {
  const time = new RealTime();
  const history = new Recorder(time);
  const log = new CommittedLog(history);
  const cluster = await MixedCluster.start({ sides, onEnded: (dataDir) => log.read(dataDir) });
  const round = new Round({ plan, line, isKept, cluster, time, history, log });
  try {
    return await round.run();
  } finally {
    time.stop();
    await cluster.system.stop();
  }
}

type Parts = {
  readonly plan: RoundPlan;
  readonly line: string;
  readonly isKept: boolean;
  readonly cluster: MixedCluster;
  readonly time: RealTime;
  readonly history: Recorder;
  readonly log: CommittedLog;
};

class Round {
  readonly #parts: Parts;
  readonly #workload: SimOptions["workload"];
  readonly #scene: Scene;
  readonly #led = { etcd: 0, quorate: 0 };
  /** A readable list of what happened. */
  readonly #story: string[] = [];

  constructor(parts: Parts) {
    const { plan, line, cluster, time, history } = parts;
    this.#parts = parts;
    this.#workload = { ...LOAD, profile: plan.profile };
    const random = new Prng(plan.seed).fork("clients");
    const endpoints = () => cluster.seats.map(({ id, side, place }) => ({ id, side, clientPort: place.clientPort }));
    const world = new RealWorld({ time, history, random, endpoints });
    const operator = new Operator(world, random.fork("operator"));
    this.#scene = { cluster, world, history, operator, random: random.fork("incidents"), line };
  }

  async run(): Promise<Outcome> {
    const problems: string[] = [];
    try {
      await this.#live();
    } catch (error) {
      problems.push(`${this.#story.at(-1)}: ${messageOf(error)}`);
    }
    const { cluster, log, history } = this.#parts;
    const logs = readLogs(cluster.system.root);
    problems.push(...findPanics(logs));
    let lost = 0;
    if (problems.length === 0) {
      const found = this.#testAll();
      lost = found.filter((problem) => problem.includes("lost write")).length;
      problems.push(...log.problems, ...found);
    }
    const tally: Tally = {
      ...NOTHING,
      ...countWrites(history),
      rounds: 1,
      changes: cluster.changes,
      hashes: cluster.hashes,
      led: this.#led,
      snapshots: countSnapshots(logs),
      lost,
    };
    const isKept = this.#parts.isKept || problems.length > 0;
    return { tally, problems, folder: isKept ? this.#keep(problems, logs) : undefined };
  }

  /** The migration and its way back, under load. Afterwards all members are stopped, with equal data. */
  async #live(): Promise<void> {
    const { plan, cluster, time } = this.#parts;
    const { world } = this.#scene;
    const workload = createWorkload(world, this.#workload);
    workload.start();
    for (const { incidents, change } of plan.stages) {
      for (const { kind, side } of incidents) {
        this.#tell(`${kind} (${side})`);
        await PLAYS[kind](this.#scene, side);
      }
      await this.#compare();
      if (change !== undefined) await this.#change(change);
    }
    this.#tell("the load ends");
    workload.stop();
    await cluster.wait("all clients have their answers", async () => (workload.isIdle ? true : undefined));
    await this.#scene.operator.ask({ kind: "range", request: newRangeRequest(ALL) });
    await this.#compare();
    const [status] = await cluster.statuses();
    const revision = status?.header?.revision ?? 0;
    await cluster.wait(`all watchers have come to revision ${revision}`, async () =>
      cluster.running.some(({ id }) => workload.isWatchBehind(id, revision)) ? undefined : true,
    );
    const applied = await cluster.caughtUp();
    time.stop();
    world.close();
    this.#tell("the members end");
    for (const seat of [...cluster.running]) {
      await cluster.end(seat, "SIGKILL");
      this.#parts.log.read(seat.place.dataDir, applied);
    }
  }

  async #change({ member, to, way }: Change): Promise<void> {
    const { cluster } = this.#parts;
    const seat = cluster.of(to === "etcd" ? "quorate" : "etcd")[member]!;
    this.#tell(`${seat.place.name} becomes ${to}, ${way}`);
    if (way === "in place") await cluster.changeInPlace(seat, to);
    else await cluster.replace(seat, to, way === "new learner");
  }

  async #compare(): Promise<void> {
    const { cluster } = this.#parts;
    this.#tell("members are compared");
    await cluster.compareHashes();
    const { side } = await cluster.leader();
    this.#led[side]++;
  }

  #testAll(): string[] {
    const { history, log } = this.#parts;
    const explained = explain(history, log.entries(), history.now());
    const options = { workload: this.#workload, leases: LEASES };
    return validateHistory(explained.history, explained.replay, options).map(
      ({ rule, sentence }) => `${describeRule(rule)}: ${sentence}`,
    );
  }

  #tell(text: string): void {
    this.#story.push(`${this.#parts.time.nowMs.toFixed(0)} ${text}`);
  }

  /** Writes the logs, the history and the list of events. */
  #keep(problems: readonly string[], logs: readonly MemberLog[]): string {
    const { plan, line, history } = this.#parts;
    const folder = mkdtempSync(join(tmpdir(), `quorate-mixed-${line}-${plan.seed}-`));
    const write = (name: string, text: string): void => writeFileSync(join(folder, name), encodeUtf8(`${text}\n`));
    for (const { name, side, text } of logs) write(`${name}.${side}.log`, text);
    write("problems.txt", problems.join("\n"));
    write("story.txt", this.#story.join("\n"));
    write("history.txt", describeHistory(history));
    return folder;
  }
}
