/**
 * The interface through which the API services read from a member and propose to it. It assigns request ids, and calls
 * each request's callback once. The server adds what only a real process can do, such as reading the member's files.
 */
import { type HostBackend, Slab } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import type { Member, MemberEvent, Settled } from "@quorate/member";
import type { WatchableStore } from "@quorate/mvcc";
import {
  type ConfChange,
  type InternalRaftRequestBody,
  newInternalRaftRequest,
  sizeInternalRaftRequest,
  Writer,
  writeInternalRaftRequest,
} from "@quorate/proto";
import { ApplyWaits, type Confirmed } from "./apply-waits.ts";
import type { Caller } from "./caller.ts";
import type { MemberHost } from "./member-host.ts";
import type { Waiter } from "./ports.ts";
import { encodePutProposal, encodeTxnProposal } from "./put-proposal.ts";

/**
 * Encoded proposals are allocated from shared blocks of this size. Sharing wastes little memory, because a block holds
 * consecutive log entries, which are discarded at about the same time.
 */
const PROPOSAL_BLOCK_BYTES = 256 * 1024;

export class ServedMember<B extends HostBackend, I> {
  readonly host: MemberHost<B, I>;
  /** The member's raft state. */
  readonly raft: Member<Waiter>;
  readonly watchable: WatchableStore;
  readonly memberId: bigint;
  readonly #slab = new Slab(PROPOSAL_BLOCK_BYTES);
  readonly #waits = new ApplyWaits();

  constructor(host: MemberHost<B, I>) {
    this.host = host;
    this.raft = host.member;
    this.watchable = host.watchable;
    this.memberId = host.id;
  }

  get machine(): Machine {
    return this.host.machine;
  }

  get backend(): B {
    return this.host.backend;
  }

  now(): number {
    return this.host.now();
  }

  /** A fresh request id (etcd's idutil). */
  nextId(): bigint {
    return this.raft.nextId();
  }

  /** Returns the id for a new proposal. A subclass can override it to see the caller of each proposal. */
  protected newProposalId(_caller: Caller): bigint {
    return this.nextId();
  }

  propose(caller: Caller, body: InternalRaftRequestBody, settle: Waiter): void {
    const id = this.newProposalId(caller);
    const header = { ID: id, username: caller.user, authRevision: caller.authRevision };
    const request = newInternalRaftRequest({ header, body });
    const data = this.#slab.allocate(sizeInternalRaftRequest(request));
    writeInternalRaftRequest(new Writer(data), request);
    const waiter = this.timed(body.kind, caller.isMember ? this.#observed(body, settle) : settle);
    this.#push({ kind: "propose", id, data, waiter, isUrgent: this.isUrgent(body) });
  }

  #observed(body: InternalRaftRequestBody, settle: Waiter): Waiter {
    const observe = this.host.ownWaiter?.({ kind: "propose", body });
    return (settled) => {
      observe?.(settled);
      settle(settled);
    };
  }

  /** A subclass can override this to wrap the waiter, and measure how long the proposal takes. */
  protected timed(_kind: InternalRaftRequestBody["kind"], settle: Waiter): Waiter {
    return settle;
  }

  /** Returns true if this request should be admitted even when an apply backlog makes the member refuse others. */
  protected isUrgent(_body: InternalRaftRequestBody): boolean {
    return false;
  }

  /** A faster `propose` for the most common request: a PutRequest that is already encoded. The bytes are copied. */
  proposePut(caller: Caller, request: Uint8Array, settle: Waiter): void {
    const id = this.newProposalId(caller);
    const data = encodePutProposal(id, request, this.#slab, caller);
    this.#push({ kind: "propose", id, data, waiter: this.timed("put", settle) });
  }

  /** Like `proposePut`, but for an encoded transaction. */
  proposeTxn(caller: Caller, request: Uint8Array, settle: Waiter): void {
    const id = this.newProposalId(caller);
    const data = encodeTxnProposal(id, request, this.#slab, caller);
    this.#push({ kind: "propose", id, data, waiter: this.timed("txn", settle) });
  }

  confirmRead(confirmed: Confirmed): void {
    this.#push({ kind: "read", waiter: confirming(confirmed) });
  }

  changeMembership(change: ConfChange, confirmed: Confirmed): void {
    const numbered = { ...change, id: this.nextId() };
    this.#push({ kind: "changeMembership", change: numbered, waiter: confirming(confirmed) });
  }

  moveLeader(target: bigint, confirmed: Confirmed): void {
    this.#push({ kind: "moveLeader", target, waiter: confirming(confirmed) });
  }

  whenApplied(timeoutMs: number, confirmed: Confirmed, index: number = this.raft.commitIndex): void {
    if (this.raft.appliedIndex >= index) confirmed(undefined);
    else this.#waits.add({ index, deadlineMs: this.now() + timeoutMs, confirmed });
  }

  learnerProgress(id: bigint): { readonly match: number; readonly leaderMatch: number } | undefined {
    if (!this.raft.isLeader) return undefined;
    const match = this.raft.matchOf(id);
    const leaderMatch = this.raft.matchOf(this.memberId);
    return match === undefined || leaderMatch === undefined ? undefined : { match, leaderMatch };
  }

  activeSince(id: bigint): number | undefined {
    return this.host.activeSince(id);
  }

  fail(error: unknown): void {
    this.host.fail(error);
  }

  noteFailure(error: unknown): void {
    this.host.noteFailure(error);
  }

  /** Completes the waits of `whenApplied`. Call it after each step of the member. */
  afterStep(): void {
    this.#waits.settle(this.raft.appliedIndex, this.now());
  }

  /** Fails all callers that wait for an index to be applied. */
  endWaits(): void {
    this.#waits.stop();
  }

  #push(event: MemberEvent<Waiter> & { readonly waiter: Waiter }): void {
    if (this.host.push(event)) return;
    const code = this.host.isStopped ? "Stopped" : "TooManyRequests";
    event.waiter({ kind: "failed", code, revision: this.machine.parts.store.currentRev });
  }
}

/** Adapts a callback that only needs success or failure to one that receives a request's full result. */
function confirming(confirmed: Confirmed): Waiter {
  return (settled: Settled) => confirmed(settled.kind === "failed" ? settled.code : undefined);
}
