/**
 * Gives delayed jobs back the time that a restore took from the queue's clock, if a client that did not know the time
 * has started the clock again. Setting the clock forward would end newer delays early, so the older timers are moved.
 */
import { type KeyValue, KVService, newRangeRequest } from "@quorate/proto";
import { deleteOp, modifiedAt } from "../requests.ts";
import { IDEMPOTENT, type Rpc } from "../rpc.ts";
import { allSettled, perform, type Task } from "../task.ts";
import { type Layout, noteIn, numberAtStart, sortable } from "./layout.ts";

/** While the clock runs with `lease`, the timers that were written up to `revision` are `seconds` too late. */
export type Lag = {
  readonly lease: string;
  readonly revision: number;
  readonly seconds: number;
  /** The timers before this name have been handled. */
  readonly next: string;
};

const PAGE_SIZE = 32;

/**
 * Moves one page of timers, and returns what is left to do. A moved timer has a later revision, so no client moves it
 * a second time.
 */
export function* advanceTimers(rpc: Rpc, layout: Layout, lag: Lag, now: number, doubts: number): Task<Lag | undefined> {
  const call = { ...IDEMPOTENT, doubts };
  const advance = (timer: KeyValue): Task<unknown> => {
    const { name, due } = layout.timerOf(timer);
    const put = layout.putTimer(name, noteIn(timer), { since: now, due: Math.max(now, due - lag.seconds) });
    const compare = [modifiedAt(timer.key, timer.modRevision)];
    return perform(rpc.call(KVService.txn, { compare, success: [deleteOp(timer.key), put], failure: [] }, call));
  };
  // Timers that are due stay where they are.
  const key = layout.key("timers", numberAtStart(lag.next) > now ? lag.next : sortable(now + 1));
  const page = newRangeRequest({ ...layout.range("timers"), key, limit: PAGE_SIZE });
  const { kvs, more } = yield* perform(rpc.call(KVService.range, page, call));
  const late = kvs.filter(({ modRevision }) => modRevision <= lag.revision);
  for (const { error } of yield* allSettled(late.map(advance))) if (error) throw error;
  return more ? { ...lag, next: `${layout.nameIn("timers", kvs.at(-1)!)}\0` } : undefined;
}
