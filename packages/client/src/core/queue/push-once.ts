/**
 * Sends a batch of plain pushes once, and finds out whether it was stored if no response arrives.
 *
 * The request cannot be repeated. A finished job leaves no key behind, so a second request would store the job again,
 * and so would a delayed first request. Instead, the client looks for the first job of the batch. A read finds a job
 * that is still waiting, and a watch from the revision before the push also finds a job that is already finished. If
 * neither finds it, the request may still be on its way, so the outcome stays unknown.
 */
import { KVService, type TxnRequest, type TxnResponse } from "@quorate/proto";
import { type Rpc, readForWrite } from "../rpc.ts";
import { attempt, delay, type Operation, operationOf, perform, race, type Task } from "../task.ts";
import { nextChange } from "../watch/next-change.ts";

/** `key` is the key of the first job, and `revision` is a revision from before the request. */
export type SentPush = { readonly txn: TxnRequest; readonly key: Uint8Array; readonly revision: number };

/** The watch starts if the push has not ended after this time. */
const OVERDUE_MS = 1_000;
/** The watch gets this long after a read has missed the job. Waiting longer would hold up the next pushes. */
const WATCH_MS = 3_000;

/** The result is undefined if no response has arrived, but the job was found. */
export function pushOnce(
  rpc: Rpc,
  { txn, key, revision }: SentPush,
  timeoutMs: number,
): Operation<TxnResponse | undefined> {
  function* send(): Task<TxnResponse | undefined> {
    const result = yield* attempt(rpc.call(KVService.txn, txn, { timeoutMs }));
    if (result.error === undefined) return result.value;
    const { error } = result;
    if (error.code === "OutcomeUnknown") {
      const read = yield* attempt(readForWrite(rpc, { key, countOnly: true }, timeoutMs));
      if (read.error === undefined && read.value.count > 0) return undefined;
      yield* perform(delay(rpc.host, WATCH_MS));
    }
    throw error;
  }
  function* watch(): Task<undefined> {
    // The wait for a change also ends if the watch reconnects or fails, which says nothing about the job.
    for (let isStored = false; !isStored;) {
      yield* perform(delay(rpc.host, OVERDUE_MS));
      yield* attempt(nextChange(rpc, { key }, revision, (events) => (isStored ||= events.length > 0)));
    }
  }
  return race(operationOf(send()), operationOf(watch()));
}
