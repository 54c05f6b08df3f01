/**
 * Transfers the leadership in two cases: when the leader is much slower than its peers, and when a peer has a higher
 * priority.
 *
 * Raft keeps a slow leader as long as its heartbeats arrive, and every write then waits for that leader. A member
 * counts as slow only in comparison with its peers. With a fixed limit on delays, an overloaded cluster would keep
 * passing the leadership around.
 *
 * Every member averages its own delays over short intervals, called slots. A member compares itself with its peers only
 * while its delays are above a minimum (`floorsMs`). The leader also polls each voter once per term, to learn the
 * voter's priority and the transfers that earlier leaders made.
 *
 * Only the leader starts a transfer, and it uses raft's normal mechanism. This policy takes no part in elections, so an
 * absent member never blocks an election.
 *
 *     phase         next          when
 *     following     settling      The member is the leader at the end of a slot.
 *     settling      ready         The member has been the leader for `stableMs`.
 *     ready         transferring  The member is slow, or a peer has a higher priority. There must also be a suitable
 *                                 target, and the back-off from recent transfers must be over.
 *     transferring  pausing       The transfer call has returned, but the term has not changed.
 *     pausing       ready         The pause is over.
 *     any           following     The term ends. In "transferring" or "pausing", the transfer then counts as finished.
 *
 * The phase is not stored, but follows from the fields `#tenure` and `#attempt`.
 *
 * A leader that cannot commit has no up-to-date follower to transfer to. Such a leader may step down instead, in any
 * phase (step-down.ts). docs/adr/0010 explains the design.
 */
import { assert, idToHex } from "@quorate/base";
import { DelayMeter } from "./delay-meter.ts";
import type { LeaderPolicyOptions } from "./options.ts";
import { PeerReports } from "./peer-reports.ts";
import type { LeaderPolicyDeps } from "./ports.ts";
import type { LeadershipReport } from "./report.ts";
import { endangersElection, type Finding, findSlowness, isAboveFloor, isNoWorse, type Slowness } from "./slowness.ts";
import { shouldStepDown } from "./step-down.ts";
import { type LeaderView, targetsForPriority, targetsForSlowness } from "./target.ts";
import { TransferHistory, type TransferReason } from "./transfer-history.ts";

/**
 * A failed leadership transfer blocks writes for an election timeout. So the pause before a retry doubles with each
 * failure, from 2 to 64 times `slotMs`.
 */
const MAX_RETRY_DOUBLINGS = 6;

/**
 * A leadership transfer that this member has started. On a slow member, it may still succeed after it has timed out.
 */
type Attempt = {
  readonly reason: Exclude<TransferReason, "stall">;
  readonly target: bigint;
  readonly term: number;
  /** Counts the attempts within a term, starting at 1. */
  readonly number: number;
  /**
   * Until this time no other transfer starts, and a new term counts as the success of this attempt. It is infinite
   * while the transfer runs.
   */
  untilMs: number;
};

export class LeaderPolicy {
  /** Measures this member's delays. The caller reports the durations of disk operations to it. */
  readonly meter: DelayMeter;
  /** How often this member has given up its leadership. */
  readonly counts: Record<TransferReason, number> = { slow: 0, priority: 0, stall: 0 };
  readonly #options: LeaderPolicyOptions;
  readonly #deps: LeaderPolicyDeps;
  readonly #peers: PeerReports;
  readonly #history: TransferHistory;
  /**
   * Says how this member was much slower than its peers at the last comparison. Undefined if the member was not slow.
   */
  #finding: Finding | undefined;
  /** While this member leads: its term, when it became the leader, and whether it was already slow at that time. */
  #tenure: { readonly term: number; readonly sinceMs: number; readonly wasSlow: boolean } | undefined;
  /** The last transfer that this member has started. It is cleared when that term is over. */
  #attempt: Attempt | undefined;
  /**
   * The commit index at the end of each of the last two measuring intervals (slots). A peer must have reached the older
   * index, `slotBefore`, to be given the leadership.
   */
  #committed = { lastSlot: 0, slotBefore: 0 };
  /** When this member last stepped down because it could not commit. */
  #steppedDownMs = Number.NEGATIVE_INFINITY;
  /** The member is shutting down, so it neither measures nor decides. */
  #isStopped = false;

