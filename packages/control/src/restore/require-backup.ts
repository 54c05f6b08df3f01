/**
 * Implements --restore-required. An empty backup location can mean a first start or a mistyped prefix, and only the
 * operator can tell which.
 */
import type { WorkerDeps } from "./worker.ts";

const NO_BACKUP = "there is none, and --restore-required forbids an empty cluster; check --restore-from";

/** Makes the listing of an empty location fail, so that this member and its peers wait instead of bootstrapping. */
export function requireBackup(findLatest: WorkerDeps["findLatest"]): WorkerDeps["findLatest"] {
  return (done) =>
    findLatest((result) =>
      done(result.error === undefined && result.value === undefined ? { error: NO_BACKUP } : result),
    );
}
