/**
 * Ends a join whose cluster has disappeared, which would otherwise deadlock a restore. Volumes are rarely lost at the
 * same instant, so the first empty member may find a survivor and begin to join. It would wait forever for a quorum,
 * while the other members wait for it to report that it is empty.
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
