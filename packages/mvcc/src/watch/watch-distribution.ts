/**
 * Finds the watchers that a list of changes concerns. Watchers of the same range share their responses, which are
 * encoded once, so a thousand such watchers cost little more than one. This file changes no watcher's state.
 *
 * All of that happens at once, so its cost is limited. Beyond the limits, watchers are postponed: they read the changes
 * from the backend, in steps.
 */
import type { EventBatch, WatchEvent } from "./event.ts";
import { SharedResponses } from "./watch-responses.ts";
import type { Watcher } from "./watcher.ts";
import type { WatcherGroup } from "./watcher-group.ts";

/** A match is an event in a watched range. The limit is `base`, and `perEvent` more for each event. */
const MAX_MATCHES = { base: 100_000, perEvent: 4 };
/** Limit on the previous values that are read for watchers with `prev_kv`. */
const MAX_PREVIOUS_BYTES = 16 * 1024 * 1024;

/** Receives all matching events of a watcher, or "postponed" if it must read them from the backend. */
type Notify = (watcher: Watcher, batches: readonly EventBatch[] | "postponed") => void;

/**
 * Calls `notify` once for each watcher in the group that has matching events. The group must not change meanwhile.
 * @param events The events of whole revisions, in revision order.
 */
export function distribute(group: WatcherGroup, events: readonly WatchEvent[], notify: Notify): void {
  const lists = match(group, events);
  if (lists === undefined) {
    for (const watcher of group.ofKeys(events.map(({ change }) => change.key))) notify(watcher, "postponed");
    return;
  }
  const whole = new SharedResponses(events);
  const fits = previousValueLimit();
  for (const [watchers, list] of lists) {
    const responses = list.length === events.length ? whole : new SharedResponses(list);
    let isFitting: boolean | undefined;
    for (const watcher of watchers) {
      if (watcher.prevKv) isFitting ??= fits(list);
      const batches = watcher.prevKv && !isFitting ? "postponed" : responses.of(watcher);
      if (batches.length > 0) notify(watcher, batches);
    }
  }
}

/** Returns the events for the watchers of each range, or undefined if there are too many matches. */
function match(
  group: WatcherGroup,
  events: readonly WatchEvent[],
): Map<ReadonlySet<Watcher>, WatchEvent[]> | undefined {
  const lists = new Map<ReadonlySet<Watcher>, WatchEvent[]>();
  let left = MAX_MATCHES.base + MAX_MATCHES.perEvent * events.length;
  for (const event of events) {
    group.visit(event.change.key, (watchers) => {
      left--;
      const list = lists.get(watchers);
      if (list === undefined) lists.set(watchers, [event]);
      else list.push(event);
    });
    if (left < 0) return undefined;
  }
  return lists;
}

/** Returns a function that reads the previous values of some events. It returns false if they exceed the limit. */
function previousValueLimit(): (events: readonly WatchEvent[]) => boolean {
  let left = MAX_PREVIOUS_BYTES;
  return (events) =>
    events.every((event) => {
      if (event.isPreviousRead) return true;
      if (left >= 0) left -= event.previousBytes();
      return left >= 0;
    });
}
