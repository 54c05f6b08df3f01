/** Reads a snapshot's metadata, such as its auth state and alarms, and describes it for the user. Does no I/O. */
import { type BucketName, equalBytes, formatBytes, latin1FromBytes, viewOf } from "@quorate/base";
import { AUTH_ENABLED_KEY, AUTH_REVISION_KEY, CLUSTER_VERSION_KEY } from "@quorate/machine";
import { decodeRevision, META_SCHEDULED_COMPACT } from "@quorate/mvcc";
import { AlarmType, decodeAlarmMember } from "@quorate/proto";
import type { Pair } from "@quorate/storage";

const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;
/**
 * A restored database can be larger than its snapshot: values of a few kilobytes take whole pages in our backend, but
 * share pages in etcd's. The restore warns only if the growth exceeds both of these thresholds.
 */
const GROWTH_SHARE = 0.1;
const MIN_GROWTH_BYTES = 1024 * 1024;

export type Contents = {
  readonly isAuthEnabled: boolean;
  /** Grows with each change of a user or role. */
  readonly authRevision: bigint;
  readonly clusterVersion: string | undefined;
  /** 0 if there was no compaction. */
  readonly compactRevision: number;
  readonly alarms: readonly AlarmType[];
};

export function contentsOf(rowsOf: (bucket: BucketName) => Iterable<Pair>): Contents {
  const get = (bucket: BucketName, name: Uint8Array): Uint8Array | undefined => {
    for (const { key, value } of rowsOf(bucket)) if (equalBytes(key, name)) return value.slice();
    return undefined;
  };
  const authRevision = get("auth", AUTH_REVISION_KEY);
  const version = get("cluster", CLUSTER_VERSION_KEY);
  const compacted = get("meta", META_SCHEDULED_COMPACT);
  return {
    isAuthEnabled: get("auth", AUTH_ENABLED_KEY)?.[0] === 1,
    authRevision: authRevision?.length === 8 ? viewOf(authRevision).getBigUint64(0) : 1n,
    clusterVersion: version && latin1FromBytes(version),
    compactRevision: compacted === undefined ? 0 : decodeRevision(compacted).main,
    alarms: Array.from(rowsOf("alarm"), ({ key }) => decodeAlarmMember(key).alarm),
  };
}

export function describeAuth(isEnabled: boolean): string {
  return isEnabled ? "Auth is enabled." : "Auth is disabled: every client can read and write all keys.";
}

/**
 * Reports the database's size. A snapshot does not record the quota, so the operator has to compare the two.
 * @param savedBytes the size of the same rows in the snapshot or backup.
 */
export function describeSize(sizeBytes: number, savedBytes: number): string {
  const size = formatBytes(sizeBytes);
  const remedy = "set --quota-backend-bytes above that.";
  if (sizeBytes >= DEFAULT_QUOTA_BYTES)
    return `Warning: the database has ${size}, more than the default quota: ${remedy}`;
  if (sizeBytes <= savedBytes + Math.max(MIN_GROWTH_BYTES, GROWTH_SHARE * savedBytes))
    return `The database has ${size}; writes need a --quota-backend-bytes above that.`;
  return `Warning: etcd's format stores this data in about ${formatBytes(savedBytes)}, but the database has ${size}: ${remedy}`;
}

/** Returns advice about an alarm that the snapshot contains. The restored cluster starts without alarms. */
export function adviceOnAlarm(alarm: AlarmType): string {
  if (alarm === AlarmType.NOSPACE)
    return "; if the database is still at its quota, raise the quota, or run `quorate compact` and `quorate defrag`";
  return alarm === AlarmType.CORRUPT ? "; if the snapshot is from that member, its data may be wrong" : "";
}
