/**
 * Sends a consumer's transactions that acknowledge and claim jobs. It owns each claim until its job is delivered, and
 * withdraws one that nobody receives. Several transactions can be pending, because each reserves its jobs in the front.
 */
import { KVService, newKeyValue, type TxnResponse } from "@quorate/proto";
import { type ClientError, isRecoverable } from "../errors.ts";
import { deleteOp, putOp, txnAt, txnOp } from "../requests.ts";
import { IDEMPOTENT, persist } from "../rpc.ts";
import { allSettled, attempt, operationOf, perform, type Result, type Task } from "../task.ts";
import { appliedBy, Claim, jobLost } from "./claim.ts";
import { type Claimed, type ClaimRequest, claimedIn, claimOp, withdrawal } from "./claim-request.ts";
import type { Flag } from "./flag.ts";
import type { Front } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import type { SpareLeases } from "./leases.ts";

export type ClaimerDeps = {
  readonly queue: JobQueue;
  readonly leases: SpareLeases;
  readonly keepsOrder: boolean;
  readonly noSuspect: Flag;
  /** A withdrawal has ended, or no job is held any more. */
  readonly onChange: () => void;
  /** A withdrawal has failed, and will be repeated. */
  readonly onError: (error: ClientError) => void;
};

export type ClaimBatch = {
  /** It is undefined only if there are no requests. */
  readonly front: Front | undefined;
  readonly requests: readonly ClaimRequest[];
  readonly acks: readonly Claim[];
  /** The places to delete from the wait list. */
  readonly places: readonly string[];
  /** Returns the function that receives the next job, or undefined if nobody wants one any more. */
  readonly nextReceiver: () => ((claim: Claim) => void) | undefined;
};

const MAX_OPS = 32;
/** Requests have further jobs to fall back on for this many batches after one has found a job taken. */
const CONTESTED_BATCHES = 16;
const JOBS_PER_REQUEST = 8;
/** A batch may fetch this many bytes of values, or what arrives in this part of a call's timeout and of the TTL. */
const BATCH_BUDGET = { bytes: 64 * 1024, timePart: 1 / 4 };

export class Claimer {
  /** The delivered claims that are still kept, by the name of their job. */
  readonly held: Map<string, Claim> = new Map();
  /** The values of all claims that are requested, being withdrawn or held. */
  readonly marks: Set<string> = new Set();
  /** The most claims, and the most acknowledgements, of a transaction. It falls if the member has a lower limit. */
  maxOps: number = MAX_OPS;
  readonly #deps: ClaimerDeps;
  /** How many values fit into a batch, judging by the last one. Their sizes are unknown until they arrive. */
  #maxValues = 1;
  /** It starts again at 1 after a failure. Otherwise each small job ahead of large ones would cause another timeout. */
  #ceiling = MAX_OPS;
  #nextMark = 0;
  #contestedBatches = CONTESTED_BATCHES;
  #withdrawals = 0;
  #orderMs = Number.NEGATIVE_INFINITY;

  constructor(deps: ClaimerDeps) {
    this.#deps = deps;
  }

  /** Those jobs must be free again before this consumer takes later ones. */
  get isWithdrawing(): boolean {
    return this.#withdrawals > 0;
  }

  get maxClaims(): number {
    return Math.min(this.maxOps, this.#maxValues, this.#ceiling);
  }

  /** If the order is kept, later claims must not overtake a job that is free now, even if the front lacks it. */
  requireOrder(): void {
    this.#orderMs = this.#deps.queue.rpc.host.now();
  }

  mustCheckOrder(front: Front): boolean {
    return this.#deps.keepsOrder && !front.isCurrentAt(this.#orderMs);
  }

  /** Reserves the oldest free jobs for up to `count` claims. The requests must be sent. */
  plan(front: Front, count: number): ClaimRequest[] {
    const { leases, noSuspect } = this.#deps;
    const wanted = this.isWithdrawing ? 0 : Math.min(count, this.maxClaims);
    const depth = this.#contestedBatches > 0 ? Math.min(JOBS_PER_REQUEST, this.maxOps) : 1;
    const free = front.peek(Math.min(wanted * depth, 2 * this.maxOps), noSuspect.isRaised);
    const requests = free.slice(0, wanted).flatMap((job, i) => {
      const lease = leases.at(i);
      return lease === undefined ? [] : { lease, jobs: [job], mark: `${lease.id.toString(36)}-${this.#nextMark++}` };
    });
    // The rest is dealt out in turn. If others take the oldest jobs first, the requests together get the next ones.
    const ordinary = requests.filter(({ jobs }) => !jobs[0]!.isSuspect);
    const rest = free.slice(requests.length).filter(({ isSuspect }) => !isSuspect);
    for (const [i, job] of rest.slice(0, ordinary.length * (depth - 1)).entries())
      ordinary[i % ordinary.length]!.jobs.push(job);
    if (ordinary.length < requests.length) noSuspect.lower();
    for (const { jobs, mark } of requests) {
      front.setReserved(jobs, true);
      this.marks.add(mark);
    }
    return requests;
  }

  /** Returns false if others have taken all its jobs. An acknowledgement that was applied shows in its claim. */
  *send(batch: ClaimBatch): Task<boolean> {
    const { front, requests } = batch;
    const sentMs = this.#deps.queue.rpc.host.now();
    const checksOrder = front !== undefined && this.mustCheckOrder(front);
    const result = yield* this.#call(batch);
    if (result.error !== undefined) return this.#failed(batch, result.error);
    if (front === undefined || requests.length === 0) return true;
    front.dropWaiters(batch.places);
    this.#contestedBatches--;
    const token = result.value.header!.revision;
    const claimed = requests.flatMap((request, i) => this.#read(front, request, txnAt(result.value, i)) ?? []);
    if (claimed.length === 0) return false;
    this.#measure(claimed, sentMs);
    if (checksOrder) yield* front.reach(token, sentMs);
    claimed.sort((a, b) => (a.free.name < b.free.name ? -1 : 1));
    const unwanted = claimed
      .filter((one) => (checksOrder && !front.wasFirst(one.free.name)) || !this.#deliver(batch, one, token))
      .map(({ request }) => request);
    this.#withdraw(unwanted, false);
    return true;
  }

  *#call({ requests, acks, places }: ClaimBatch): Task<Result<TxnResponse>> {
    const { rpc, layout } = this.#deps.queue;
    const success = [
      ...requests.map((request) => claimOp(layout, request)),
      ...acks.map((claim) => txnOp({ compare: [claim.guard], success: claim.ackOps(), failure: [] })),
      ...places.map((name) => deleteOp(layout.key("waiters", name))),
    ];
    // This put is never applied. A full member of version 3.5 refuses only puts of the outermost transaction.
    const failure = requests.length > 0 ? [putOp({ key: layout.key("jobs", "") })] : [];
    const ends = acks.map((claim) => claim.beginWrite("ack"));
    const result = yield* attempt(rpc.call(KVService.txn, { compare: [], success, failure }));
    for (const [i, end] of ends.entries())
      end(appliedBy(result, (response) => txnAt(response, requests.length + i)!.succeeded));
    return result;
  }

  #read(front: Front, request: ClaimRequest, response: TxnResponse | undefined): Claimed | undefined {
    const { jobs } = request;
    const claimed = claimedIn(request, response);
    if (claimed?.free !== jobs[0]) this.#contestedBatches = CONTESTED_BATCHES;
    if (claimed === undefined) this.#forget(request);
    else front.setReserved(jobs.splice(jobs.indexOf(claimed.free) + 1), false);
    return claimed;
  }

  #measure(claimed: readonly Claimed[], sentMs: number): void {
    const { host, timeoutMs } = this.#deps.queue.rpc;
    const bytes = claimed.reduce((sum, { row }) => sum + (row?.value.length ?? 0), 0);
    const budgetMs = Math.min(timeoutMs, claimed[0]!.request.lease.ttl * 1_000) * BATCH_BUDGET.timePart;
    const growth = Math.max(BATCH_BUDGET.bytes / bytes, budgetMs / (host.now() - sentMs));
    this.#maxValues = Math.max(1, Math.floor(claimed.length * growth));
    this.#ceiling++;
  }

