/**
 * Admits requests to the log. It refuses those that are too large or too many, tracks the waiters, and passes a step's
 * proposals to raft together. Proposals wait here during an election or a transfer: both are shorter than their
 * timeout.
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
import type { Answers } from "./answers.ts";
import type { Backlog } from "./backlog.ts";
import type { OwnProposal } from "./duties.ts";
import type { MemberEvent } from "./events.ts";
import { LostProposals } from "./lost-proposals.ts";
import { Outbox } from "./outbox.ts";
import type { Proposals } from "./proposals.ts";
import type { RaftDriver } from "./raft-driver.ts";
import type { RequestIds } from "./request-ids.ts";

type EventOf<W, K extends MemberEvent<W>["kind"]> = Extract<MemberEvent<W>, { readonly kind: K }>;

/** How many election timeouts a former leader on a busy machine may take to forward its requests to the new leader. */
const ELECTIONS_TO_FORWARD = 3;

/** Proposals wait for a larger batch only if this many are in flight, and for at most `MAX_GROUP_DELAY_MS`. */
const MIN_GROUPED_IN_FLIGHT = 128;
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
    // A proposal made as leader must not wait here and then be forwarded to another leader.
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
   * Like `flush`, but under heavy load it waits until as many proposals are queued as are in flight. Batching pays off
   * because a round of messages and syncs costs as much as dozens of entries.
   * @returns the longest time that the queued proposals will still wait, or undefined if it has flushed.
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
