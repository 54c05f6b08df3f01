/**
 * Rule C38: the diagnosis tells the truth. The check learns the truth by sending a read and a proposal through each
 * member, and by counting the proposals that each has answered. It compares that with what the real `diagnose` makes of
 * the members' real reports.
 */
import { idToHex } from "@quorate/base";
import { reportState, stallLimitMs } from "@quorate/control";
import { diagnose, observationsOf, type Problem } from "@quorate/diagnosis";
import { NOBODY } from "@quorate/host";
import type { ClusterMember } from "@quorate/machine";
import { Contact, newAlarmRequest, newClusterReport, newReportedMember, type ReportedMember } from "@quorate/proto";
import type { Moment } from "../../history/history.ts";
import type { SimMember } from "../../member/sim-member.ts";
import { electionMs, type Plan } from "../../plan/plan.ts";
import type { Cluster } from "../../run/cluster.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

const POLL_MS = 1_000;
const REQUESTS = ["read", "write"] as const;
/** These say that no member serves. */
const OF_ALL: ReadonlySet<Problem["code"]> = new Set(["Unreachable", "NoLeader", "CommitStalled"]);
/** These say that one member does not serve. */
const OF_ONE: ReadonlySet<Problem["code"]> = new Set([
  ...(["MemberUnreachable", "MemberNotStarted", "MemberCutOff", "MemberStalled"] as const),
  ...(["MemberLags", "Repairing", "DiskSpace"] as const),
]);
/** The workload causes these without any fault. */
const OF_LOAD: ReadonlySet<Problem["code"]> = new Set(["NoSpace", "NearQuota", "NoRetention", "Memory"]);

/** For each kind of request, how long the diagnosis has been silent on a member since one last succeeded there. */
type Silence = Record<(typeof REQUESTS)[number], number> & {
  readonly process: SimMember["running"];
  /** How many proposals the process had answered at the last poll. */
  answered: number;
};

export class DiagnosisCheck {
  readonly #cluster: Cluster;
  readonly #plan: Plan;
  readonly #now: () => Moment;
  /** A stall must last before it is reported, and an election starts that time again. */
  readonly #limitMs: number;
  readonly #silences = new Map<bigint, Silence>();
  /** The diagnosis has once found no problem, so the cluster has finished its start. */
  #hasStarted = false;
  #convergedMs: number | undefined;
  #isOver = false;

  constructor(cluster: Cluster, plan: Plan, now: () => Moment) {
    this.#cluster = cluster;
    this.#plan = plan;
    this.#now = now;
    this.#limitMs = stallLimitMs(plan.options.member) + 2 * electionMs(plan.options) + 3 * POLL_MS;
  }