  /** Returns false if the claim is of no use any more. */
  #deliver({ front, nextReceiver }: ClaimBatch, { request, free, row }: Claimed, token: number): boolean {
    const { queue, leases, onChange } = this.#deps;
    const { name } = free;
    // Without a row, only the timer of a deleted job was left.
    const discard = (claim: Claim): unknown =>
      operationOf(claim.ack())(() => {
        claim.session.close(jobLost());
        this.#forget(request);
      });
    const receive = request.lease.isAlive && (row === undefined ? discard : nextReceiver());
    if (!receive) return false;
    const taken = { request, free, job: row ?? newKeyValue(), token, isLeaseShared: leases.isShared };
    const claim = new Claim(queue, taken, (reason) => {
      if (!leases.isShared) request.lease.stop(reason);
      this.marks.delete(request.mark);
      if (this.held.get(name) === claim) this.held.delete(name);
      if (this.held.size === 0) onChange();
    });
    leases.use(request.lease);
    this.held.get(name)?.verify();
    this.held.set(name, claim);
    if (front!.mayHaveEnded(name, token)) claim.verify();
    receive(claim);
    return true;
  }

  /** Ends a request whose job no handler gets. */
  #forget({ mark, jobs }: ClaimRequest): void {
    this.marks.delete(mark);
    if (jobs[0]!.isSuspect) this.#deps.noSuspect.raise();
  }

  #failed({ front, requests }: ClaimBatch, error: ClientError): true {
    this.#ceiling = 1;
    for (const { jobs } of requests) front?.setReserved(jobs, false);
    // A request without a response may have claimed a job, or may still do so. A full member has given its response.
    if (error.code === "OutcomeUnknown") this.#withdraw(requests, error.reason !== "NoSpace");
    else for (const request of requests) this.#forget(request);
    if (error.reason === "LeaseNotFound") for (const { lease } of requests) lease.stop(jobLost());
    if (!["InvalidArgument", "RequestTooLarge"].includes(error.code) || this.maxOps === 1) throw error;
    this.maxOps >>= 1;
    return true;
  }

  #withdraw(requests: readonly ClaimRequest[], mayArriveLate: boolean): void {
    if (requests.length === 0) return;
    this.#withdrawals++;
    operationOf(allSettled(requests.map((request, i) => this.#undo(request, mayArriveLate, i === 0))))(() => {
      this.#withdrawals--;
      this.requireOrder();
      for (const request of requests) this.#forget(request);
      this.#deps.onChange();
    });
  }

  /** A late request fails once its own lease is revoked. One with a shared lease must be fenced. */
  *#undo(request: ClaimRequest, mayArriveLate: boolean, reports: boolean): Task<void> {
    const { queue, leases, onError } = this.#deps;
    const txn = withdrawal(queue.layout, request, leases.isShared && mayArriveLate);
    const write = (): Task<unknown> => perform(queue.rpc.call(KVService.txn, txn, IDEMPOTENT));
    const mayPass = (error: ClientError): boolean => {
      if (reports && isRecoverable(error)) onError(error);
      return isRecoverable(error);
    };
    leases.use(request.lease);
    yield* attempt(operationOf(persist(queue.rpc.host, write, mayPass)));
    if (!leases.isShared) yield* leases.revoke([request.lease]);
  }
}
