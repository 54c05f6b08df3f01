/** Finds the watchers that are furthest behind. It runs only on request, and in slices: there may be very many. */
import type { Timers } from "@quorate/base";
import type { LaggingWatcher } from "@quorate/proto";
import type { PumpedStream } from "../watch/pump.ts";
import { cut, keyMessage, keyName } from "./names.ts";

/** How many streams, watchers and queued responses are examined per event loop turn. This takes about a millisecond. */
export const SLICE_STEPS = 5_000;

export function findLaggingWatchers(
  streams: Iterable<PumpedStream>,
  { limit, timers }: { readonly limit: number; readonly timers: Pick<Timers, "nextTurn"> },
  done: (watchers: LaggingWatcher[]) => void,
): void {
  const found: LaggingWatcher[] = [];
  const search = searching(streams, found, limit);
  const slice = (): void => {
    for (let left = SLICE_STEPS; left > 0;) {
      const step = search.next();
      if (step.done === true) return done(found);
      left -= step.value;
    }
    timers.nextTurn(slice);
  };
  slice();
}

/**
 * Collects the most lagging watchers in `found`, worst first. Yields the cost of each step, so the caller can pause.
 */
function* searching(streams: Iterable<PumpedStream>, found: LaggingWatcher[], limit: number): Generator<number, void> {
  for (const pumped of streams) {
    const backlog = pumped.backlog?.();
    yield 1 + (backlog?.stream.queued ?? 0);
    if (backlog === undefined) continue;
    const { stream, account, isBlocked } = backlog;
    for (const { range, revisionsBehind } of stream.lags()) {
      yield 1;
      if (revisionsBehind <= (found[limit - 1]?.revisionsBehind ?? 0)) continue;
      const [user, address] = [cut(account?.user ?? ""), account?.origin.address ?? ""];
      const at = found.findLastIndex((other) => other.revisionsBehind >= revisionsBehind) + 1;
      found.splice(at, 0, { user, address, key: keyMessage(keyName(range)), revisionsBehind, isBlocked });
      found.splice(limit);
    }
  }
}