  start(): void {
    this.#cluster.queue.after(POLL_MS, () => {
      if (this.#isOver) return;
      const { members, problems } = this.#look(this.#cluster.current);
      this.#checkHealthy(problems, members);
      for (const listed of members) if (!listed.isLearner || listed.isReplica) this.#checkMember(listed, problems);
      this.start();
    });
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Call it once `core` has converged. Returns an error that must still end. Only other members may keep theirs. */
  waitsFor(core: readonly SimMember[]): string | undefined {
    const { nowMs } = this.#cluster.queue;
    const { members, problems } = this.#look(core);
    const broken = members.filter(({ id }) => !core.some((member) => member.id === id));
    const isExcused = (problem: Problem): boolean =>
      OF_LOAD.has(problem.code) || broken.some((member) => isAbout(problem, member));
    const left = problems.find((problem) => problem.severity === "error" && !isExcused(problem));
    this.#convergedMs ??= nowMs;
    if (left !== undefined && nowMs - this.#convergedMs > this.#limitMs)
      this.#violate("false alarm", `after the recovery: ${left.summary}`);
    return left?.summary;
  }

  /** The observer reaches every process that runs, and takes the member list from the most current of `asked`. */
  #look(asked: readonly SimMember[]): { readonly members: readonly ClusterMember[]; readonly problems: Problem[] } {
    const hosts = asked.flatMap(({ running }) => running?.host ?? []);
    const parts = hosts.sort((a, b) => b.member.appliedIndex - a.member.appliedIndex)[0]?.machine.parts;
    const members = parts?.cluster.list() ?? [];
    const alarms = [...(parts?.alarms.list() ?? [])];
    const report = newClusterReport({ members: members.map((member) => this.#reportOf(member)), alarms });
    return { members, problems: diagnose(observationsOf(report)) };
  }

  #reportOf({ id, name, clientUrls, isLearner, isReplica = false }: ClusterMember): ReportedMember {
    const { running, repairing } = this.#cluster.roster.byId(id) ?? {};
    const listed = newReportedMember({ ID: id, name, clientURLs: [...clientUrls], isLearner, isReplica });
    if (running !== undefined && !running.clock.isPaused && !running.server.isLeaving)
      return { ...listed, report: reportState(running.server) };
    return { ...listed, contact: Contact.UNREACHABLE, error: "no response", isRepairing: repairing !== undefined };
  }

  #checkHealthy(problems: readonly Problem[], members: readonly ClusterMember[]): void {
    const { faults, options } = this.#plan;
    if (faults.length > 0 || options.network.loss > 0) return;
    // A transfer for priority is an election.
    const isExpected = ({ code }: Problem): boolean =>
      OF_LOAD.has(code) ||
      (options.member.priorities !== undefined && (code === "NoLeader" || code === "MemberCutOff"));
    const complaint = problems.find((problem) => !isExpected(problem));
    if (complaint === undefined) this.#hasStarted ||= members.length === options.voters + (options.replicas ?? 0);
    else if (this.#hasStarted) this.#violate("false alarm", `without any fault: ${complaint.summary}`);
  }

  #checkMember(listed: ClusterMember, problems: readonly Problem[]): void {
    const { running: process, slowness } = this.#cluster.roster.byId(listed.id) ?? {};
    const known = this.#silences.get(listed.id);
    // A new process knows nothing of the requests that have failed so far, even if no poll has seen its member down.
    const isKnown = known !== undefined && known.process === process;
    const silence = isKnown ? known : { read: 0, write: 0, process, answered: 0 };
    this.#silences.set(listed.id, silence);
    // Faults that follow one another may lose every probe, although a client's write succeeds between them.
    const answered = process?.host.member.appliedProposals ?? 0;
    if (answered > silence.answered) silence.write = 0;
    silence.answered = answered;
    const isNamed = problems.some((problem) => OF_ALL.has(problem.code) || isAbout(problem, listed));
    // A member times its stalls in ticks, so that a pause is no stall. A starved member therefore needs longer.
    const passedMs = Math.round(POLL_MS * (slowness?.tickShare(this.#plan.options.member.tickMs) ?? 1));
    for (const request of REQUESTS) {
      if (!isNamed) silence[request] += passedMs;
      if (silence[request] <= this.#limitMs) continue;
      const found = problems.map(({ summary }) => summary).join("; ") || "no problem";
      this.#violate("missed", `${listed.name} has served no ${request} for ${silence[request]} ms; found: ${found}`);
    }
    this.#probe(listed.id, silence);
  }

  /** The list of alarms goes through the log like a write, but changes nothing that the other checkers model. */
  #probe(id: bigint, silence: Silence): void {
    const server = this.#cluster.roster.byId(id)?.running?.server;
    if (server === undefined || server.refusesConnections || !server.serving.isOpen) return;
    server.confirmRead((failure) => {
      if (failure === undefined) silence.read = 0;
    });
    server.propose(NOBODY, { kind: "alarm", value: newAlarmRequest() }, ({ kind }) => {
      if (kind !== "failed") silence.write = 0;
    });
  }

  #violate(what: string, sentence: string): never {
    throw new RuleBroken(`C38 diagnosis: ${what}`, sentence, this.#now());
  }
}

function isAbout({ code, summary }: Problem, { id, name }: ClusterMember): boolean {
  return OF_ONE.has(code) && summary.split(" ").includes(name || idToHex(id));
}
