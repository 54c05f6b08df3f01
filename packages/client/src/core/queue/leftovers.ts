/**
 * Removes stray keys from a queue. A consumer of release 0.2.0 finishes a job without deleting its attempt count and
 * its ID. A tool that copies keys without their leases creates claims that would never expire.
 */
import { latin1FromBytes } from "@quorate/base";
import { type Compare, type KeyValue, KVService, LeaseService } from "@quorate/proto";
import { underlying } from "../errors.ts";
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
  const compare = layout.areMissing(latin1FromBytes(row.value));
  // The result of the range is unused. It is there because a read-only transaction without one is not linearizable.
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
 * Deletes the claims on a shared lease that the consumer no longer holds. They would otherwise block their jobs for as
 * long as the lease is renewed. Such a claim was abandoned, could not be deleted earlier, or came back in a restore.
 */
export function* removeAbandoned(queue: JobQueue, lease: bigint, { held, marks }: Claimer): Task<void> {
  const { rpc, layout } = queue;
  const prefix = latin1FromBytes(layout.key("claims", ""));
  const { keys } = yield* perform(rpc.call(LeaseService.leaseTimeToLive, { ID: lease, keys: true }));
  const unknown = keys.filter(
    (key) => latin1FromBytes(key).startsWith(prefix) && !held.has(latin1FromBytes(key, prefix.length)),
  );
  const rows = yield* getMany(rpc, unknown, { revision: 0, serializable: false, timeoutMs: undefined });
  const abandoned = rows.flatMap((row) => (row?.lease === lease && !marks.has(latin1FromBytes(row.value)) ? row : []));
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
