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

/** The timers written up to `revision` end `seconds` too late. This holds only while the clock uses `lease`. */
export type Lag = {
  readonly lease: string;
  readonly revision: number;
  readonly seconds: number;
  /** The timers before this name have been handled. */
  readonly next: string;
};

const PAGE_SIZE = 32;

/**
 * Moves one page of timers to earlier times. Returns the lag with its cursor advanced, or undefined after the last
 * page. A moved timer has a revision above `lag.revision`, so no client moves it a second time.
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
