/** Builds the transactions that claim a free job, and that withdraw a claim whose job was never delivered. */
import { bytesFromLatin1 } from "@quorate/base";
import type { Compare, KeyValue, RequestOp, TxnRequest, TxnResponse } from "@quorate/proto";
import { createdAt, firstKey, hasValue, modifiedAt, putOp, rangeOp, together, txnAt, txnOp } from "../requests.ts";
import type { LeaseSession } from "../session.ts";
import type { ClaimLease } from "./claim-lease.ts";
import type { FreeJob } from "./front.ts";
import { DUE, type Layout, type Note } from "./layout.ts";

/**
 * A request to claim one job: the first of `jobs` that is still free. Listing several candidates lets competing
 * consumers each get a job, even though they all saw the same free jobs.
 */
export type ClaimRequest = {
  /** The candidates, oldest first. A job that is suspected of crashing its worker is always the only candidate. */
  readonly jobs: FreeJob[];
  readonly lease: LeaseSession;
  /** The value to store in the claim's key. It is unique to this request. */
  readonly mark: string;
  /** It is set if `lease` is lent by a finished job, which the same transaction acknowledges. */
  readonly lender: ClaimLease | undefined;
};

/** A successful claim. `row` holds the job's value, and is undefined if someone has deleted a delayed job's value. */
export type Claimed = { readonly request: ClaimRequest; readonly free: FreeJob; readonly row: KeyValue | undefined };

export function claimOp(layout: Layout, request: ClaimRequest, at = 0): RequestOp {
  const job = request.jobs[at]!;
  const { name, note } = job;
  const claim = layout.key("claims", name);
  const compare = [...isUnchanged(layout, job), createdAt(claim, 0)];
  // The new claim must replace the lender's. Otherwise a revoked lease would fail the whole transaction, and a claim
  // that a restore has brought back would stay for as long as the lease is passed on.
  if (request.lender !== undefined) compare.push(request.lender.guard);
  return txnOp({
    compare,
    success: [
      rangeOp({ key: layout.key(wasDelayed(job) ? "delayed" : "jobs", name) }),
      putOp({ key: claim, value: bytesFromLatin1(request.mark), lease: request.lease.id }),
      putCount(layout, job, { ...note, attempts: note.attempts + 1, unfinished: note.unfinished + 1 }),
    ],
    failure: at + 1 < request.jobs.length ? [claimOp(layout, request, at + 1)] : [],
  });
}

export function claimedIn(request: ClaimRequest, response: TxnResponse | undefined, at = 0): Claimed | undefined {
  if (response?.succeeded) return { request, free: request.jobs[at]!, row: firstKey(response, 0) };
  return response && claimedIn(request, txnAt(response, 0), at + 1);
}

/** Returns true if the job's value is stored under `delayed/` and not under `jobs/`. */
export function wasDelayed({ createRevision }: FreeJob): boolean {
  return createRevision === undefined;
}

/**
 * Builds the transaction that undoes a claim request. If the request has claimed a job, the claim is deleted and the
 * job's attempt count is restored.
 * @param fences set this if the claim request may still be in flight. The transaction then rewrites the keys that the
 *   claim request compares, so that a late claim request fails.
 */
export function withdrawal(layout: Layout, { jobs, mark }: ClaimRequest, fences: boolean): TxnRequest {
  const undo = (job: FreeJob): RequestOp => {
    const { name, note } = job;
    const putBack = putCount(layout, job, note);
    const fence = txnOp({ compare: isUnchanged(layout, job), success: [putBack], failure: [] });
    return txnOp({
      compare: [hasValue(layout.key("claims", name), bytesFromLatin1(mark))],
      success: [...layout.deleteFrom(name, "claims"), putBack],
      failure: fences ? [fence] : [],
    });
  };
  return together(jobs.map(undo));
}

function isUnchanged(layout: Layout, { name, createRevision, countRevision }: FreeJob): Compare[] {
  if (createRevision === undefined) return [modifiedAt(layout.key(DUE, name), countRevision)];
  return [createdAt(layout.key("jobs", name), createRevision), modifiedAt(layout.key("tries", name), countRevision)];
}

function putCount(layout: Layout, job: FreeJob, note: Note): RequestOp {
  return wasDelayed(job) ? layout.putDue(job.name, note) : layout.putTries(job.name, note.attempts);
}
