/** Waits until some keys may have changed. The caller is expected to read them again afterwards. */
import { type Event, newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import type { Rpc } from "../rpc.ts";
import { DONE, type Operation, race } from "../task.ts";

/** These watch errors count as a possible change, because the caller's next read will show what has happened. */
const NEEDS_READ: readonly string[] = ["Compacted", "ClusterChanged", "ClusterMismatch", "AuthFailed"];

/**
 * Waits for a change of `keys` after `revision`. Changes for which `matters` returns false are ignored.
 *
 * The wait also ends if a change may have been missed, which includes every reconnection of the watch. During the
 * interruption, an etcd cluster may have been restored and have passed `revision` again. The watch cannot detect such a
 * restore.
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
      recoversFromCompaction: true,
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
