/** The backend keys that this package uses, which are the same as in etcd. Each row is written by only one module. */
import { bytesFromLatin1, idToHex } from "@quorate/base";

/** In the `cluster` bucket: the version that all members agreed on, as text "3.5.0". */
export const CLUSTER_VERSION_KEY: Uint8Array = bytesFromLatin1("clusterVersion");
/** In the `cluster` bucket: JSON of the downgrade in progress. */
export const DOWNGRADE_KEY: Uint8Array = bytesFromLatin1("downgrade");
/** In the `meta` bucket: raft's configuration as of the applied index, as JSON. */
export const CONF_STATE_KEY: Uint8Array = bytesFromLatin1("confState");
/** In the `meta` bucket: the storage version, as text such as "3.6.0". It is absent before version 3.6. */
export const STORAGE_VERSION_KEY: Uint8Array = bytesFromLatin1("storageVersion");
/** In the `auth` bucket: one byte, 1 if auth is enabled. */
export const AUTH_ENABLED_KEY: Uint8Array = bytesFromLatin1("authEnabled");
/**
 * In the `auth` bucket: the auth revision as a big-endian u64. It starts at 1, and counts changes to users and roles.
 */
export const AUTH_REVISION_KEY: Uint8Array = bytesFromLatin1("authRevision");
/** The value of every row in the `members_removed` bucket. */
export const REMOVED_VALUE: Uint8Array = bytesFromLatin1("removed");

const LEASE_KEY_BYTES = 8;

/** Returns a lease's key in the `lease` bucket, which is its id as a big-endian signed 64-bit number. */
export function leaseKey(id: bigint): Uint8Array {
  const key = new Uint8Array(LEASE_KEY_BYTES);
  new DataView(key.buffer).setBigInt64(0, id);
  return key;
}

/** Returns a member's key in the `members` and `members_removed` buckets, which is its id in hex. */
export function memberKey(id: bigint): Uint8Array {
  return bytesFromLatin1(idToHex(id));
}

/**
 * Returns the key of the row in the `cluster` bucket that marks a learner as a read replica. Its value is the version
 * of the replica format, as text. This is a separate row because etcd and older Quorate releases preserve unknown rows,
 * but would drop an unknown field from the member's row.
 */
export function replicaKey(id: bigint): Uint8Array {
  return bytesFromLatin1(`quorateReplica/${idToHex(id)}`);
}
