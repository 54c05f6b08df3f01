/**
 * Sends the transactions with which a consumer acknowledges and claims jobs. The `Claimer` owns each claim until the
 * job is delivered, and withdraws the claim if no caller wants the job any more.
 *
 * Several transactions can be in flight at once. They never compete for a job, because each transaction reserves its
 * jobs in the local copy of the queue (`Front`).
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
  /** Called when unwanted claims have been undone, and when the consumer no longer holds any job. */
  readonly onChange: () => void;
  /** Called when the withdrawal of a claim has failed and will be retried. */
  readonly onError: (error: ClientError) => void;
};

export type ClaimBatch = {
  /** The local copy of the queue. It may be undefined only if `requests` is empty. */
  readonly front: Front | undefined;
  readonly requests: readonly ClaimRequest[];
  readonly acks: readonly Claim[];
  /** The names of the keys to delete under `waiters/`, which lists the consumers that are waiting for a job. */
  readonly places: readonly string[];
  /** Returns the function that receives the next job, or undefined if nobody wants one any more. */
  readonly nextReceiver: () => ((claim: Claim) => void) | undefined;
};

const MAX_OPS = 32;
/**
 * When this consumer loses the race for a job, it adds fallback jobs to its claim requests. It keeps doing so for this
 * many batches.
 */
const CONTESTED_BATCHES = 16;
const JOBS_PER_REQUEST = 8;
/**
 * Limits the total size of the job values that one batch fetches. A batch may always fetch `bytes`. A larger batch is
 * allowed if its transfer is expected to be fast enough. The transfer may take the fraction `timePart` of the call
 * timeout or of the lease's TTL, whichever is shorter.
 */
const BATCH_BUDGET = { bytes: 64 * 1024, timePart: 1 / 4 };

export class Claimer {
  /**
   * The marks of the claims that this consumer is requesting, holding or undoing. A mark is the unique value stored in
   * a claim's key.
   */
  readonly marks: Set<string> = new Set();
  /**
   * The limit on the claims in one transaction, and separately on its acknowledgements. It is halved when a member
   * refuses a transaction as too large.
   */
  maxOps: number = MAX_OPS;
  readonly #deps: ClaimerDeps;
  /**
   * The claims of the jobs that were delivered and are still held, by job name. Each is in a cell, which is emptied for
   * the reason that callbacks.ts gives.
   */
  readonly #held = new Map<string, { claim: Claim | undefined }>();
  /**
   * How many jobs fit into `BATCH_BUDGET`. It is estimated from the last batch, because sizes are unknown in advance.
   */
  #maxValues = 1;
  /**
   * A limit on the claims in a batch that drops to 1 after a failure, and grows by 1 with each success. `#maxValues`
   * alone would rise too fast after one small job, and a batch of large jobs would then time out again.
   */
  #ceiling = MAX_OPS;
  #nextMark = 0;
  #contestedBatches = CONTESTED_BATCHES;
  #withdrawals = 0;
  #orderMs = Number.NEGATIVE_INFINITY;

  constructor(deps: ClaimerDeps) {
    this.#deps = deps;
  }

  /** True while unwanted claims are being undone. No jobs are claimed meanwhile, so that the freed jobs run first. */
  get isWithdrawing(): boolean {
    return this.#withdrawals > 0;
  }

  get holdsJobs(): boolean {
    return this.#held.size > 0;
  }

  holds(name: string): boolean {
    return this.#held.has(name);
  }

