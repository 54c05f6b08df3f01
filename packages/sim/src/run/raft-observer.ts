/** Forwards the members' events to the raft checker, in the order that it expects, and traces them. */
import { assert, messageOf } from "@quorate/base";
import { RaftCheck } from "../check/raft/raft-check.ts";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import type { Moment } from "../history/history.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { TraceSink } from "../trace/trace-event.ts";
import type { MemberObserver } from "./member-observer.ts";

export type RaftObserverDeps = {
  readonly now: () => Moment;
  readonly trace: TraceSink;
  /**
   * Whether the member's disk has lost durable data undetectably. Corruption does not count: it is either detected or
   * harmless.
   */
  readonly isExcused: (member: SimMember) => boolean;
};

/** A member's last traced state, so that only changes are traced. */
type Reported = { term: number; role: string; commit: number; applied: number };

export function observeRaft(deps: RaftObserverDeps): { readonly check: RaftCheck; readonly observer: MemberObserver } {
  const { now, trace, isExcused } = deps;
  const check = new RaftCheck(now);
  const reported = new Map<bigint, Reported>();
  const observer: MemberObserver = {
    started(member) {
      const { running } = member;
      assert(running !== undefined, "a started member has a process");
      const { hardState, snapshot, entries } = running.log.restored;
      const { index, term } = snapshot?.metadata ?? { index: 0, term: 0 };
      check.started(member.id, { hardState, snapshot: { index, term }, entries, isExcused: isExcused(member) });
      reported.delete(member.id);
    },
    ended(member) {
      check.crashed(member.id);
    },
    repairing(member, snapshot) {
      check.repairing(member.id, snapshot);
    },
    durable(member, append) {
      check.appendDurable(member.id, append);
      if (!trace.active) return;
      const last = append.entries[append.entries.length - 1];
      const text = last === undefined ? "term, vote or commit are durable" : `entries up to ${last.index} are durable`;
      trace.emit({ ms: now().ms, lane: member.lane, kind: "durable", text, ...(last && { index: last.index }) });
    },
    stepped(member, host, effects) {
      check.afterStep(member.id, host.member, effects.appends);
      // A member with nothing left to apply cannot have reported too high an index.
      if (effects.more) check.reportedApplied(member.id, host.member.status().applied);
      if (trace.active) traceStep(trace, now().ms, member, reported);
    },
    leaving(member, messages) {
      for (const m of messages) check.messageLeft(member.id, m);
    },
    failed(member, error) {
      if (error instanceof RuleBroken) throw error;
      throw new RuleBroken(
        "C13 process failed",
        `${member.lane} failed, and no injected fault explains it: ${messageOf(error)}`,
        now(),
      );
    },
  };
  return { check, observer };
}

function traceStep(trace: TraceSink, ms: number, member: SimMember, reported: Map<bigint, Reported>): void {
  const raft = member.running?.host.member;
  if (raft === undefined) return;
  const { lane } = member;
  const before = reported.get(member.id);
  const role = raft.isLeader ? "leader" : raft.lead === 0n ? "no leader" : "follower";
  const { term, commitIndex: commit, appliedIndex: applied } = raft;
  reported.set(member.id, { term, role, commit, applied });
  if (before?.term !== term || before.role !== role) {
    const text = role === "leader" ? `leads in term ${term}` : `${role} in term ${term}`;
    trace.emit({ ms, lane, kind: "role", text, term, what: role });
  }
  if (before?.commit !== commit) {
    trace.emit({ ms, lane, kind: "commit", text: `knows as committed up to ${commit}`, index: commit, term });
  }
  if (before?.applied !== applied) {
    const revision = member.running?.host.machine.parts.store.currentRev;
    trace.emit({ ms, lane, kind: "apply", text: `applied up to ${applied}, revision ${revision}`, index: applied });
  }
}
