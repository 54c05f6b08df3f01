/**
 * Lets a user's transaction push and acknowledge jobs. These operations are placeholders until the transaction is sent,
 * because a push must first read its position in the queue and the queue's time. The user's transaction is then nested
 * in an outer transaction that checks the claims, so nothing is applied if the consumer has lost its job.
 */
import { bytesFromLatin1 } from "@quorate/base";
import { type Compare, newPutRequest, type RequestOp, type TxnRequest, type TxnResponse } from "@quorate/proto";
import { timedOut } from "../calls/retries.ts";
import { invalidArgument } from "../errors.ts";
import type { MaybeAbsolute } from "../namespace.ts";
import { createdAt, deleteOp, putOp, together, txnAt, txnOp } from "../requests.ts";
import type { Rpc } from "../rpc.ts";
import { type Operation, operationOf, perform, type Task, within } from "../task.ts";
import { type Claim, jobAcked, jobLost } from "./claim.ts";
import { delayFrom, type Time } from "./clock.ts";
import type { JobQueue } from "./job-queue.ts";
import { givenIdOf } from "./layout.ts";
import { freeIdIfDone } from "./leftovers.ts";

/** `id` is a latin1 string. */
export type NewJob = { readonly value: Uint8Array; readonly id: string | undefined; readonly delayMs: number };

/** The response to a push, with the name of the new job. `succeeded` is false if the job is a duplicate. */
export type PushResponse = TxnResponse & { name?: string | undefined };

type Push = NewJob & { readonly kind: "push"; readonly queue: JobQueue };
type Step = Push | { readonly kind: "ack"; readonly queue: JobQueue; readonly claim: Claim };
type JobOp = RequestOp & { readonly step?: Step };
type Prepared = { readonly pushes: Map<Step, { name: string; txn: TxnRequest }>; readonly clocks: Compare[] };

export type Sender = {
  readonly rpc: Rpc;
  readonly timeoutMs: number;
  readonly send: (txn: TxnRequest) => Operation<TxnResponse>;
};

export function pushOp(queue: JobQueue, job: NewJob): RequestOp {
  return placeholder({ kind: "push", queue, ...job });
}

export function ackOp(claim: Claim): RequestOp {
  return placeholder({ kind: "ack", queue: claim.queue, claim });
}

/**
 * Builds a placeholder for a push or acknowledgement. The real operation replaces it before the transaction is sent.
 * The placeholder is a deletion, so that it counts as a write. Its key is empty, so that a member would refuse a
 * placeholder that was sent by mistake.
 */
function placeholder(step: Step): JobOp {
  return { ...deleteOp(new Uint8Array(0)), step };
}

/**
 * Sends a transaction that contains pushes or acknowledgements. The caller must run `closeAcked` afterwards. That step
 * is separate because it fires the job's abort signal. If the user has passed that signal to the transaction, firing it
 * here would cancel the transaction.
 * @throws `LockLost` if the transaction acknowledges a job that this consumer has lost.
 */
export function* sendWithJobs(txn: TxnRequest, { rpc, timeoutMs, send }: Sender): Task<TxnResponse> {
  const steps = stepsIn(txn, []);
  const claims = [...new Set(steps.flatMap((step) => (step.kind === "ack" ? step.claim : [])))];
  const pushes = steps.filter((step) => step.kind === "push");
  if (steps.some(({ queue }) => queue.rpc !== rpc.root))
    throw invalidArgument("the queue or job belongs to another client than the transaction");
  if (pushes.some((push) => claims.some((claim) => hasSameId(push, claim))))
    throw invalidArgument("a transaction cannot acknowledge a job and push one with the same ID: use a new ID");
  const guards = claims.map(({ guard }) => absolute(guard));
  for (;;) {
    const prepared = yield* perform(
      within(rpc.host, timeoutMs, operationOf(prepare(pushes)), () => timedOut(timeoutMs)),
    );
    const whole = {
      compare: [...guards, ...prepared.clocks.map(absolute)],
      success: [txnOp(filledIn(txn, prepared))],
      failure: [txnOp({ compare: guards, success: [], failure: [] })],
    };
    const applied = (response: TxnResponse) => (response.succeeded ? appliedSteps(txn, txnAt(response, 0)!) : []);
    let write = pushes[0] === undefined ? send(whole) : operationOf(sendWithinQuota(whole, pushes[0].queue, send));
    for (const claim of claims) {
      const isOwn = ({ step }: Applied): boolean => step.kind === "ack" && step.claim === claim;
      write = operationOf(claim.ending("ack", write, (response) => applied(response).some(isOwn)));
    }
    const response = yield* perform(write);
    const inner = txnAt(response, 0)!;
    if (response.succeeded) {
      for (const { step, result } of applied(response)) result.name = prepared.pushes.get(step)?.name;
      return { ...inner, header: response.header };
    }
    // The transaction failed because a job's claim or a queue's clock was deleted. The failure branch compares only the
    // claims, and `inner` is its result. If the claims still exist, the clock was the cause, so try again.
    if (!inner.succeeded) throw jobLost();
  }
}

