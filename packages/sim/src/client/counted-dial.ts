/** Rule C41: a client has only a few connections to each endpoint, and replaces them at a bounded rate. */
import type { Dial } from "@quorate/client";
import { violate } from "../start/checks.ts";
import type { Timeline } from "../world/event-queue.ts";
import { CLOSED_BY_CLIENT } from "./channel.ts";

/** One connection is in use, and two may replace it. The others only finish their calls and watches. */
const MAX_OPEN = 15;
/** How many a client may close within `WINDOW_MS`. Those that are refused or reset depend on the faults instead. */
const MAX_DISCARDED = 40;
const WINDOW_MS = 10_000;

/** Wraps the dial function of one client. */
export function countedDial(queue: Timeline, dial: Dial): Dial {
  const byUrl = new Map<string, { open: number; discardedAtMs: number[] }>();
  return (url, onClosed) => {
    const counts = byUrl.getOrInsertComputed(url, () => ({ open: 0, discardedAtMs: [] }));
    const channel = dial(url, (why) => {
      counts.open--;
      if (why === CLOSED_BY_CLIENT) counts.discardedAtMs.push(queue.nowMs);
      onClosed(why);
    });
    counts.open++;
    counts.discardedAtMs = counts.discardedAtMs.filter((ms) => ms > queue.nowMs - WINDOW_MS);
    if (counts.open > MAX_OPEN) violate({ queue }, "C41 open", `a client has ${counts.open} connections to ${url}`);
    if (counts.discardedAtMs.length > MAX_DISCARDED)
      violate(
        { queue },
        "C41 redials",
        `a client discards over ${MAX_DISCARDED} connections to ${url} in ${WINDOW_MS} ms`,
      );
    return channel;
  };
}
