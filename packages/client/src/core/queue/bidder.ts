/**
 * Sends a consumer's transactions that acknowledge and claim jobs, delivers the claims, and withdraws those that nobody
 * has received. Several of them can be under way at once, because each reserves its jobs in the front.
 */
import { bytesFromLatin1 } from "@quorate/base";
import { KVService, newKeyValue, type TxnResponse } from "@quorate/proto";
import type { ClientError } from "../errors.ts";
import { deleteOp, putOp, together, txnAt, txnOp } from "../requests.ts";
import { persistentCall } from "../rpc.ts";
import { allSettled, attempt, delay, operationOf, perform, type Result, race, type Task } from "../task.ts";
import { type Bid, bidOp, releaseOp, winOf, withdrawal } from "./bids.ts";
import { appliedBy, Claim, jobLost } from "./claim.ts";
import type { Front } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import type { SpareLeases } from "./leases.ts";
import { releaseOrExpire } from "./shared-session.ts";
import { isSuspect, type Slots } from "./slots.ts";

/** A call that wants a job. */
export type Taker = {
  /** A worker has slots, and a call of `take` does not. */
  readonly slots?: Slots | undefined;
  /** The job must be the oldest one that is free, counting all changes before this time. */
  readonly calledMs?: number | undefined;
  /** Returns the function that receives the job, or undefined if nobody wants one any more. */
  readonly accept: () => ((claim: Claim) => void) | undefined;
};

export type Round = {
  /** It is undefined only if there are no bids. */
  readonly front: Front | undefined;
  readonly bids: readonly TakerBid[];
  readonly acks: readonly Claim[];
  /** The places to delete from the wait list. */
  readonly places: readonly string[];
};

type TakerBid = Bid & { readonly taker: Taker };
type Won = { readonly bid: TakerBid; readonly claim: Claim };

const MAX_BIDS = 32;
/** Bids have further jobs to fall back on for this many rounds after one has found a job taken. */
const CONTESTED_ROUNDS = 16;
const JOBS_PER_BID = 8;

export class Bidder {
  /** The jobs that were delivered, and whose sessions have not ended. */
  readonly held: Map<string, Claim> = new Map();
  /** The most bids, and the most acknowledgements, of a request. It falls if the member has a lower limit. */
  maxBids: number = MAX_BIDS;
  readonly #queue: JobQueue;
  readonly #leases: SpareLeases;
  readonly #onChange: () => void;
  #marks = 0;
  #contestedRounds = CONTESTED_ROUNDS;
  #withdrawals = 0;
  /** How often this consumer has returned a job, and how many of those times the front is known to include. */
  readonly #returns = { made: 0, seen: 0 };

  /** @param onChange called when a withdrawal has ended, or no job is held any more. */
  constructor(queue: JobQueue, leases: SpareLeases, onChange: () => void) {
    this.#queue = queue;
    this.#leases = leases;
    this.#onChange = onChange;
  }

  /** Those jobs must be free again before this consumer takes later ones. */
  get isWithdrawing(): boolean {
    return this.#withdrawals > 0;
  }

  /** The next claims must wait for the watch, because the front may lack a job that this consumer has returned. */
  get mustCheckOrder(): boolean {
    return this.#returns.seen < this.#returns.made;
  }

  noteReturn(): void {
    this.#returns.made++;
  }

