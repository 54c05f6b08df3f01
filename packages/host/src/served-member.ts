/**
 * A member as its services see it: what they read, and what they ask to be done through the log. It gives each request its id; who waits is told
 * once. What only the process around the member can do, such as reading its files, the one who serves adds.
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

/** Bytes of one block that encoded proposals are cut from: neighbours leave the log together. */
const PROPOSAL_BLOCK_BYTES = 256 * 1024;

export class ServedMember<B extends HostBackend, I> {
  readonly host: MemberHost<B, I>;
  /** Where raft stands. */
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

  /** The id of a proposal. */
  protected newProposalId(_caller: Caller): bigint {
    return this.nextId();
  }

  propose(caller: Caller, body: InternalRaftRequestBody, settle: Waiter): void {
    const id = this.newProposalId(caller);
    const header = { ID: id, username: caller.user, authRevision: caller.authRevision };
    const request = newInternalRaftRequest({ header, body });
    const data = this.#slab.allocate(sizeInternalRaftRequest(request));
    writeInternalRaftRequest(new Writer(data), request);
    this.#push({ kind: "propose", id, data, waiter: this.timed(body.kind, settle), isUrgent: this.isUrgent(body) });
  }

  /** The waiter of a proposal, for a server that measures how long it waits. */
  protected timed(_kind: InternalRaftRequestBody["kind"], settle: Waiter): Waiter {
    return settle;
  }

  /** A request that is let in although too many others wait. */
  protected isUrgent(_body: InternalRaftRequestBody): boolean {
    return false;
  }

  /** `propose` for a put that is encoded already, in the form of the codec: what most requests are. The bytes are copied. */
  proposePut(caller: Caller, request: Uint8Array, settle: Waiter): void {
    const id = this.newProposalId(caller);
    const data = encodePutProposal(id, request, this.#slab, caller);
    this.#push({ kind: "propose", id, data, waiter: this.timed("put", settle) });
  }

  /** `proposePut` for a transaction. */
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

  /** After each step of the member. */
  afterStep(): void {
    this.#waits.settle(this.raft.appliedIndex, this.now());
  }

  /** Tells who waits for something to be applied that it will not be. */
  endWaits(): void {
    this.#waits.stop();
  }

  #push(event: MemberEvent<Waiter> & { readonly waiter: Waiter }): void {
    if (this.host.push(event)) return;
    const code = this.host.isStopped ? "Stopped" : "TooManyRequests";
    event.waiter({ kind: "failed", code, revision: this.machine.parts.store.currentRev });
  }
}

/** A waiter that only wants to know whether all is well. */
function confirming(confirmed: Confirmed): Waiter {
  return (settled: Settled) => confirmed(settled.kind === "failed" ? settled.code : undefined);
}
