/**
 * Runs one plan: builds the world, starts the members and clients, injects the faults, heals a quorum, and checks the
 * history. It owns only the order of these phases. The same plan always gives the same sequence of events.
 */

import { Prng } from "@quorate/base";
import type { TraceEvent as RaftTraceEvent } from "@quorate/raft";
import type { RunOptions } from "../campaign/run-plan.ts";
import { DiagnosisCheck } from "../check/cluster/diagnosis-check.ts";
import { LeadershipCheck } from "../check/cluster/leadership-check.ts";
import { ProgressCheck } from "../check/cluster/progress-check.ts";
import { countReplicas } from "../check/cluster/replica-counts.ts";
import { checkShortStall } from "../check/cluster/short-stall-check.ts";
import { SlowLinkCheck } from "../check/cluster/slow-link-check.ts";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import { describeRule } from "../check/rules.ts";
import { createWorkload } from "../client/workload.ts";
import type { Violation } from "../history/history.ts";
import { describePlan } from "../plan/describe-plan.ts";
import { electionMs, type Plan } from "../plan/plan.ts";
import { superviseReplica } from "../start/replicas.ts";
import { EventQueue } from "../world/event-queue.ts";
import { checkRun } from "./check-run.ts";
import { ClientSide } from "./client-side.ts";
import { Cluster } from "./cluster.ts";
import { Healing, MAX_HEAL_MS } from "./healing.ts";
import { Nemesis } from "./nemesis.ts";
import { Operator } from "./operator.ts";
import { observeRaft } from "./raft-observer.ts";
import { Recorder } from "./recorder.ts";
import type { RunResult } from "./run-result.ts";

/** The initial members start within this time. */
const START_WITHIN_MS = 100;
/** How often the recovery is polled. */
const POLL_MS = 100;
const SETTLE_STEP_MS = 500;

/** Runs a plan. Violations are returned in the result; an exception is a bug in the simulator. */
export function runPlan(plan: Plan, options: RunOptions): RunResult {
  return new Simulation(plan, options).run();
}

class Simulation {
  readonly #plan: Plan;
  readonly #options: RunOptions;
  readonly #queue = new EventQueue();
  readonly #recorder: Recorder;
  readonly #raft: ReturnType<typeof observeRaft>;
  readonly #cluster: Cluster;
  readonly #clients: ClientSide;
  readonly #operator: Operator;
  readonly #nemesis: Nemesis;
  /** They run while the faults of a steady plan last. */
  readonly #steadyChecks: readonly (ProgressCheck | LeadershipCheck)[];
  readonly #slowLinks: SlowLinkCheck | undefined;
  readonly #diagnosis: DiagnosisCheck | undefined;
  readonly #workload: ReturnType<typeof createWorkload>;

