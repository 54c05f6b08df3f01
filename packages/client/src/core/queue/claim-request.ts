/** The requests that claim free jobs, and that undo a claim which nobody has received. */
import { bytesFromLatin1 } from "@quorate/base";
import type { Compare, KeyValue, RequestOp, TxnRequest, TxnResponse } from "@quorate/proto";
import { createdAt, firstKey, hasValue, modifiedAt, putOp, rangeOp, together, txnAt, txnOp } from "../requests.ts";
import type { LeaseSession } from "../session.ts";
import type { FreeJob } from "./front.ts";
import { DUE, type Layout, type Note } from "./layout.ts";

/** It claims the first of its jobs that is still free, so that consumers who saw the same ones all get one. */
export type ClaimRequest = {
  /** A suspect is always the only one. */
  readonly jobs: FreeJob[];
  readonly lease: LeaseSession;
  /** The value of the claim. No other request has it. */
  readonly mark: string;
};

/** The row with the job's value is missing if somebody has deleted that of a delayed job. */
export type Claimed = { readonly request: ClaimRequest; readonly free: FreeJob; readonly row: KeyValue | undefined };

export function claimOp(layout: Layout, request: ClaimRequest, at = 0): RequestOp {
  const job = request.jobs[at]!;
  const { name, note } = job;
  const claim = layout.key("claims", name);
  return txnOp({
    compare: [...isUnchanged(layout, job), createdAt(claim, 0)],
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

/** Whether its value is under `delayed/`. */
export function wasDelayed({ createRevision }: FreeJob): boolean {
  return createRevision === undefined;
}

/**
 * Frees the job that the request has claimed, if any, and takes back the attempt.
 * @param fences also rewrites the counts that the request compares, so that it fails if it has yet to arrive.
 */
export function withdrawal(layout: Layout, { jobs, mark }: ClaimRequest, fences: boolean): TxnRequest {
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