  /** Returns the claims that are held on these jobs, or on any job. */
  claimsOn(names: Iterable<string> = this.#held.keys()): Claim[] {
    return [...names].flatMap((name) => this.#held.get(name)?.claim ?? []);
  }

  get maxClaims(): number {
    return Math.min(this.maxOps, this.#maxValues, this.#ceiling);
  }

  /**
   * Ensures that no newer job is delivered ahead of a job that is unclaimed now. This includes jobs that the local copy
   * of the queue does not show yet. The call has no effect without `keepsOrder`.
   */
  requireOrder(): void {
    this.#orderMs = this.#deps.queue.rpc.host.now();
  }

  mustCheckOrder(front: Front): boolean {
    return this.#deps.keepsOrder && !front.isCurrentAt(this.#orderMs);
  }

  /**
   * Builds up to `count` claim requests, and reserves the oldest free jobs for them. The caller must send them.
   * @param acks the jobs that the same transaction acknowledges. Unless the lease is shared, the requests use the
   *   leases of these jobs, because the spare leases belong to the consumer's main loop.
   */
  plan(front: Front, count: number, acks?: readonly Claim[]): ClaimRequest[] {
    const { leases, noSuspect } = this.#deps;
    const lenders = leases.isShared ? undefined : acks?.filter(({ canLend }) => canLend);
    const wanted = this.isWithdrawing ? 0 : Math.min(count, this.maxClaims);
    const depth = this.#contestedBatches > 0 ? Math.min(JOBS_PER_REQUEST, this.maxOps) : 1;
    const free = front.peek(Math.min(wanted * depth, 2 * this.maxOps), noSuspect.isRaised);
    const requests = free.slice(0, wanted).flatMap((job, i) => {
      const lender = lenders?.[i]?.ownLease;
      const lease = lenders === undefined ? leases.at(i) : lender?.lend();
      if (lease === undefined) return [];
      return { lease, lender, jobs: [job], mark: `${lease.id.toString(36)}-${this.#nextMark++}` };
    });
    // Distribute the remaining jobs round-robin as fallbacks. If other consumers take the oldest jobs first, these
    // requests together still get the next oldest jobs.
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

  /**
   * Sends a batch, and delivers the jobs that it claims. Returns false if other consumers had taken all of its jobs. To
   * see whether an acknowledgement was applied, check `isAcked` of its claim.
   */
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
    // If a lender had lost its claim, the request has failed although its jobs may still be free.
    for (const [i, { guard }] of batch.acks.entries())
      if (!txnAt(result.value, requests.length + i)!.succeeded)
        front.setReserved(requests.find(({ lender }) => lender?.guard === guard)?.jobs ?? [], false);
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
    // This put is never applied. It makes an etcd 3.5 member enforce its space quota, which that version checks only
    // for the puts of the outermost transaction.
    const failure = requests.length > 0 ? [putOp({ key: layout.key("jobs", "") })] : [];
    const ends = acks.map((claim) => claim.beginWrite("ack"));
    // The member can then work on this batch while we process the next. Otherwise the two would take turns.
    const result = yield* attempt(rpc.call(KVService.txn, { compare: [], success, failure }, { flushes: true }));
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

  /** Hands a claimed job to a waiting caller. Returns false if no caller is waiting, or if the lease has been lost. */
  #deliver({ front, nextReceiver }: ClaimBatch, { request, free, row }: Claimed, token: number): boolean {
    const { queue, leases, onChange } = this.#deps;
    const { name } = free;
    // If there is no row, someone has deleted the job's value. Acknowledge the job to remove its remaining keys.
    const discard = (claim: Claim): unknown =>
      operationOf(claim.ack())(() => {
        claim.session.close(jobLost());
        this.#forget(request);
      });
    const receive = request.lease.isAlive && (row === undefined ? discard : nextReceiver());
    if (!receive) return false;
    const taken = { request, free, job: row ?? newKeyValue(), token, isLeaseShared: leases.isShared };
    const claim = new Claim(queue, taken, (reason) => {
      claim.ownLease?.stop(reason);
      this.marks.delete(request.mark);
      cell.claim = undefined;
      if (this.#held.get(name) === cell) this.#held.delete(name);
      if (!this.holdsJobs) onChange();
    });
    const cell: { claim: Claim | undefined } = { claim };
    request.lender?.endLoan(true);
    leases.use(request.lease);
    this.#held.get(name)?.claim?.verify();
    this.#held.set(name, cell);
    if (front!.mayHaveEnded(name, token)) claim.verify();
    receive(claim);
    return true;
  }

  /** Cleans up after a claim request that has delivered no job. */
  #forget({ mark, jobs, lender }: ClaimRequest): void {
    lender?.endLoan(false);
    this.marks.delete(mark);
    if (jobs[0]!.isSuspect) this.#deps.noSuspect.raise();
  }

  #failed({ front, requests }: ClaimBatch, error: ClientError): true {
    this.#ceiling = 1;
    for (const { jobs } of requests) front?.setReserved(jobs, false);
    // If the outcome is unknown, the requests may have claimed jobs, so undo them. They may also still be in flight,
    // unless the member has answered with `NoSpace`.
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

  /**
   * Undoes one claim request, and makes sure that the request fails if it reaches the cluster later. If the request has
   * its own lease, that lease is revoked. With a shared or lent lease, the keys that it compares are rewritten.
   */
  *#undo(request: ClaimRequest, mayArriveLate: boolean, reports: boolean): Task<void> {
    const { queue, leases, onError } = this.#deps;
    const ownsLease = !leases.isShared && request.lender === undefined;
    const txn = withdrawal(queue.layout, request, !ownsLease && mayArriveLate);
    const write = (): Task<unknown> => perform(queue.rpc.call(KVService.txn, txn, IDEMPOTENT));
    const isRetryable = (error: ClientError): boolean => {
      if (reports && isRecoverable(error)) onError(error);
      return isRecoverable(error);
    };
    leases.use(request.lease);
    yield* attempt(operationOf(persist(queue.rpc.host, write, isRetryable)));
    if (ownsLease) yield* leases.revoke([request.lease]);
  }
}
