/** The requests that claim free jobs, and that undo a claim which nobody has received. */
import type { Compare, KeyValue, RequestOp, TxnRequest, TxnResponse } from "@quorate/proto";
import { createdAt, firstKey, hasValue, modifiedAt, putOp, rangeOp, together, txnAt, txnOp } from "../requests.ts";
import type { LeaseSession } from "../session.ts";
import type { FreeJob } from "./front.ts";
import { DUE, type Layout, type Note } from "./layout.ts";

/** A bid claims the first of its jobs that is still free, so that consumers who saw the same ones all get one. */
export type Bid = {
  readonly jobs: FreeJob[];
  readonly lease: LeaseSession;
  /** The value of the claim. No other bid has it. */
  readonly mark: Uint8Array;
};

export function bidOp(layout: Layout, bid: Bid, at = 0): RequestOp {
  const job = bid.jobs[at]!;
  const { name, note } = job;
  const claim = layout.key("claims", name);
  return txnOp({
    compare: [...isUnchanged(layout, job), createdAt(claim, 0)],
    success: [
      rangeOp({ key: layout.key(wasDelayed(job) ? "delayed" : "jobs", name) }),
      putOp({ key: claim, value: bid.mark, lease: bid.lease.id }),
      putCount(layout, job, { attempts: note.attempts + 1, unfinished: note.unfinished + 1 }),
    ],
    failure: at + 1 < bid.jobs.length ? [bidOp(layout, bid, at + 1)] : [],
  });
}

/** Tells which of its jobs a bid has won, if any. The row is missing if somebody has deleted a delayed job's value. */
export function winOf(
  response: TxnResponse | undefined,
  at = 0,
): { readonly at: number; readonly row: KeyValue | undefined } | undefined {
  if (response === undefined) return undefined;
  return response.succeeded ? { at, row: firstKey(response, 0) } : winOf(txnAt(response, 0), at + 1);
}

/** Whether its value is under `delayed/`. */
export function wasDelayed({ createRevision }: FreeJob): boolean {
  return createRevision === undefined;
}

/**
 * Frees the job that the bid has won, if any, and takes back the attempt.
 * @param fences also rewrites the counts that the bid compares, so that it fails if it has yet to arrive.
 */
export function withdrawal(layout: Layout, { jobs, mark }: Bid, fences: boolean): TxnRequest {
  const undo = (job: FreeJob): RequestOp => {
    const { name, note } = job;
    // A client of 0.2.1 may have moved the job to `jobs/`.
    const putBack = txnOp({
      compare: [createdAt(layout.key(DUE, name), 0)],
      success: [layout.putTries(name, note.attempts)],
      failure: [layout.putDue(name, note)],
    });
    const fence = txnOp({ compare: isUnchanged(layout, job), success: [putCount(layout, job, note)], failure: [] });
    return txnOp({
      compare: [hasValue(layout.key("claims", name), mark)],
      success: [...layout.deleteFrom(name, "claims"), putBack],
      failure: fences ? [fence] : [],
    });
  };
  return together(jobs.map(undo));
}

/** Only deletes the claim, which a full cluster allows too. */
export function releaseOp(layout: Layout, name: string, mark: Uint8Array): RequestOp {
  const compare = [hasValue(layout.key("claims", name), mark)];
  return txnOp({ compare, success: layout.deleteFrom(name, "claims"), failure: [] });
}

function isUnchanged(layout: Layout, { name, createRevision, countRevision }: FreeJob): Compare[] {
  if (createRevision === undefined) return [modifiedAt(layout.key(DUE, name), countRevision)];
  return [createdAt(layout.key("jobs", name), createRevision), modifiedAt(layout.key("tries", name), countRevision)];
}

function putCount(layout: Layout, job: FreeJob, note: Note): RequestOp {
  return wasDelayed(job) ? layout.putDue(job.name, note) : layout.putTries(job.name, note.attempts);
}
