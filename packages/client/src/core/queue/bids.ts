/** The requests that claim free jobs, each with a lease of its own, and that undo a claim which nobody has received. */
import { KVService, type RequestOp, type TxnResponse } from "@quorate/proto";
import { createdAt, firstKey, leasedTo, modifiedAt, putOp, rangeOp, together, txnAt, txnOp } from "../requests.ts";
import { persistentCall } from "../rpc.ts";
import type { LeaseSession } from "../session.ts";
import type { Task } from "../task.ts";
import { Claim } from "./claim.ts";
import type { FreeJob } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { type Layout, triesIn } from "./layout.ts";

/** A bid claims the first of its jobs that is still free, so that consumers who saw the same ones all get one. */
export type Bid = { readonly jobs: readonly FreeJob[]; readonly session: LeaseSession };

const JOBS_PER_BID = 8;

/** Deals the jobs out in turn. If others take the oldest ones first, the bids together then win the next ones. */
export function bidsFor(free: readonly FreeJob[], sessions: readonly LeaseSession[]): Bid[] {
  return sessions.slice(0, free.length).map((session, i) => {
    return { session, jobs: free.filter((_, at) => at % sessions.length === i).slice(0, JOBS_PER_BID) };
  });
}

export function bidOp(layout: Layout, { jobs: [first, ...others], session }: Bid): RequestOp {
  const { name, createRevision, tries } = first!;
  const [job, claim] = [layout.key("jobs", name), layout.key("claims", name)];
  const isUnchanged = modifiedAt(layout.key("tries", name), tries?.modRevision ?? 0);
  return txnOp({
    compare: [createdAt(job, createRevision), createdAt(claim, 0), isUnchanged],
    success: [
      rangeOp({ key: job }),
      putOp({ key: claim, lease: session.id }),
      layout.putTries(name, triesIn(tries) + 1),
    ],
    failure: others.length === 0 ? [] : [bidOp(layout, { jobs: others, session })],
  });
}

/** Returns the claims that the bids have won, with the oldest job first. */
export function claimsIn(queue: JobQueue, response: TxnResponse, bids: readonly Bid[]): Claim[] {
  const token = response.header?.revision ?? 0;
  const claims = bids.flatMap(({ jobs, session }, i) => {
    let level = txnAt(response, i);
    for (const { name, tries } of jobs) {
      if (level?.succeeded === true)
        return new Claim(queue, { name, session, token, job: firstKey(level, 0)!, attempt: triesIn(tries) + 1 });
      level = level && txnAt(level, 0);
    }
    return [];
  });
  return claims.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Frees the job that the bid has won, if any, and takes back the attempt. */
export function* withdraw({ rpc, layout }: JobQueue, { jobs, session }: Bid): Task<void> {
  const undo = ({ name, tries }: FreeJob): RequestOp =>
    txnOp({
      compare: [leasedTo(layout.key("claims", name), session.id)],
      success: [...layout.deleteFrom(name, "claims"), layout.putTries(name, triesIn(tries))],
      failure: [],
    });
  yield* persistentCall(rpc, KVService.txn, together(jobs.map(undo)));
}
