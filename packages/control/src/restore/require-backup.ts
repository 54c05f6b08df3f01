/** Decides what a location without a backup means. Nothing in it tells a first start from a mistyped prefix. */
import type { WorkerDeps } from "./worker.ts";

const NO_BACKUP = "there is none, and --restore-required forbids an empty cluster; check --restore-from";

/** Makes the listing of an empty location fail, so that this member and its peers wait instead of bootstrapping. */
export function requireBackup(findLatest: WorkerDeps["findLatest"]): WorkerDeps["findLatest"] {
  return (done) =>
    findLatest((result) =>
      done(result.error === undefined && result.value === undefined ? { error: NO_BACKUP } : result),
    );
}
