/**
 * Ends a join whose cluster has disappeared. Volumes are rarely lost at one instant: the first empty member still finds
 * a survivor, and would wait for its quorum for ever, while the others wait for that member to show that it is empty.
 */
import { findCluster } from "../join/founding.ts";
import { isDenied, type JoinRuntime } from "../join/ports.ts";

/** Returns the runtime for the join. After `onGone`, the join gets no response and so does nothing more. */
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
