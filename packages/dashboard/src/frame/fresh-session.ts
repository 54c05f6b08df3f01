/** Keeps an open session up to date: the user's rights, and the member's settings, change while a page is open. */
import { useEffect } from "preact/hooks";
import { access, amend, loadSettings, rightsOfUser } from "./access.ts";
import { wasDenied } from "./activity.ts";
import { usePoll } from "./hooks.ts";

const INTERVAL_MS = 3_000;

export function useFreshSession(): void {
  // Errors are not shown here, because the view's own requests then fail too, and the next poll tries again.
  const { reload } = usePoll(refresh, INTERVAL_MS, []);
  useEffect(() => {
    if (wasDenied.value) reload();
  }, [wasDenied.value]);
}

async function refresh(signal: AbortSignal): Promise<void> {
  const { isReadOnly, isAuthEnabled, hasLeader } = await loadSettings(signal);
  const current = access.peek();
  if (current.kind !== "open") return;
  const { connection, session } = current;
  const { user, isRoot } = session;
  amend(connection, { isReadOnly });
  if (user !== undefined && isAuthEnabled === false) amend(connection, { user: undefined, isRoot: true });
  // Reload the user's permissions, which is possible only with a leader. Root already has every permission, so root's
  // roles are reloaded only after a request has been denied.
  else if (user !== undefined && isAuthEnabled && hasLeader && (!isRoot || wasDenied.peek())) {
    const rights = await rightsOfUser(user.name, connection);
    // If this refresh was cancelled, it must not overwrite the result of a newer refresh.
    signal.throwIfAborted();
    amend(connection, rights);
  }
  wasDenied.value = false;
}