  /** Gives the oldest free jobs to the takers that can start them. The bids must be sent. */
  plan(front: Front, takers: Iterable<Taker>, count: number): TakerBid[] {
    const wanted = Math.min(count, this.maxBids);
    const free = front.peek(this.#contestedRounds > 0 ? Math.min(wanted * JOBS_PER_BID, 2 * this.maxBids) : wanted);
    const bids: TakerBid[] = [];
    for (const taker of this.isWithdrawing ? [] : takers) {
      const [job, lease] = [free[bids.length], this.#leases.at(bids.length)];
      if (job === undefined || lease === undefined || bids.length === wanted) break;
      if (taker.slots?.enter(job) === false) continue;
      bids.push({ taker, lease, jobs: [job], mark: bytesFromLatin1(`${lease.id.toString(36)}-${this.#marks++}`) });
    }
    // The rest is dealt out in turn. If others take the oldest jobs first, the bids together then win the next ones.
    const end = Math.min(free.length, bids.length * Math.min(JOBS_PER_BID, this.maxBids));
    let used = bids.length;
    for (; used < end && !isSuspect(free[used]!); used++) bids[used % bids.length]!.jobs.push(free[used]!);
    front.reserve(used);
    return bids;
  }

  /** Returns false if others have taken all its jobs. An acknowledgement that was applied shows in its claim. */
  *send(round: Round): Task<boolean> {
    const { front, bids, places } = round;
    const returns = this.#returns.made;
    const isUnsure = ({ taker: { calledMs } }: TakerBid): boolean =>
      calledMs !== undefined && (calledMs > front!.askedMs || !front!.isConsistent);
    const checksOrder = this.mustCheckOrder || bids.some(isUnsure);
    const result = yield* this.#call(round);
    if (result.error !== undefined) return this.#failed(round, result.error);
    if (front === undefined || bids.length === 0) return true;
    front.dropWaiters(places);
    this.#contestedRounds--;
    const won = bids.flatMap((bid, i) => this.#winOf(front, bid, result.value, i) ?? []);
    if (won.length === 0) return false;
    if (checksOrder) {
      yield* front.reach(won[0]!.claim.token);
      this.#returns.seen = returns;
    }
    won.sort((a, b) => (a.claim.name < b.claim.name ? -1 : 1));
    const refused = won.filter((one) => (checksOrder && !front.wasFirst(one.claim.name)) || !this.#deliver(front, one));
    for (const { bid, claim } of refused) {
      claim.session.stop(jobLost());
      bid.taker.slots?.leave();
    }
    this.#withdraw(
      refused.map(({ bid }) => bid),
      false,
    );
    return true;
  }

  *#call({ bids, acks, places }: Round): Task<Result<TxnResponse>> {
    const { rpc, layout } = this.#queue;
    const success = [
      ...bids.map((bid) => bidOp(layout, bid)),
      ...acks.map((claim) => txnOp({ compare: [claim.guard], success: claim.ackOps(), failure: [] })),
      ...places.map((name) => deleteOp(layout.key("waiters", name))),
    ];
    // This put is never applied. A full member of version 3.5 refuses only puts of the outermost transaction.
    const failure = bids.length > 0 ? [putOp({ key: layout.key("jobs", "") })] : [];
    const ends = acks.map((claim) => claim.beginWrite("ack"));
    const result = yield* attempt(rpc.call(KVService.txn, { compare: [], success, failure }));
    for (const [i, end] of ends.entries())
      end(appliedBy(result, (response) => txnAt(response, bids.length + i)!.succeeded));
    return result;
  }

  #winOf(front: Front, bid: TakerBid, response: TxnResponse, index: number): Won | undefined {
    const win = winOf(txnAt(response, index));
    if (win?.at !== 0) this.#contestedRounds = CONTESTED_ROUNDS;
    if (win === undefined) return void bid.taker.slots?.leave();
    for (const job of bid.jobs.splice(win.at + 1)) front.restore(job);
    const taken = { bid, free: bid.jobs[win.at]!, job: win.row ?? newKeyValue(), token: response.header!.revision };
    const claim = new Claim(this.#queue, { ...taken, isLeaseShared: this.#leases.isShared });
    if (win.row !== undefined) return { bid, claim };
    // Only the timer of a deleted job was left.
    this.#leases.use(bid.lease);
    operationOf(claim.ack())(() => claim.close(jobLost()));
    return void bid.taker.slots?.leave();
  }

  /** Returns false if the claim is of no use any more. */
  #deliver(front: Front, { bid, claim }: Won): boolean {
    const { name, session, token } = claim;
    const receive = session.isAlive && bid.taker.slots?.isClosed !== true ? bid.taker.accept() : undefined;
    if (receive === undefined) return false;
    this.#leases.use(bid.lease);
    this.held.get(name)?.verify();
    this.held.set(name, claim);
    session.ended(() => {
      if (this.held.get(name) === claim) this.held.delete(name);
      if (this.held.size === 0) this.#onChange();
    });
    if (front.mayHaveEnded(name, token)) claim.verify();
    receive(claim);
    return true;
  }

  #failed({ front, bids }: Round, error: ClientError): true {
    // A request without a response may have won jobs, or may still win them. A full member has given its response.
    if (error.code === "OutcomeUnknown") this.#withdraw(bids, error.reason !== "NoSpace");
    for (const { jobs, taker } of bids) {
      for (const job of jobs) front?.restore(job);
      taker.slots?.leave();
    }
    if (error.reason === "LeaseNotFound") for (const { lease } of bids) lease.stop(jobLost());
    if (error.code !== "InvalidArgument" || this.maxBids === 1) throw error;
    this.maxBids >>= 1;
    return true;
  }

  #withdraw(bids: readonly Bid[], mayArriveLate: boolean): void {
    if (bids.length === 0) return;
    this.#withdrawals++;
    this.noteReturn();
    operationOf(allSettled(bids.map((bid) => this.#undo(bid, mayArriveLate))))(() => {
      this.#withdrawals--;
      this.#onChange();
    });
  }

  /** A bid with a lease of its own cannot win once that is revoked. One with a shared lease must be fenced. */
  *#undo(bid: Bid, mayArriveLate: boolean): Task<void> {
    const { rpc, layout } = this.#queue;
    const { isShared } = this.#leases;
    const { lease, jobs, mark } = bid;
    const request = withdrawal(layout, bid, isShared && mayArriveLate);
    this.#leases.use(lease);
    for (;;) {
      const { error } = yield* attempt(operationOf(persistentCall(rpc, KVService.txn, request)));
      if (!isShared) return yield* this.#leases.revoke([lease]);
      if (error === undefined) return;
      // A full cluster refuses the withdrawal. The claim is then deleted, and again for as long as it may yet appear.
      const release = together(jobs.map(({ name }) => releaseOp(layout, name, mark)));
      yield* releaseOrExpire(rpc.host, lease, persistentCall(rpc, KVService.txn, release));
      if (!mayArriveLate) return;
      yield* perform(race(lease.ended, delay(rpc.host, (lease.ttl * 1_000) / 2)));
    }
  }
}
