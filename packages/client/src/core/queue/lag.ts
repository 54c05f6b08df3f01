/**
 * Corrects the timers of delayed jobs after a restore has set the queue's clock back. This is needed if the clock was
 * restarted by a client that did not know the time before the restore.
 *
 * Setting the clock forward would make newer delays end early. So the older timers are moved to earlier times instead.
 */
import { type KeyValue, KVService, newRangeRequest } from "@quorate/proto";
import { deleteOp, modifiedAt } from "../requests.ts";
import { IDEMPOTENT, type Rpc } from "../rpc.ts";
import { allSettled, perform, type Task } from "../task.ts";
import { type Layout, noteIn, numberAtStart, sortable } from "./layout.ts";

/**
 * Records that the queue's clock was set back by `seconds`. Jobs that were delayed at or before `revision` would start
 * that much too late. The record is valid only while the clock uses `lease`.
 */
export type Lag = {
  readonly lease: string;
  readonly revision: number;
  readonly seconds: number;
  /** The name under `timers/` at which the correction continues. Earlier keys have been handled. */
  readonly next: string;
};

const PAGE_SIZE = 32;

/**
 * Makes one page of delayed jobs due earlier, by rewriting their keys under `timers/`. Returns `lag` with `next`
 * advanced, or undefined after the last page. A rewritten key is newer than `lag.revision`, so no client corrects it
 * twice.
 */
export function* advanceTimers(rpc: Rpc, layout: Layout, lag: Lag, now: number, doubts: number): Task<Lag | undefined> {
  const call = { ...IDEMPOTENT, doubts };
  const advance = (timer: KeyValue): Task<unknown> => {
    const { name, due } = layout.timerOf(timer);
    const put = layout.putTimer(name, noteIn(timer), { since: now, due: Math.max(now, due - lag.seconds) });
    const compare = [modifiedAt(timer.key, timer.modRevision)];
    return perform(rpc.call(KVService.txn, { compare, success: [deleteOp(timer.key), put], failure: [] }, call));
  };
  // Start after the current time, because jobs that are already due need no correction.
  const key = layout.key("timers", numberAtStart(lag.next) > now ? lag.next : sortable(now + 1));
  const page = newRangeRequest({ ...layout.timersFrom(), key, limit: PAGE_SIZE });
  const { kvs, more } = yield* perform(rpc.call(KVService.range, page, call));
  const late = layout.own("timers", kvs).filter(({ modRevision }) => modRevision <= lag.revision);
  for (const { error } of yield* allSettled(late.map(advance))) if (error) throw error;
  return more ? { ...lag, next: `${layout.nameIn("timers", kvs.at(-1)!)}\0` } : undefined;
}
