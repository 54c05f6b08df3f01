/**
 * Finds the watchers that a list of changes concerns. Watchers of the same range share their responses, which are
 * encoded once, so a thousand such watchers cost little more than one. This file changes no watcher's state.
 */
import type { EventBatch, WatchEvent } from "./event.ts";
import { SharedResponses } from "./watch-responses.ts";
import type { Watcher } from "./watcher.ts";
import type { WatcherGroup } from "./watcher-group.ts";

/**
 * Calls `notify` once for each watcher in the group that has matching events, and passes it all of those events. The
 * group must not change meanwhile.
 * @param events The events of whole revisions, in revision order.
 */
export function distribute(
  group: WatcherGroup,
  events: readonly WatchEvent[],
  notify: (watcher: Watcher, batches: readonly EventBatch[]) => void,
): void {
  const lists = new Map<ReadonlySet<Watcher>, WatchEvent[]>();
  for (const event of events) {
    group.visit(event.change.key, (watchers) => {
      const list = lists.get(watchers);
      if (list === undefined) lists.set(watchers, [event]);
      else list.push(event);
    });
  }
  const whole = new SharedResponses(events);
  for (const [watchers, list] of lists) {
    const responses = list.length === events.length ? whole : new SharedResponses(list);
    for (const watcher of watchers) {
      const batches = responses.of(watcher);
      if (batches.length > 0) notify(watcher, batches);
    }
  }
}
