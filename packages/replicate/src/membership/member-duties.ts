/**
 * What a member does about the membership and the leadership without being asked: it promotes learners, hands over the
 * leadership when it lags, is outvoted or stops, and stays for a moment after its removal.
 */
import type { Node } from "@quorate/raft";
import type { SizedLog } from "../loop/sized-log.ts";
import { ELECTION_TICKS } from "../loop/start-raft.ts";
import { type Members, votersOf } from "../members.ts";
import type { PeerView } from "../peers/peer-view.ts";
import type { Host } from "../ports.ts";
import type { ReplicaEnd } from "../replica.ts";
import { Handover } from "./handover.ts";
import type { LeaderHold } from "./leader-hold.ts";
import type { LeaderTransfers } from "./leader-transfers.ts";
import { Promotions } from "./promotions.ts";

/** A removed member keeps running for this many ticks, so that the others learn that its removal is committed. */
const LINGER_TICKS = 5;
/** A leader accepts no commands during a transfer, so one that is outvoted leaves this many ticks between attempts. */
const RETRY_TICKS = 4 * ELECTION_TICKS;

/** The part of `RaftMember` that the duties need. */
type Member = {
  readonly node: Node;
  readonly log: SizedLog;
  readonly members: Members;
  readonly peers: PeerView;
  readonly transfers: LeaderTransfers;
  readonly hold: LeaderHold;
  readonly isLeader: boolean;
  readonly isStopping: boolean;
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  end(end: ReplicaEnd): void;
};

export class MemberDuties {
  readonly #member: Member;
  readonly #host: Host;
  readonly #tickMs: number;
  readonly #handover: Handover;
  readonly #promotions: Promotions;
  #nextAttemptMs = Number.NEGATIVE_INFINITY;

  constructor(member: Member, host: Host, tickMs: number) {
    this.#member = member;
    this.#host = host;
    this.#tickMs = tickMs;
    const view = { members: member.members, peers: member.peers, now: host.now, tickMs };
    this.#handover = new Handover(view);
    this.#promotions = new Promotions(view);
  }

  tick(): void {
    this.#handOverIfOutvoted();
    this.#handOverIfBehind();
    this.#promoteLearner();
  }

  /**
   * Delays the shutdown after this member's removal. If only one voter remains, that voter still needs this member for
   * a quorum until the voter has applied the removal too. So this member keeps running while it hears from that voter.
   */
  linger(): void {
    const member = this.#member;
    const sinceMs = this.#host.now();
    const check = (): void => {
      const voters = votersOf(member.members);
      if (voters.length === 1 && voters.every((id) => member.peers.liveness.wasActiveAfter(id, sinceMs))) this.linger();
      else member.end({ reason: "removed" });
    };
    if (!member.isStopping) this.#host.after(LINGER_TICKS * this.#tickMs, check);
  }

  /** A leader transfers leadership to the most up-to-date voter, so that nobody waits for an election timeout. */
  async transferBeforeStop(): Promise<void> {
    const { node, transfers } = this.#member;
    const status = node.status();
    const successor = status && this.#handover.successor(status);
    if (successor === undefined) return;
    // Begin at once, without a new sign of life: this member must give up the leadership in any case.
    node.transferLeadership(successor);
    await transfers.to(successor, ELECTION_TICKS * this.#tickMs).catch(() => undefined);
  }

  /** A leader whose state a majority does not share sends no snapshots, and its task would act on that state. */
  #handOverIfOutvoted(): void {
    const { node, peers, transfers, isLeader } = this.#member;
    const majority = isLeader && this.#host.now() >= this.#nextAttemptMs ? peers.divergences.outvotedBy() : [];
    const status = majority.length > 0 ? node.status() : undefined;
    const successor = status && this.#handover.successorAmong(status, majority);
    if (successor === undefined) return;
    this.#nextAttemptMs = this.#host.now() + RETRY_TICKS * this.#tickMs;
    transfers.to(successor, ELECTION_TICKS * this.#tickMs).catch(() => undefined);
  }

  #promoteLearner(): void {
    const { node, members, isLeader } = this.#member;
    const status = isLeader && members.learners.size > members.nonVoters.size ? node.status() : undefined;
    const change = status && this.#promotions.next(status);
    if (change !== undefined) node.proposeConfChange({ kind: "v1", change });
  }

  #handOverIfBehind(): void {
    const { node, log, hold, isLeader, appliedIndex } = this.#member;
    const status = isLeader ? node.status() : undefined;
    if (status === undefined || status.lead !== status.id || this.#member.appliedTerm >= status.hardState.term)
      return this.#handover.rest();
    const termStart = log.firstIndexOfTerm(status.hardState.term);
    const last = Math.max(log.lastIndex(), termStart);
    const successor = this.#handover.tick(status, { applied: appliedIndex, termStart, last }, hold.isHeld);
    if (successor !== undefined) node.transferLeadership(successor);
  }
}
