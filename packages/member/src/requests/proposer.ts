/**
 * Admits requests to the raft log. It refuses a request if the request is too large or the member is overloaded. It
 * registers each request's waiter, and passes all proposals of one step to raft together. During an election or a
 * leadership transfer, proposals wait here, because a new leader is normally known before they time out.
 */
import { encodeMembershipEntry, type Requester } from "@quorate/machine";
import {
  type Entry,
  encodeInternalRaftRequest,
  encodeV2Request,
  newEntry,
  newInternalRaftRequest,
  newRequestHeader,
  newV2Request,
} from "@quorate/proto";
import type { Answers } from "../answers.ts";
import type { Backlog } from "../backlog.ts";
import type { MemberEvent } from "../events.ts";
import type { RaftDriver } from "../raft-driver.ts";
import type { OwnProposal } from "../upkeep/duties.ts";
import { LostProposals } from "./lost-proposals.ts";
import { Outbox } from "./outbox.ts";
import type { Proposals } from "./proposals.ts";
import type { RequestIds } from "./request-ids.ts";

type EventOf<W, K extends MemberEvent<W>["kind"]> = Extract<MemberEvent<W>, { readonly kind: K }>;

/** The time, in election timeouts, that a former leader gets to forward its requests. It allows for a busy machine. */
const ELECTIONS_TO_FORWARD = 3;

/**
 * New proposals are delayed to form a larger batch only while at least this many proposals are in flight. The delay is
 * at most `MAX_GROUP_DELAY_MS`.
 */
const MIN_GROUPED_IN_FLIGHT = 128;
/** Holding proposals until the previous batch is committed would lower the peak rate. */
const MAX_GROUP_DELAY_MS = 10;

export type ProposerParts<W> = {
  readonly maxRequestBytes: number;
  readonly electionMs: number;
  readonly ids: RequestIds;
  readonly raft: RaftDriver;
  readonly proposals: Proposals<W>;
  readonly backlog: Backlog;
  readonly answers: Answers<W>;
  readonly ownWaiter?: ((proposal: OwnProposal) => W | undefined) | undefined;
};

export class Proposer<W> {
  readonly #parts: ProposerParts<W>;
  readonly #outbox = new Outbox();
  readonly #lost: LostProposals;
  /** The deadline for passing to raft the proposals that wait for a larger batch. */
  #dueMs: number | undefined;

  constructor(parts: ProposerParts<W>) {
    this.#parts = parts;
    this.#lost = new LostProposals(ELECTIONS_TO_FORWARD * parts.electionMs);
  }

  /** Accepts a client's request, or responds with the reason why not. */
  propose({ id, data, waiter, isUrgent = false }: EventOf<W, "propose">, nowMs: number): void {
    const { maxRequestBytes, raft, backlog, answers } = this.#parts;
    if (data.length > maxRequestBytes) answers.fail(waiter, "RequestTooLarge");
    else if (raft.isDiskFull) answers.fail(waiter, "NoSpace");
    else if (backlog.isTooLong(isUrgent)) answers.fail(waiter, "TooManyRequests");
    else this.#add(id, newEntry({ data }), waiter, nowMs);
  }

  /** Accepts a membership change, or responds with the reason why not. */
  changeMembership({ change, waiter }: EventOf<W, "changeMembership">, nowMs: number): void {
    if (this.#parts.backlog.isTooLong(false)) this.#parts.answers.fail(waiter, "TooManyRequests");
    else this.#add(change.id, newEntry(encodeMembershipEntry(change)), waiter, nowMs);
  }

  /**
   * Proposes a request of the member itself. It may be dropped, because `Duties` repeats a request that is lost.
   * @param requester the user to put in the request's header.
   */
  proposeOwn(duty: OwnProposal, requester: Requester, nowMs: number): void {
    const { ids, raft, proposals, ownWaiter } = this.#parts;
    const id = ids.next();
    const data = this.#encode(id, duty, requester);
    // Drop the proposal instead of queuing it. This member may have made the decision as leader, and a queued proposal
    // could be forwarded to the next leader.
    if (!raft.takesProposals) return;
    // This callback only lets the audit log observe the result. No client waits, so the entry is queued with id 0n.
    const waiter = ownWaiter?.(duty);
    if (waiter !== undefined) proposals.add(id, waiter, nowMs);
    this.#outbox.add(0n, newEntry({ data }));
    this.#dueMs = 0;
  }

  #encode(ID: bigint, duty: OwnProposal, { user: username, authRevision }: Requester): Uint8Array {
    if (duty.kind === "proposeV2")
      return encodeV2Request(newV2Request({ ID, method: "PUT", path: duty.path, val: duty.value }));
    const header = newRequestHeader({ ID, username, authRevision });
    return encodeInternalRaftRequest(newInternalRaftRequest({ header, body: duty.body }));
  }

  /**
   * Like `flush`, but forms larger batches under heavy load. It then delays the flush until the queue holds as many
   * proposals as are in flight. Batching pays off because one round of messages and syncs costs as much as handling
   * dozens of entries.
   * @returns the milliseconds until the flush is due, or undefined if the flush was not delayed.
   */
  flushOrGroup(nowMs: number): number | undefined {
    const waiting = this.#outbox.ids.length;
    const inFlight = this.#parts.proposals.size - waiting;
    const isSmall = waiting > 0 && waiting < inFlight && inFlight >= MIN_GROUPED_IN_FLIGHT;
    if (isSmall && this.#parts.raft.leaderTerm === this.#lost.term) {
      this.#dueMs ??= nowMs + MAX_GROUP_DELAY_MS;
      if (nowMs < this.#dueMs) return this.#dueMs - nowMs;
    }
    this.flush();
    return undefined;
  }

  /** Passes everything to raft, if it accepts proposals now. */
  flush(): void {
    const { raft, proposals, answers } = this.#parts;
    const { leaderTerm } = raft;
    this.#dueMs = undefined;
    if (leaderTerm !== undefined && leaderTerm !== this.#lost.term) this.#followLeader(leaderTerm);
    if (this.#outbox.isEmpty || !raft.takesProposals) return;
    for (const id of this.#outbox.flush(raft)) {
      const waiter = proposals.take(id);
      if (waiter !== undefined) answers.fail(waiter, "ProposalDropped");
    }
  }

  #followLeader(term: number): void {
    const unsent = new Set(this.#outbox.ids);
    this.#lost.replace(
      term,
      [...this.#parts.proposals.ids].filter((id) => !unsent.has(id)),
    );
  }

  /** Called when the first entry of a leader's term has been applied. */
  leaderSettled(term: number, nowMs: number): void {
    this.#lost.settle(term, nowMs);
    this.failLost(nowMs);
  }

  /** The leader's process has exited, so it will forward nothing. */
  leaderEnded(): void {
    this.#lost.leaderEnded();
  }

  /** Fails the requests that were sent to a former leader and are no longer expected to commit. */
  failLost(nowMs: number): void {
    const { proposals, answers } = this.#parts;
    for (const id of this.#lost.takeDue(nowMs)) {
      const waiter = proposals.take(id);
      if (waiter !== undefined) answers.fail(waiter, "TimeoutDueToLeaderFail");
    }
  }

  /** Drops requests that timed out while waiting for a leader. */
  forgetAbandoned(): void {
    this.#outbox.keep(this.#parts.proposals);
  }

  #add(id: bigint, entry: Entry, waiter: W, nowMs: number): void {
    const { proposals, answers } = this.#parts;
    if (proposals.isFull) return answers.fail(waiter, "TooManyRequests");
    proposals.add(id, waiter, nowMs);
    this.#outbox.add(id, entry);
  }
}
