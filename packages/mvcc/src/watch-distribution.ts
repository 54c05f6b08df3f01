/**
 * Matches a run of changes to watchers. Watchers of one range share their responses, which are encoded once, so a
 * thousand cost little more than one. It only finds batches, and changes no watcher's state.
 */
import type { EventBatch, WatchEvent } from "./event.ts";
import { SharedResponses } from "./watch-responses.ts";
import type { Watcher } from "./watcher.ts";
import type { WatcherGroup } from "./watcher-group.ts";

/**
 * Calls `tell` once for each watcher of the group that any of the events concerns, with all that do. The group must not
 * change meanwhile.
 * @param events in the order in which they happened, whole revisions.
 */
export function distribute(
  group: WatcherGroup,
  events: readonly WatchEvent[],
  tell: (watcher: Watcher, batches: readonly EventBatch[]) => void,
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
      if (batches.length > 0) tell(watcher, batches);
    }
  }
}
