/** What the change of a member costs: time and room on its disk. Measured with databases of some hundred megabytes. */
import { type ClusterView, presentIn } from "./observations.ts";

/** Up to here a member keeps a copy in etcd's format, from which etcd can go on. */
export const MAX_COPIED_BYTES: number = 256 * 1024 * 1024;
/** A backend of ours beside one of etcd's with the same rows. */
const BACKEND_FACTOR = 1.25;
/** The log, and what a member wants to keep free. */
const SPARE_BYTES = 256 * 1024 * 1024;
/** To stop, start and join again. */
const RESTART_SECONDS = 5;
/** Imported on a machine with much else to do; others are faster. */
const BYTES_PER_SECOND = 15_000_000;

/** Of the largest database. */
export function bytesInUse(cluster: ClusterView): number {
  return Math.max(0, ...presentIn(cluster).map(({ status }) => status.dbSizeInUse || status.dbSize));
}

/** Free bytes that a member needs beside what it has. @param inUse of its database */
export function roomFor(inUse: number): number {
  return inUse * BACKEND_FACTOR + Math.min(inUse, MAX_COPIED_BYTES) + SPARE_BYTES;
}

export function secondsFor(inUse: number): number {
  return RESTART_SECONDS + Math.ceil(inUse / BYTES_PER_SECOND);
}
