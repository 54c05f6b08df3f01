/** The keys of this package's rows, as in etcd. Each row has one owner among the files that import this. */
import { bytesFromLatin1, idToHex } from "@quorate/base";

/** In `cluster`: the version that all members agreed on, as text "3.5.0". */
export const CLUSTER_VERSION_KEY: Uint8Array = bytesFromLatin1("clusterVersion");
/** In `cluster`: JSON of the downgrade in progress. */
export const DOWNGRADE_KEY: Uint8Array = bytesFromLatin1("downgrade");
/** In `meta`: raft's configuration as of the applied index, as JSON. */
export const CONF_STATE_KEY: Uint8Array = bytesFromLatin1("confState");
/** In `meta`: the version of the storage, as text "3.6.0"; missing before that. */
export const STORAGE_VERSION_KEY: Uint8Array = bytesFromLatin1("storageVersion");
/** In `auth`: one byte, 1 if auth is enabled. */
export const AUTH_ENABLED_KEY: Uint8Array = bytesFromLatin1("authEnabled");
/** In `auth`: the number of changes to users, roles and permissions, as a big-endian u64; 1 in a new backend. */
export const AUTH_REVISION_KEY: Uint8Array = bytesFromLatin1("authRevision");
/** In `members_removed`: what every row holds. */
export const REMOVED_VALUE: Uint8Array = bytesFromLatin1("removed");

const LEASE_KEY_BYTES = 8;

/** In `lease`: the id as a signed 64-bit number, big-endian. */
export function leaseKey(id: bigint): Uint8Array {
  const key = new Uint8Array(LEASE_KEY_BYTES);
  new DataView(key.buffer).setBigInt64(0, id);
  return key;
}

/** In `members` and `members_removed`: the id in hex. */
export function memberKey(id: bigint): Uint8Array {
  return bytesFromLatin1(idToHex(id));
}

/**
 * In `cluster`: marks a learner as a read replica, and holds the number of the replica format as text. etcd has no such
 * row. It and older releases keep rows that they do not know, but would drop an unknown field of the member's own row.
 */
export function replicaKey(id: bigint): Uint8Array {
  return bytesFromLatin1(`quorateReplica/${idToHex(id)}`);
}