  constructor(options: LeaderPolicyOptions, deps: LeaderPolicyDeps) {
    this.#options = options;
    this.#deps = deps;
    this.meter = new DelayMeter(options);
    this.#history = new TransferHistory(options);
    this.#peers = new PeerReports({
      ...deps,
      slotMs: options.slotMs,
      onResponse: (report, requestedMs) => {
        if (report !== undefined) this.#history.merge(report.transfers, requestedMs);
        this.#decide();
      },
    });
  }

  get priority(): number {
    return this.#options.priority;
  }

  /** Undefined unless this member is much slower than its peers. */
  get slowness(): Slowness | undefined {
    const finding = this.#finding;
    return finding && { cause: finding.cause, ownMs: finding.ownMs, peersMs: finding.peersMs };
  }

  /**
   * Whether this member recently stepped down because it could not commit. The fault may persist even though the
   * cluster works again.
   */
  get hasSteppedDown(): boolean {
    return this.#deps.member.now() - this.#steppedDownMs < this.#options.longBackoffMs;
  }

  /** Returns what this member tells its peers about its fitness to lead. */
  report(): LeadershipReport {
    const { member, canLead, isDefragmenting } = this.#deps;
    this.#settleAttempt();
    return {
      priority: this.priority,
      canLead: !this.#isStopped && canLead() && !isDefragmenting() && this.#finding === undefined,
      appliedIndex: member.raft.appliedIndex,
      reaches: this.#stableVoters().map(idToHex),
      delaysMs: this.meter.recent,
      transfers: this.#history.report(member.now()),
      isStarved: this.#deps.progress.isStarved,
    };
  }

  /**
   * Returns a peer's priority as a successor when this member stops. It is 0 if the priority is unknown, if the peer is
   * clearly slower than this member, or if a slow leader was replaced recently.
   */
  preferenceFor(id: bigint): number {
    const report = this.#peers.lastOf(id);
    if (report === undefined || this.#history.isAfterSlowness(this.#deps.member.now())) return 0;
    return isNoWorse(report.delaysMs, this.meter.sustained, this.#options.floorsMs) ? report.priority : 0;
  }

  /** An operator has asked this member to transfer its leadership. */
  noteManualTransfer(): void {
    const { member } = this.#deps;
    if (member.raft.isLeader) this.#history.record("manual", member.now());
  }

  /** Call it every `tickMs`, from a timer of the member's event loop. */
  tick(): void {
    const { member, isDefragmenting, isDiskFull } = this.#deps;
    const nowMs = member.now();
    if (this.#isStopped) return;
    this.#settleAttempt();
    const isSlotOver = this.meter.tick(nowMs, member.raft);
    // Ignore disk delays during a defragmentation. Members defragment in turn, so each would lose the leadership.
    if (isDefragmenting()) this.meter.excuseDisk();
    if (isDiskFull()) this.meter.excuseFullDisk();
    if (isSlotOver) this.#endSlot(nowMs);
  }

  /** Called before shutdown. The member then starts no automatic transfers, and tells its peers that it cannot lead. */
  stop(): void {
    this.#isStopped = true;
  }

  #endSlot(nowMs: number): void {
    const { isLeader, term, commitIndex } = this.#deps.member.raft;
    this.meter.closeSlot(nowMs);
    this.#committed = { lastSlot: commitIndex, slotBefore: this.#committed.lastSlot };
    if (!isLeader) this.#tenure = undefined;
    else if (this.#tenure?.term !== term) this.#tenure = { term, sinceMs: nowMs, wasSlow: this.#finding !== undefined };
    this.#peers.updateVoters();
    if (this.#isAboveFloor || this.#seeksPreferred() || this.#mayStepDown()) this.#peers.requestAll();
    else if (isLeader) this.#peers.requestUnknown();
    this.#decide();
  }

  get #isAboveFloor(): boolean {
    return isAboveFloor(this.meter.sustained, this.#options.floorsMs);
  }

  #mayTransfer(): boolean {
    const { member } = this.#deps;
    const { transfers, stableMs } = this.#options;
    const tenure = this.#tenure;
    if (!transfers || !member.raft.isLeader || tenure?.term !== member.raft.term) return false;
    return member.now() - tenure.sinceMs >= stableMs && member.now() >= (this.#attempt?.untilMs ?? 0);
  }

  #seeksPreferred(): boolean {
    if (!this.#mayTransfer() || !this.#history.allowsPriority(this.#deps.member.now())) return false;
    return this.#stableVoters().some((id) => (this.#peers.lastOf(id)?.priority ?? 0) > this.priority);
  }

  #mayStepDown(): boolean {
    const { member, progress } = this.#deps;
    const isStalled = progress.stall === "commit" && member.raft.isLeader;
    return isStalled && this.#options.transfers && this.#history.allowsSlow(member.now(), false);
  }

  #considerSteppingDown(): void {
    const { member, progress, stepDown, logger } = this.#deps;
    const reports = this.#peers.fresh();
    if (reports === undefined) return;
    const { voters } = member.raft.confState;
    const responding = voters
      .filter((id) => progress.peers.responds(id))
      .map((id) => ({ id, isStuck: progress.peers.replicationOf(id) === "stuck", report: reports.get(id) }));
    if (!shouldStepDown(voters.length, responding)) return;
    this.#steppedDownMs = member.now();
    this.#history.record("slow", member.now());
    this.counts.stall++;
    logger.warn("stepping down, because heartbeats reach the followers but entries do not; check the network's MTU");
    stepDown();
  }

  #decide(): void {
    if (this.#isStopped) return;
    if (this.#mayStepDown()) this.#considerSteppingDown();
    if (!this.#isAboveFloor) this.#setFinding(undefined);
    if (!this.#isAboveFloor && !this.#seeksPreferred()) return;
    const reports = this.#peers.fresh();
    if (reports === undefined) return;
    const delays = [...reports.values()].map(({ delaysMs }) => delaysMs);
    this.#setFinding(findSlowness(this.meter.sustained, delays, this.#options.floorsMs));
    if (this.#mayTransfer()) this.#chooseTarget(reports);
  }

  #chooseTarget(reports: ReadonlyMap<bigint, LeadershipReport>): void {
    const { member } = this.#deps;
    const leader: LeaderView = {
      id: member.memberId,
      priority: this.priority,
      voters: member.raft.confState.voters,
      reaches: this.#stableVoters(),
      settledIndex: this.#committed.slotBefore,
      // A target must not be much slower than these delays. A healthy leader gives its long-term delays, so that a
      // short stall of its own does not make a slow peer look acceptable.
      delaysMs: this.#finding === undefined ? this.meter.sustained : this.meter.recent,
      floorsMs: this.#options.floorsMs,
    };
    const candidates = [...reports].map(([id, report]) => ({ id, report, match: member.raft.matchOf(id) ?? 0 }));
    if (this.#finding === undefined) {
      // A preference is not worth an outage. The peers' reports lag by seconds, so only the leader's own latest delays
      // show that all members have just become slow.
      if (!this.#history.allowsPriority(member.now()) || endangersElection(this.meter.latest, this.#options)) return;
      const quick = candidates.filter(({ report }) => !endangersElection(report.delaysMs, this.#options));
      this.#transfer("priority", targetsForPriority(leader, quick));
    } else if (this.#history.allowsSlow(member.now(), this.#tenure?.wasSlow === true)) {
      this.#transfer("slow", targetsForSlowness(leader, this.#finding, candidates));
    }
  }

  #transfer(reason: Attempt["reason"], targets: readonly bigint[]): void {
    const { member, moveLeader, logger } = this.#deps;
    const failed = this.#attempt;
    const target = targets.find((id) => id !== failed?.target) ?? targets[0];
    if (target === undefined) return;
    assert(member.raft.isLeader, "only the leader starts a transfer");
    assert(target !== member.memberId, "a leader does not transfer to itself");
    assert(failed?.untilMs !== Number.POSITIVE_INFINITY, "one transfer runs at a time");
    const number = (failed?.number ?? 0) + 1;
    const attempt = { reason, target, term: member.raft.term, number, untilMs: Number.POSITIVE_INFINITY };
    this.#attempt = attempt;
    logger.info("automatic leadership transfer starting", fieldsOf(attempt));
    moveLeader(target, (failure) => {
      attempt.untilMs = member.now() + this.#options.slotMs * 2 ** Math.min(number, MAX_RETRY_DOUBLINGS);
      this.#settleAttempt();
      if (this.#attempt === attempt)
        logger.warn("automatic leadership transfer did not finish", { ...fieldsOf(attempt), error: failure });
    });
  }

  /**
   * Ends the pending transfer attempt once the raft term has changed. The attempt counts as a success unless its
   * `untilMs` has passed.
   */
  #settleAttempt(): void {
    const { member, logger } = this.#deps;
    const attempt = this.#attempt;
    if (attempt === undefined || attempt.term === member.raft.term) return;
    this.#attempt = undefined;
    if (member.now() > attempt.untilMs) return;
    this.#history.record(attempt.reason, member.now());
    this.counts[attempt.reason]++;
    logger.info("automatic leadership transfer finished", fieldsOf(attempt));
  }

  #setFinding(finding: Finding | undefined): void {
    const { logger } = this.#deps;
    const before = this.#finding;
    this.#finding = finding;
    if (finding?.cause === before?.cause) return;
    if (finding === undefined) return logger.info("this member is no longer much slower than its peers");
    const { cause, signal, ownMs, peersMs } = finding;
    logger.warn("this member is much slower than its peers", { cause, signal, "own-ms": ownMs, "peers-ms": peersMs });
  }

  #stableVoters(): bigint[] {
    const { member } = this.#deps;
    const latestMs = member.now() - this.#options.stableMs;
    return member.raft.confState.voters.filter(
      (id) => id !== member.memberId && (member.activeSince(id) ?? Number.POSITIVE_INFINITY) <= latestMs,
    );
  }
}

function fieldsOf({ reason, target }: Attempt): Record<string, string> {
  return { reason, "transferee-member-id": idToHex(target) };
}
