/**
 * A queue of jobs, each delivered at least once.
 *
 *     NAME/jobs/ID     the job, from its push to its acknowledgement
 *     NAME/claims/ID   exists while a consumer works on it, with a lease of its own
 *
 * An ID starts with the revision that the cluster had just before the push. So the order of the keys is that of the
 * pushes, without a clock and without a counter for which producers would compete.
 */
import { concatBytes, latin1FromBytes, prefixEnd } from "@quorate/base";
import {
  CompareResult,
  type Event,
  EventType,
  encodeUtf8,
  type KeyValue,
  KVService,
  newRangeRequest,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import type { BatchedCall, Step } from "./batches.ts";
import { ClientError, isRecoverable, underlying } from "./errors.ts";
import { nextChange } from "./next-change.ts";
import { createdAt, deleteOp, firstKey, putOp, rangeAt, rangeOp, rowsAt, together, txnOp } from "./requests.ts";
import { IDEMPOTENT, persist, persistentCall, type Rpc } from "./rpc.ts";
import { type LeaseSession, openSession, randomId, revokeLease } from "./session.ts";
import { attempt, ignore, operationOf, pauseAfter, perform, type Task } from "./task.ts";

/** A job that was taken. It returns to the queue when the lease of `session` ends. */
export type Claim = {
  readonly id: Uint8Array;
  readonly job: KeyValue;
  /** The key of the claim, and its create revision. */
  readonly key: Uint8Array;
  readonly token: number;
  readonly session: LeaseSession;
};

type Push = BatchedCall<Uint8Array, string>;

/** Half of a member's default limit of operations, and a sixth of its limit of bytes. */
const MAX_PUSH_JOBS = 64;
const MAX_PUSH_BYTES = 256 * 1024;
/** One request tries this many jobs in turn, so that consumers who saw the same ones all get one. */
const CANDIDATES = 8;
/** etcd counts all keys of a range, whatever the limit. So only one read in this many covers all jobs. */
const LOOKAHEAD = 256;
const REVISION_DIGITS = 16;
const NOT_TAKEN = "no job was taken";

export class JobQueue {
  readonly #rpc: Rpc;
  readonly #prefix: Uint8Array;
  readonly #jobs: Uint8Array;
  readonly #claims: Uint8Array;
  /** The end of the range in which to look first, while the queue is long. */
  #horizon: Uint8Array | undefined;
  #lastClaimCount = 0;

  constructor(rpc: Rpc, name: Uint8Array) {
    this.#rpc = rpc;
    this.#prefix = concatBytes([name, encodeUtf8("/")]);
    this.#jobs = concatBytes([name, encodeUtf8("/jobs/")]);
    this.#claims = concatBytes([name, encodeUtf8("/claims/")]);
  }

  /** Each call gives a value, and gets the ID of its job. */
  pushStep(): Step<Uint8Array, string> {
    const rpc = this.#rpc;
    const read = newRangeRequest({ key: this.#jobs, countOnly: true });
    const store = (calls: readonly Push[], ids: readonly string[]): TxnRequest => this.#pushRequest(calls, ids);
    let maxJobs = MAX_PUSH_JOBS;
    return function* (batch) {
      if (batch.calls().length === 0) return;
      const { header } = yield* perform(rpc.call(KVService.range, read, { timeoutMs: batch.timeoutMs }));
      const calls = fitting(batch.calls(), maxJobs);
      if (calls.length === 0) return;
      const ids = newIds(rpc, header?.revision ?? 0, calls.length);
      const { error } = yield* batch.write(calls, (timeoutMs) =>
        rpc.call(KVService.txn, store(calls, ids), { ...IDEMPOTENT, timeoutMs }),
      );
      if (error === undefined) for (const [i, call] of calls.entries()) call.end({ value: ids[i]! });
      // The member has lower limits.
      else if (calls.length > 1 && ["InvalidArgument", "RequestTooLarge"].includes(error.code))
        maxJobs = calls.length >> 1;
      else throw error;
    };
  }

  /** Waits for the oldest job that nobody has claimed, through outages. `ttl` is in seconds. */
  *take(ttl: number): Task<Claim> {
    const rpc = this.#rpc;
    let session: LeaseSession | undefined;
    let claim: Claim | undefined;
    try {
      while (claim === undefined) {
        const ids = yield* this.#waitForJobs();
        if (session?.isAlive !== true) session = yield* persist(rpc.host, () => openSession(rpc, ttl));
        claim = yield* this.#claim(ids, session);
      }
      return claim;
    } finally {
      if (claim === undefined && session !== undefined)
        operationOf(session.close(new ClientError("Closed", NOT_TAKEN)))(ignore);
    }
  }

  /** Deletes the job. Throws `LockLost` if it has returned to the queue. The caller then closes the session. */
  *ack({ id, key, token }: Claim, timeoutMs?: number): Task<void> {
    const job = concatBytes([this.#jobs, id]);
    const txn = {
      compare: [createdAt(key, token)],
      success: [deleteOp(job), deleteOp(key)],
      failure: [rangeOp({ key: job, keysOnly: true })],
    };
    const response = yield* perform(this.#rpc.call(KVService.txn, txn, { ...IDEMPOTENT, timeoutMs }));
    if (!response.succeeded && firstKey(response, 0) !== undefined)
      throw new ClientError("LockLost", "the job has returned to the queue");
  }

  /** May be repeated. That stores the jobs again only if all of them were acknowledged meanwhile. */
  #pushRequest(calls: readonly Push[], ids: readonly string[]): TxnRequest {
    const keys = ids.map((id) => concatBytes([this.#jobs, encodeUtf8(id)]));
    const areMissing = { ...createdAt(keys[0]!, 0), rangeEnd: prefixEnd(keys.at(-1)!) };
    return {
      compare: [areMissing],
      success: calls.map(({ input }, i) => putOp({ key: keys[i]!, value: input })),
      failure: [],
    };
  }

  /** Undefined if others were faster, or if the session is no longer usable. */
  *#claim(ids: readonly Uint8Array[], session: LeaseSession): Task<Claim | undefined> {
    const rpc = this.#rpc;
    const result = yield* attempt(rpc.call(KVService.txn, this.#claimRequest(ids, session.id)));
    const { error } = result;
    if (error === undefined) {
      const job = claimedJob(result.value);
      if (job === undefined) return undefined;
      const id = job.key.subarray(this.#jobs.length);
      const token = result.value.header?.revision ?? 0;
      if (session.isAlive) return { id, job, key: concatBytes([this.#claims, id]), token, session };
    } else if (isRecoverable(error) || error.code === "LeaseNotFound") yield* perform(pauseAfter(rpc.host, error, 0));
    else throw underlying(error);
    // A job may be claimed, or still become so. It must be free again before this consumer takes a later one.
    session.stop(new ClientError("Closed", NOT_TAKEN));
    const revoked = yield* attempt(operationOf(persist(rpc.host, () => revokeLease(rpc, session.id))));
    if (revoked.error !== undefined) throw underlying(revoked.error);
    return undefined;
  }

  #claimRequest([id, ...others]: readonly Uint8Array[], lease: bigint): TxnRequest {
    const [job, claim] = [concatBytes([this.#jobs, id!]), concatBytes([this.#claims, id!])];
    return {
      compare: [{ ...createdAt(job, 0), result: CompareResult.GREATER }, createdAt(claim, 0)],
      success: [rangeOp({ key: job }), putOp({ key: claim, lease })],
      failure: others.length === 0 ? [] : [txnOp(this.#claimRequest(others, lease))],
    };
  }

  /** The IDs of the oldest jobs without a claim. */
  *#waitForJobs(): Task<Uint8Array[]> {
    const all = { key: this.#prefix, rangeEnd: prefixEnd(this.#prefix) };
    for (;;) {
      const horizon = this.#horizon;
      const read = yield* persistentCall(this.#rpc, KVService.txn, this.#listRequest(horizon));
      const claimed = new Set(rowsAt(read, 0).map(({ key }) => latin1FromBytes(key.subarray(this.#claims.length))));
      const { kvs = [], more = false } = rangeAt(read, 1) ?? {};
      const ids = kvs
        .map(({ key }) => key.subarray(this.#jobs.length))
        .filter((id) => !claimed.has(latin1FromBytes(id)));
      this.#lastClaimCount = claimed.size;
      if (horizon === undefined && more) this.#horizon = kvs.at(-1)?.key.slice();
      if (ids.length > 0) return ids.slice(0, CANDIDATES);
      if (more) continue;
      this.#horizon = undefined;
      if (horizon === undefined)
        yield* perform(nextChange(this.#rpc, all, read.header?.revision ?? 0, (events) => this.#freesJob(events)));
    }
  }

  #listRequest(horizon: Uint8Array | undefined): TxnRequest {
    const limit = this.#lastClaimCount + (horizon === undefined ? LOOKAHEAD : CANDIDATES);
    return together([
      rangeOp({ key: this.#claims, rangeEnd: prefixEnd(this.#claims), keysOnly: true }),
      rangeOp({ key: this.#jobs, rangeEnd: horizon ?? prefixEnd(this.#jobs), keysOnly: true, limit }),
    ]);
  }

  /** Whether a job was pushed, or a claim has ended without its job. */
  #freesJob(events: readonly Event[]): boolean {
    const isJob = ({ kv }: Event): boolean => this.#jobs.every((byte, i) => kv?.key[i] === byte);
    const deletions = events.filter(({ type }) => type === EventType.DELETE);
    const finished = new Set(deletions.filter(isJob).map(({ kv }) => kv?.modRevision));
    return events.some((event) =>
      event.type === EventType.DELETE ? !finished.has(event.kv?.modRevision) : isJob(event),
    );
  }
}

/** The first calls that fit into one request; at least one, if there is any. */
function fitting(calls: readonly Push[], maxJobs: number): Push[] {
  const chosen: Push[] = [];
  let bytes = 0;
  for (const call of calls) {
    bytes += call.input.length;
    if (chosen.length === maxJobs || (chosen.length > 0 && bytes > MAX_PUSH_BYTES)) break;
    chosen.push(call);
  }
  return chosen;
}

function newIds(rpc: Rpc, revision: number, count: number): string[] {
  const start = `${String(revision).padStart(REVISION_DIGITS, "0")}-${randomId(rpc.host).toString(36)}`;
  return Array.from({ length: count }, (_, i) => `${start}-${String(i).padStart(2, "0")}`);
}

function claimedJob(response: TxnResponse): KeyValue | undefined {
  if (response.succeeded) return firstKey(response, 0);
  const next = response.responses[0]?.response;
  return next?.kind === "responseTxn" ? claimedJob(next.value) : undefined;
}