/** Releases the claims and leases of the jobs that a transaction has acknowledged. */
export function* closeAcked(txn: TxnRequest): Task<void> {
  const claims = stepsIn(txn, []).flatMap((step) => (step.kind === "ack" && step.claim.isAcked ? step.claim : []));
  for (const closed of claims.map((claim) => claim.session.close(jobAcked()))) yield* closed;
}

export function hasJobOps(txn: TxnRequest): boolean {
  return stepsIn(txn, []).length > 0;
}

function hasSameId({ queue, id }: Push, claim: Claim): boolean {
  return id !== undefined && id === givenIdOf(claim.name) && queue.layout.prefix === claim.queue.layout.prefix;
}

function* prepare(pushes: readonly Push[]): Task<Prepared> {
  const prepared: Prepared = { pushes: new Map(), clocks: [] };
  for (const prefix of new Set(pushes.map(({ queue }) => queue.layout.prefix))) {
    const own = pushes.filter(({ queue }) => queue.layout.prefix === prefix);
    const { queue } = own[0]!;
    const names = yield* queue.newNames(own.length);
    for (const { id } of own) if (id !== undefined) yield* freeIdIfDone(queue, id);
    const time = own.some(({ delayMs }) => delayMs > 0) ? yield* queue.clock.time() : undefined;
    if (time !== undefined) prepared.clocks.push(time.exists);
    for (const [i, push] of own.entries()) {
      const name = push.id === undefined ? names[i]! : `${names[i]}=${push.id}`;
      prepared.pushes.set(push, { name, txn: pushRequest(push, name, time) });
    }
  }
  return prepared;
}

function pushRequest(
  { queue: { layout }, value, id, delayMs }: Push,
  name: string,
  time: Time | undefined,
): TxnRequest {
  // Check that no job has this name. These comparisons also serve as padding. When a job's delay ends, another request
  // is sent, which must fit the member's size limit. The padding makes the push the larger of the two requests, so an
  // oversized job is refused now.
  const compare = layout.areMissing(name);
  const success =
    time === undefined || delayMs === 0
      ? layout.putWaiting(name, value, 0)
      : layout.putDelayed(name, value, { attempts: 0 }, delayFrom(time, delayMs));
  if (id !== undefined) {
    const key = layout.key("ids", id);
    compare.push(createdAt(key, 0));
    success.push(putOp({ key, value: bytesFromLatin1(name) }));
  }
  return { compare, success, failure: [] };
}

function stepsIn({ success, failure }: TxnRequest, found: Step[]): Step[] {
  for (const { request, step } of (failure.length === 0 ? success : [...success, ...failure]) as JobOp[]) {
    if (step !== undefined) found.push(step);
    else if (request?.kind === "requestTxn") stepsIn(request.value, found);
  }
  return found;
}

function filledIn({ compare, success, failure }: TxnRequest, prepared: Prepared): TxnRequest {
  const fill = (op: JobOp): RequestOp => {
    const { request, step } = op;
    if (step === undefined) return request?.kind === "requestTxn" ? txnOp(filledIn(request.value, prepared)) : op;
    const txn = step.kind === "ack" ? together(step.claim.ackOps()) : prepared.pushes.get(step)!.txn;
    return txnOp(absolute(txn));
  };
  return { compare, success: success.map(fill), failure: failure.map(fill) };
}

type Applied = { readonly step: Step; readonly result: PushResponse };

function appliedSteps(txn: TxnRequest, response: TxnResponse): Applied[] {
  return (response.succeeded ? txn.success : txn.failure).flatMap(({ request, step }: JobOp, i) => {
    if (step !== undefined) return { step, result: txnAt(response, i)! };
    return request?.kind === "requestTxn" ? appliedSteps(request.value, txnAt(response, i)!) : [];
  });
}

/**
 * Sends a transaction so that the space quota applies to it. etcd 3.5 checks the quota only for puts in the outermost
 * transaction, in either branch. So this wraps the transaction, and adds a put to the branch that never runs.
 */
function* sendWithinQuota(txn: TxnRequest, { layout }: JobQueue, send: Sender["send"]): Task<TxnResponse> {
  const value = absolute(newPutRequest({ key: layout.key("jobs", "") }));
  const response = yield* perform(
    send({ compare: [], success: [txnOp(txn)], failure: [{ request: { kind: "requestPut", value } }] }),
  );
  return { ...txnAt(response, 0)!, header: response.header };
}

function absolute<Request>(request: Request): MaybeAbsolute<Request> {
  return { ...request, isAbsolute: true };
}
