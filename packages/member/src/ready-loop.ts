/**
 * The main loop of `Member.step`. It handles raft's Readys and applies committed entries, until no work is left or the
 * step's budget runs out. Applying an entry or confirming a read can cause new proposals and reads. The loop passes
 * those to raft within the same step.
 */
import type { Budget } from "@quorate/mvcc";
import type { SoftState } from "@quorate/raft";
import type { ApplyEvent } from "./applier.ts";
import { type FailureCode, isDamage } from "./errors.ts";
import { type Effects, newEffects } from "./events.ts";
import { LEASE_ROUND, type Parts } from "./parts.ts";
import type { Read } from "./requests/reads.ts";
import type { Duty } from "./upkeep/duties.ts";

export class ReadyLoop<W> {
  readonly #parts: Parts<W>;
  #isCampaignAsked = false;
  /** Collects the effects of the current step. */
  #effects: Effects<W> = newEffects();
  #nowMs = 0;

  constructor(parts: Parts<W>) {
    this.#parts = parts;
  }

  /** Begins a step, whose output is collected in `effects`. */
  beginStep(nowMs: number, effects: Effects<W>): void {
    this.#nowMs = nowMs;
    this.#effects = effects;
    this.#parts.answers.beginStep(effects);
  }

  /** Requests a campaign, which starts once all committed entries are applied. */
  askCampaign(): void {
    this.#isCampaignAsked = true;
  }

  run(): void {
    const { applier, raft, proposer, reads, options } = this.#parts;
    const budget = applier.newBudget(options.applyBudget);
    proposer.flushOrGroup(this.#nowMs);
    this.#startReadRound();
    for (;;) {
      this.#takeReadys();
      this.endReads(reads.applied(applier.index), undefined);
      this.#startReadRound();
      // Applied entries and confirmed reads may have caused new proposals. Pass them to raft first.
      this.#effects.stepAgainMs = proposer.flushOrGroup(this.#nowMs);
      // Raft refuses to campaign while a committed membership change is unapplied, so apply committed entries first.
      if (this.#isCampaignAsked && applier.index === raft.commitIndex) {
        this.#isCampaignAsked = false;
        raft.campaign();
      }
      if (raft.hasReady) continue;
      if (budget.left <= 0 || !applier.hasWork) break;
      this.#apply(budget);
    }
    this.#effects.more = applier.hasWork;
  }

  freeze(): void {
    const { applier } = this.#parts;
    applier.isFrozen = true;
    applier.machine.parts.lessor.demote();
  }

  /**
   * If `error` means that the backend is damaged, stops applying entries and records the error in the effects.
   * `Member.step` can then still return raft's messages.
   * @throws any other error.
   */
  freezeOn(error: unknown): void {
    if (!isDamage(error)) throw error;
    this.freeze();
    this.#effects.damage = error;
  }

  perform(duty: Duty): void {
    const { proposer, reads, applier } = this.#parts;
    if (duty.kind === "askVersions") this.#effects.askVersions = true;
    else if (duty.kind !== "confirmLeadership")
      proposer.proposeOwn(duty, applier.machine.parts.auth.ofMembers, this.#nowMs);
    else if (!reads.add(LEASE_ROUND, this.#nowMs)) this.#endLeaseRound(false);
  }

  /**
   * Responds to reads.
   * @param code why they failed; undefined if they may proceed.
   */
  endReads(ended: readonly Read<W | typeof LEASE_ROUND>[], code: FailureCode | undefined): void {
    const { answers, leadership } = this.#parts;
    for (const { waiter } of ended) {
      if (waiter === LEASE_ROUND) this.#endLeaseRound(code === undefined && leadership.isLeader);
      else answers.end(waiter as W, code);
    }
  }

  #endLeaseRound(stillLeads: boolean): void {
    const { duties, applier } = this.#parts;
    for (const duty of duties.leaseRound(applier.machine.parts, stillLeads)) this.perform(duty);
  }

  #startReadRound(): void {
    const { reads, raft } = this.#parts;
    const id = reads.startRound(this.#nowMs);
    if (id !== undefined) raft.askReadIndex(id);
  }

  #takeReadys(): void {
    const { raft, reads, applier } = this.#parts;
    for (let update = raft.next(this.#effects); update !== undefined; update = raft.next(this.#effects)) {
      if (update.softState !== undefined) this.#leadChanged(update.softState);
      for (const { id, index } of update.readStates) reads.answered(id, index);
      if (update.committed !== undefined) applier.add(update.committed);
    }
  }

  #leadChanged(state: SoftState): void {
    const { leadership, reads, applier, transfer } = this.#parts;
    this.#effects.leadChanged = true;
    // Repeat a pending ReadIndex request, because the old leader may never respond.
    if (leadership.update(state, this.#nowMs)) reads.askAgain();
    if (!leadership.isLeader) applier.machine.parts.lessor.demote();
    transfer.ledBy(leadership.lead);
  }

  #apply(budget: Budget): void {
    const { applier, ports } = this.#parts;
    const before = applier.index;
    ports.figures?.applying();
    try {
      for (;;) {
        const event = applier.run(budget, this.#effects);
        if (event === undefined) break;
        this.#takeApplied(event);
      }
    } catch (error) {
      this.freezeOn(error);
    }
    ports.figures?.applied(applier.index - before);
  }

  #takeApplied(event: ApplyEvent): void {
    const { raft, duties, confChanges, applier, proposals, answers, maintenance } = this.#parts;
    switch (event.kind) {
      case "batchApplied":
        return raft.respond(event.responses, this.#effects);
      case "emptyEntry":
        return this.#emptyEntryApplied(event.term);
      case "overQuota":
        duties.overQuota();
        return this.#raiseAlarm();
      case "alarm":
        return this.#raiseAlarm();
      case "confChange": {
        const { change, outcome } = event;
        confChanges.applied(change, outcome, applier.machine.parts.cluster, this.#effects);
        maintenance.membershipChanged(applier.index, change, outcome);
        const waiter = change.id === 0n ? undefined : proposals.take(change.id);
        if (waiter !== undefined) answers.end(waiter, outcome.kind === "applied" ? undefined : outcome.code);
        return;
      }
    }
  }

  /**
   * Proposes the NOSPACE alarm now instead of at the next tick, because the responses to refused writes wait for it.
   */
  #raiseAlarm(): void {
    const { duties, applier, raft } = this.#parts;
    const duty = raft.takesProposals ? duties.raiseAlarm(applier.machine.parts, this.#nowMs) : undefined;
    if (duty !== undefined) this.perform(duty);
  }

  /**
   * Handles the empty entry that begins a leader's term. Only now does the leader start to expire leases, because only
   * now has it applied all lease grants of earlier terms.
   */
  #emptyEntryApplied(term: number): void {
    const { reads, applier, leadership, raft, duties, proposer } = this.#parts;
    reads.askAgain();
    proposer.leaderSettled(term, this.#nowMs);
    const { lessor } = applier.machine.parts;
    // A membership change that raft refused also leaves an empty entry, which must not restart the leases' TTLs.
    if (!leadership.isLeader || term !== raft.term || lessor.isPrimary) return;
    lessor.promote(leadership.electionMs);
    this.perform(duties.firstCommitInTerm(this.#nowMs));
  }
}
