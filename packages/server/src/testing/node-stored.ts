/** For tests that change a member's files, and so must wait until its backend has committed. */
import type { RunningServer } from "../running-server.ts";

/** The applied index that the backend has committed. Requests the next commit, which would otherwise be deferred. */
export function storedIndex({ member }: RunningServer): number {
  const { backend } = member.host;
  backend.requestCommit();
  return backend.committed.index;
}
