/**
 * Removes stray keys from a queue. Such keys arise in these ways:
 * - A consumer of release 0.2.0 finishes a job, but does not delete the job's attempt count or ID.
 * - A tool copies the queue's keys without their leases, so the copied claims never expire.
 * - A claim on a shared lease outlives its attempt (see `removeAbandoned`).
 */
import { latin1FromBytes } from "@quorate/base";
import { type Compare, type KeyValue, KVService, LeaseService } from "@quorate/proto";
import { ClientError, underlying } from "../errors.ts";
import { getMany } from "../get-many.ts";
import { createdAt, deleteOp, hasValue, modifiedAt, rangeOp } from "../requests.ts";
import { IDEMPOTENT, readForWrite } from "../rpc.ts";
import { allSettled, attempt, perform, type Task } from "../task.ts";
import type { Claimer } from "./claimer.ts";
import type { Leftover } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { givenIdOf } from "./layout.ts";

export function* freeIdIfDone(queue: JobQueue, id: string): Task<void> {
  const { rpc, layout } = queue;
  const key = layout.key("ids", id);
  const [row] = (yield* perform(readForWrite(rpc, { key }))).kvs;
  if (row === undefined) return;
  const name = latin1FromBytes(row.value);
  if (givenIdOf(name) !== id) throw new ClientError("FailedPrecondition", "the key of this ID is not the queue's");
  const compare = layout.areMissing(name);
  // A read-only transaction is linearizable only if it contains a range. So add a range, and ignore its result.
  const check = { compare, success: [rangeOp({ key, countOnly: true })], failure: [] };
  if ((yield* perform(rpc.call(KVService.txn, check))).succeeded) yield* removeUnchanged(queue, row, ...compare);
}

export function* removeLeftover(queue: JobQueue, { folder, name, modRevision }: Leftover): Task<void> {
  const row = { key: queue.layout.key(folder, name), modRevision };
  if (folder !== "tries") return yield* removeUnchanged(queue, row);
  const id = givenIdOf(name);
  if (id !== undefined) yield* freeIdIfDone(queue, id);
  yield* removeUnchanged(queue, row, createdAt(queue.layout.key("jobs", name), 0));
}

/**
 * Deletes the claims that are still attached to the shared lease although the consumer no longer holds their jobs.
 * These claims would block the jobs for as long as the lease is renewed. A claim is left over if it was abandoned, if
 * its deletion failed, or if a restore brought it back.
 */
export function* removeAbandoned(queue: JobQueue, lease: bigint, claimer: Claimer): Task<void> {
  const { rpc, layout } = queue;
  const prefix = latin1FromBytes(layout.key("claims", ""));
  const { keys } = yield* perform(rpc.call(LeaseService.leaseTimeToLive, { ID: lease, keys: true }));
  const unknown = keys.filter(
    (key) => latin1FromBytes(key).startsWith(prefix) && !claimer.holds(latin1FromBytes(key, prefix.length)),
  );
  const rows = yield* getMany(rpc, unknown, { revision: 0, serializable: false, timeoutMs: undefined });
  const abandoned = rows.flatMap((row) =>
    row?.lease === lease && !claimer.marks.has(latin1FromBytes(row.value)) ? row : [],
  );
  yield* allSettled(abandoned.map((row) => removeUnchanged(queue, row, hasValue(row.key, row.value))));
}

function* removeUnchanged(
  { rpc }: JobQueue,
  row: Pick<KeyValue, "key" | "modRevision">,
  ...conditions: readonly Compare[]
): Task<void> {
  const compare = [modifiedAt(row.key, row.modRevision), ...conditions];
  const txn = { compare, success: [deleteOp(row.key)], failure: [] };
  const { error } = yield* attempt(rpc.call(KVService.txn, txn, IDEMPOTENT));
  if (error !== undefined) throw underlying(error);
}
