/** Estimates the time and disk space to migrate a member. Measured with databases of a few hundred megabytes. */
import { type ClusterView, reachableIn } from "./cluster-view.ts";

/** When a member stops, it writes a copy of its database in etcd's format, unless the database exceeds this size. */
export const MAX_COPIED_BYTES: number = 256 * 1024 * 1024;
/** The size of our backend relative to etcd's, for the same rows. */
const BACKEND_FACTOR = 1.25;
/** The extra disk space for the WAL, and for the reserve that a member keeps free. */
const SPARE_BYTES = 256 * 1024 * 1024;
/** The time that a member needs to stop, start and rejoin the cluster. */
const RESTART_SECONDS = 5;
/** The import rate that was measured on a busy machine. An idle machine is faster. */
const BYTES_PER_SECOND = 15_000_000;

/** Returns the largest `dbSizeInUse` among the reachable members. */
export function bytesInUse(cluster: ClusterView): number {
  return Math.max(0, ...reachableIn(cluster).map(({ status }) => status.dbSizeInUse || status.dbSize));
}

/** The free disk space that a member needs for a database of this size. */
export function spaceNeeded(inUse: number): number {
  return inUse * BACKEND_FACTOR + Math.min(inUse, MAX_COPIED_BYTES) + SPARE_BYTES;
}

export function secondsFor(inUse: number): number {
  return RESTART_SECONDS + Math.ceil(inUse / BYTES_PER_SECOND);
}
