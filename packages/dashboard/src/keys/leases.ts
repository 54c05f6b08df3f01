/**
 * Reads leases and locks. A lock or election is a queue of keys named `NAME/LEASE_ID`, each attached to that lease. The
 * oldest key holds the lock. etcd has no call that lists locks, so they are found through the keys of leases.
 */
import { bytesFromLatin1, compareIds, hasCode, idFromHex, idToHex, latin1FromBytes } from "@quorate/base";
import { type Entry, isContender, MAX_OTHER_KEYS } from "@quorate/client";
import { compareKeys, covers, folderOf, type Key, keyOf, under } from "./intervals.ts";
import { mapFew, type Reader } from "./reader.ts";

/**
 * The leases that a user can see. If the user may not read all keys, the leases are found by scanning up to
 * MAX_SCANNED_KEYS readable keys. `ownKeys` then maps each lease to its keys from that scan.
 */
export type LeaseList = {
  readonly ids: readonly bigint[];
  readonly ownKeys: ReadonlyMap<bigint, readonly Key[]> | undefined;
  readonly isComplete: boolean;
};

export type LeaseState = {
  readonly id: bigint;
  readonly grantedTtl: number;
  /** When the lease expires, on the clock of `performance.now()`. */
  readonly endsAtMs: number;
  readonly keys: readonly Key[];
  /** `keys` may be incomplete, because it has only keys that the user may read. */
  readonly isPartial: boolean;
};

/**
 * A lock. `count` is the number of its keys: one for the holder, and one for each waiter. `queue` has the first
 * MAX_QUEUE keys, starting with the holder's key.
 */
export type LockState = { readonly prefix: Key; readonly queue: readonly Entry[]; readonly count: number };

export const MAX_SCANNED_KEYS = 5_000;
const MAX_SEARCHED_LEASES = 200;
const MAX_QUEUE = 20;
/**
 * Weights for estimating a member's work. Listing `ids` lease IDs costs about as much as reading one key, and so does
 * sorting `sorted` keys.
 */
const ITEMS_PER_ROW = { ids: 4, sorted: 20 } as const;

/** Formats a lease ID in hex. The ID is a signed number, but is shown as unsigned. */
export function leaseText(id: bigint): string {
  return idToHex(BigInt.asUintN(64, id));
}

export function parseLease(text: string): bigint | undefined {
  const id = idFromHex(text);
  return id === undefined ? undefined : BigInt.asIntN(64, id);
}

export async function listLeases(reader: Reader): Promise<LeaseList> {
  // The member refuses to list leases if any lease has a key that the user may not read. So for a user with limited
  // permissions, find the leases by scanning the readable keys.
  if (!covers(reader.readable, under(""))) return leasesOfOwnKeys(reader);
  const ids = await reader.db.leases.list({ signal: reader.signal });
  reader.charge(ids.length / ITEMS_PER_ROW.ids);
  return { ids: ids.sort(compareIds), ownKeys: undefined, isComplete: true };
}

/**
 * Reads a lease, or returns undefined if it has ended. If `ownKeys` is given, the lease's keys are taken from there.
 * Otherwise all its keys are requested, which fails unless the user may read them.
 */
export async function readLease(
  reader: Reader,
  id: bigint,
  ownKeys?: LeaseList["ownKeys"],
): Promise<LeaseState | undefined> {
  const lease = await reader.db.leases.get(id, { keys: ownKeys === undefined, signal: reader.signal });
  reader.charge(lease?.keyBytes.length ?? 0);
  if (lease === undefined) return undefined;
  const keys = ownKeys?.get(id) ?? lease.keyBytes.map((key) => latin1FromBytes(key)).sort(compareKeys);
  const endsAtMs = performance.now() + lease.ttl * 1000;
  return { id, grantedTtl: lease.grantedTtl, endsAtMs, keys, isPartial: ownKeys !== undefined };
}

/** Reads a lease with all its keys. If that is denied, it includes only the keys that the user may read. */
export async function readVisibleLease(reader: Reader, id: bigint): Promise<LeaseState | undefined> {
  try {
    return await readLease(reader, id);
  } catch (error) {
    if (!hasCode(error, "PermissionDenied")) throw error;
    return readLease(reader, id, (await leasesOfOwnKeys(reader)).ownKeys);
  }
}

/** Finds the prefixes `NAME/` of locks. If there are too many leases to search, `isComplete` is false. */
export async function findLocks(reader: Reader): Promise<{ readonly prefixes: Key[]; readonly isComplete: boolean }> {
  const { ids, ownKeys, isComplete } = await listLeases(reader);
  const searched = ownKeys === undefined ? ids.slice(0, MAX_SEARCHED_LEASES) : ids;
  const found = await mapFew(searched, async (id) => {
    const keys = ownKeys?.get(id) ?? (await readLease(reader, id))?.keys ?? [];
    return keys.filter((key) => isLockKey(key, id)).map((key) => folderOf(key, "/"));
  });
  const prefixes = [...new Set(found.flat())].filter((prefix) => covers(reader.readable, under(prefix)));
  return { prefixes: prefixes.sort(compareKeys), isComplete: isComplete && searched.length === ids.length };
}

/** Reads a lock's contenders. Other keys under its prefix are left out, so a plain folder has a count of 0. */
export async function readLock(reader: Reader, prefix: Key, limit: number = MAX_QUEUE): Promise<LockState> {
  const { entries, count } = await reader.range(under(prefix), { sortBy: "createRevision", limit });
  reader.cost += count / ITEMS_PER_ROW.sorted;
  const lock = { name: bytesFromLatin1(prefix.slice(0, -1)) };
  const queue = entries.filter(({ keyBytes, lease = 0n }) => isContender(lock, { key: keyBytes, lease }));
  if (queue.length === entries.length) return { prefix, queue: queue.slice(0, MAX_QUEUE), count };
  if (limit === MAX_QUEUE && count > limit) return readLock(reader, prefix, MAX_QUEUE + MAX_OTHER_KEYS);
  return { prefix, queue: queue.slice(0, MAX_QUEUE), count: queue.length };
}

/** Whether the client counts `key` as a contender for the lock that is named like the key's folder. */
function isLockKey(key: Key, lease: bigint): boolean {
  const [bytes, slash] = [bytesFromLatin1(key), key.lastIndexOf("/")];
  return slash >= 0 && isContender({ name: bytes.subarray(0, slash) }, { key: bytes, lease });
}

async function leasesOfOwnKeys(reader: Reader): Promise<LeaseList> {
  const ownKeys = new Map<bigint, Key[]>();
  let left = MAX_SCANNED_KEYS;
  for (const interval of reader.readable) {
    if (left <= 0) break;
    const { entries } = await reader.range(interval, { limit: left, keysOnly: true });
    left -= entries.length;
    for (const entry of entries) {
      if (entry.lease === undefined) continue;
      if (!ownKeys.has(entry.lease)) ownKeys.set(entry.lease, []);
      ownKeys.get(entry.lease)!.push(keyOf(entry));
    }
  }
  return { ids: [...ownKeys.keys()].sort(compareIds), ownKeys, isComplete: left > 0 };
}
