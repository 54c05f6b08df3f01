/** Implements the `Timers` interface with Node's timers, also in a form that shares the time for clients. */
import { type Cancel, MAX_TIMER_MS, type Timers } from "@quorate/base";
import type { Pace } from "@quorate/grpc";

export const nodeTimers: Timers = {
  after(ms, wake) {
    if (ms > MAX_TIMER_MS) return inEqualParts(ms, wake, false);
    const timer = setTimeout(wake, ms).unref();
    return () => clearTimeout(timer);
  },
  every(ms, wake) {
    if (ms > MAX_TIMER_MS) return inEqualParts(ms, wake, true);
    const timer = setInterval(wake, ms).unref();
    return () => clearInterval(timer);
  },
  nextTurn(wake) {
    const immediate = setImmediate(wake);
    return () => clearImmediate(immediate);
  },
};

function inEqualParts(ms: number, wake: () => void, repeats: boolean): Cancel {
  const parts = Math.ceil(ms / MAX_TIMER_MS);
  let passed = 0;
  const onPart = (): void => {
    if (++passed !== parts) return;
    if (repeats) passed = 0;
    else clearInterval(timer);
    wake();
  };
  const timer = setInterval(onPart, Number.isFinite(ms) ? Math.ceil(ms / parts) : MAX_TIMER_MS).unref();
  return () => clearInterval(timer);
}

export type PacedTimers = Timers & Partial<Pick<Pace, "isOverdue">>;

/** Timers whose work for the next turn shares the time for clients, and may so run in a still later turn. */
export function pacedTimers({ later, isOverdue }: Pace): PacedTimers {
  const nextTurn = (wake: () => void): Cancel => {
    let isWanted = true;
    later(() => isWanted && wake());
    return () => {
      isWanted = false;
    };
  };
  return { ...nodeTimers, nextTurn, isOverdue };
}
