/**
 * Ends a join if the cluster disappears, because the join would otherwise deadlock a restore. Volumes are rarely lost
 * at the same instant, so the first empty member may find a survivor and begin to join. If the survivor then loses its
 * volume too, the joining member waits forever for a quorum. Meanwhile, the other members cannot restore until the
 * joining member reports that it is empty.
 */
import { findCluster } from "../join/founding.ts";
import { isDenied, type JoinRuntime } from "../join/ports.ts";

/**
 * Wraps `runtime` so that a failed call checks whether the cluster still exists. If it does not, `onGone` is called
 * instead of the call's callback, which ends the join.
 */
export function untilClusterIsGone(runtime: JoinRuntime, onGone: () => void): JoinRuntime {
  return {
    ...runtime,
    call: (method, request, done) =>
      runtime.call(method, request, (result) => {
        if (result.error === undefined || isDenied(result.error)) return done(result);
        findCluster(runtime.call, (ids) => (ids === undefined ? onGone() : done(result)));
      }),
  };
}
