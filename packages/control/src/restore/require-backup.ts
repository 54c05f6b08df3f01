/**
 * Implements --restore-required. An empty backup location can mean a first start or a mistyped prefix, and only the
 * operator can tell which.
 */
import type { WorkerDeps } from "./worker.ts";

const REQUIRED = "--restore-required forbids an empty cluster; check --restore-from";

/**
 * Makes the listing of an empty location fail, so that this member and its peers wait instead of bootstrapping.
 * @param reason why there must be no empty cluster, if that is not the flag.
 */
export function requireBackup(
  findLatest: WorkerDeps["findLatest"],
  reason: string = REQUIRED,
): WorkerDeps["findLatest"] {
  const error = `there is none, and ${reason}`;
  return (done) =>
    findLatest((result) => done(result.error === undefined && result.value === undefined ? { error } : result));
}
