/** Waits for a change of some keys, for a caller that then reads them again. */
import { type Event, newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import type { Rpc } from "./rpc.ts";
import { DONE, type Operation, race } from "./task.ts";

/** Errors of a watch after which a read tells what has happened. */
const NEEDS_READ: readonly string[] = ["Compacted", "ClusterChanged", "ClusterMismatch", "AuthFailed"];

/**
 * Ends when `keys` have a change after `revision` that `matters`, or may have had one. That includes every lost stream,
 * because a restored cluster without IDs may already have passed the revision again.
 */
export function nextChange(
  rpc: Rpc,
  keys: Partial<Pick<WatchCreateRequest, "key" | "rangeEnd" | "filters">>,
  revision: number,
  matters: (events: readonly Event[]) => boolean = (events) => events.length > 0,
): Operation<undefined> {
  const watched: Operation<undefined> = (done) => {
    let isInterrupted = false;
    const watch = rpc.watch(newWatchCreateRequest({ ...keys, startRevision: revision + 1 }), {
      after: { history: rpc.history.current, revision },
      onInterrupted: () => {
        isInterrupted = true;
      },
      onConnected: () => isInterrupted && done(DONE),
      onEvents: (events) => matters(events) && done(DONE),
      onError: (error) => done(NEEDS_READ.includes(error.code) ? DONE : { error }),
    });
    return () => watch.close();
  };
  return race(watched, rpc.history.doubted);
}