  constructor(plan: Plan, options: RunOptions) {
    this.#plan = plan;
    this.#options = options;
    const { trace, onRaftTrace } = options;
    const random = new Prng(plan.seed).fork("run");
    this.#recorder = new Recorder(this.#queue);
    this.#raft = observeRaft({
      now: () => this.#recorder.now(),
      trace,
      isExcused: (member) => member.isLost || this.#cluster.isRolledBack(member),
    });
    this.#cluster = new Cluster(plan, {
      queue: this.#queue,
      random,
      trace,
      raftTrace: onRaftTrace === undefined ? undefined : { traceEvent: (event: RaftTraceEvent) => onRaftTrace(event) },
      observer: this.#raft.observer,
      onProcessEnded: (id) => this.#clients.processEnded(id),
      onClientsForgotten: (share) => this.#clients.forget(share),
      onClientsReset: (id) => this.#clients.reset(id),
    });
    const { slow } = plan.options.network;
    this.#clients = new ClientSide({
      queue: this.#queue,
      random: random.fork("clients"),
      trace,
      cluster: this.#cluster,
      recorder: this.#recorder,
      slow,
      forgetsConnections: plan.faults.some(({ kind }) => kind === "forgetClients"),
    });
    this.#slowLinks = slow && new SlowLinkCheck(this.#cluster, this.#clients, plan, slow);
    this.#operator = new Operator(this.#cluster, (id) => this.#clients.connection(id));
    this.#nemesis = new Nemesis(this.#cluster, this.#operator);
    this.#steadyChecks = plan.options.isSteady === true ? this.#newSteadyChecks() : [];
    if (plan.options.checksDiagnosis)
      this.#diagnosis = new DiagnosisCheck(this.#cluster, plan, () => this.#recorder.now());
    this.#workload = createWorkload(this.#clients, plan.options.workload);
  }

  run(): RunResult {
    const violations: Violation[] = [];
    let healing: Healing | undefined;
    try {
      this.#begin();
      this.#queue.runTo(this.#plan.options.durationMs);
      healing = this.#heal();
      if (this.#plan.options.checksShortStall) checkShortStall(this.#cluster);
    } catch (error) {
      if (!(error instanceof RuleBroken)) throw error;
      violations.push(error.violation);
    }
    if (violations.length === 0) violations.push(...this.#check(healing));
    const { trace } = this.#options;
    for (const { rule, sentence, at } of violations) {
      if (trace.active)
        trace.emit({
          ms: at?.ms ?? this.#queue.nowMs,
          lane: "sim",
          kind: "violation",
          text: `${describeRule(rule)}: ${sentence}`,
          what: rule,
        });
    }
    return this.#result(violations);
  }

  #newSteadyChecks(): (ProgressCheck | LeadershipCheck)[] {
    const [cluster, clients, { lasting }] = [this.#cluster, this.#clients, this.#nemesis];
    return [
      new ProgressCheck({ cluster, clients, lasting, electionMs: electionMs(this.#plan.options) }),
      new LeadershipCheck(cluster, lasting, () => this.#recorder.now()),
    ];
  }

  #begin(): void {
    this.#phase(describePlan(this.#plan).join("; "));
    const random = this.#cluster.randomOf("begin");
    for (const member of this.#cluster.current) {
      this.#queue.after(random.below(START_WITHIN_MS), () => this.#cluster.start(member));
    }
    for (const slot of this.#cluster.roster.replicaSlots) superviseReplica(this.#cluster, this.#operator, slot);
    this.#nemesis.plan(this.#plan.faults);
    this.#workload.start();
    this.#slowLinks?.start();
    this.#diagnosis?.start();
    for (const check of this.#steadyChecks) check.start();
  }

  /** @throws RuleBroken if the cluster does not recover in time. */
  #heal(): Healing {
    this.#nemesis.stop();
    this.#diagnosis?.stop();
    for (const check of this.#steadyChecks) check.stop();
    this.#operator.stop();
    this.#workload.stop();
    this.#settle();
    const healing = new Healing({
      cluster: this.#cluster,
      workload: this.#workload,
      history: this.#recorder,
      connect: (id) => this.#clients.connection(id),
    });
    const core = new Set(healing.core.map(({ id }) => id));
    this.#clients.restrictTo(core);
    this.#phase(`heals ${healing.core.map(({ lane }) => lane).join(" ")}`);
    const untilMs = healing.startedMs + MAX_HEAL_MS;
    for (;;) {
      const waitsFor = healing.waitsFor() ?? this.#diagnosis?.waitsFor(healing.core);
      if (waitsFor === undefined) return healing;
      if (this.#queue.nowMs >= untilMs) {
        throw new RuleBroken(
          "C11 liveness",
          `${MAX_HEAL_MS / 1_000} s after a core healed: ${waitsFor}`,
          this.#recorder.now(),
        );
      }
      this.#queue.runFor(POLL_MS);
    }
  }

  /** Gives bad data time to be found and repaired, and full disks time to recover. Each check bounds its own wait. */
  #settle(): void {
    const { fullDisk, corruption, repairs } = this.#cluster;
    while (this.#slowLinks?.settle() === false) this.#queue.runFor(SETTLE_STEP_MS);
    while (!(fullDisk.settle() && repairs.settle() && corruption.settle())) {
      this.#queue.runFor(SETTLE_STEP_MS);
    }
  }

  #check(healing: Healing | undefined): Violation[] {
    return checkRun({
      history: this.#recorder,
      log: this.#raft.check.log(),
      core: healing?.core ?? [],
      plan: this.#plan,
      healedMs: healing && Math.max(healing.ledSinceMs, this.#cluster.network.forgottenUntilMs),
      endMs: this.#queue.nowMs,
    });
  }

  #phase(text: string): void {
    const { trace } = this.#options;
    if (trace.active) trace.emit({ ms: this.#queue.nowMs, lane: "sim", kind: "phase", text });
  }

  #result(violations: readonly Violation[]): RunResult {
    const history = this.#recorder;
    const log = this.#raft.check.log();
    const { called, answered, unknown } = this.#workload.counts;
    const { starts, installs, membershipChanges, leaderChanges } = this.#cluster.counts;
    const { roster, replicaCheck } = this.#cluster;
    let watchEvents = 0;
    for (const { deliveries } of history.watches) {
      for (const delivery of deliveries) if (delivery.kind === "events") watchEvents += delivery.events.length;
    }
    return {
      plan: this.#plan,
      violations,
      history,
      log,
      counts: {
        simulatedMs: Math.round(this.#queue.nowMs),
        events: this.#queue.eventCount,
        operations: called,
        answered,
        unknown,
        watchEvents,
        messages: this.#cluster.network.counts.sent,
        leaderChanges,
        snapshotsInstalled: installs,
        membershipChanges,
        starts,
        repairs: this.#cluster.repairs.count,
        compactions: log.reduce((n, { body }) => (body?.kind === "compaction" ? n + 1 : n), 0),
        faults: this.#nemesis.hits,
        ...(roster.replicaSlots.length > 0 && {
          replicas: countReplicas(history, roster.replicaIds, replicaCheck.snapshots),
        }),
      },
    };
  }
}
