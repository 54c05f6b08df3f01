/**
 * Removes the keys that others leave in a queue. A consumer of format 1 finishes a job without deleting its count and
 * its ID, and a tool that copies keys without their leases makes claims that would never end.
 */
import { latin1FromBytes } from "@quorate/base";
import { type Compare, type KeyValue, KVService } from "@quorate/proto";
import { underlying } from "../errors.ts";
import { createdAt, deleteOp, modifiedAt, rangeOp } from "../requests.ts";
import { IDEMPOTENT, readForWrite } from "../rpc.ts";
import { attempt, perform, type Task } from "../task.ts";
import type { Leftover } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { givenIdOf } from "./layout.ts";

export function* freeIdIfDone(queue: JobQueue, id: string): Task<void> {
  const { rpc, layout } = queue;
  const key = layout.key("ids", id);
  const [row] = (yield* perform(readForWrite(rpc, { key }))).kvs;
  if (row === undefined) return;
  const compare = layout.areMissing(latin1FromBytes(row.value));
  // The range makes the transaction linearizable.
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
