/**
 * Reads leases and locks. A lock or an election is a queue of keys `NAME/LEASE`, each attached to the lease that its
 * name ends with, and the oldest holds it. Nothing lists them, so they are found through the keys of leases.
 */
import { compareIds, hasCode, idFromHex, idToHex, latin1FromBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { compareKeys, covers, folderOf, type Key, keyOf, under } from "./intervals.ts";
import { mapFew, type Reader } from "./reader.ts";

/** `ownKeys` is set if the user may not read all keys. It has those of the user's keys, up to `MAX_SCANNED_KEYS`. */
export type LeaseList = {
  readonly ids: readonly bigint[];
  readonly ownKeys: ReadonlyMap<bigint, readonly Key[]> | undefined;
  readonly isComplete: boolean;
};

export type LeaseState = {
  readonly id: bigint;
  readonly grantedTtl: number;
  /** By the clock of `performance.now()`. */
  readonly endsAtMs: number;
  readonly keys: readonly Key[];
  /** It may also have keys that the user may not read. */
  readonly isPartial: boolean;
};

/** `queue` starts with the holder, and has at most `MAX_QUEUE` of the `count` contenders. */
export type LockState = { readonly prefix: Key; readonly queue: readonly Entry[]; readonly count: number };

export const MAX_SCANNED_KEYS = 5_000;
const MAX_SEARCHED_LEASES = 200;
const MAX_QUEUE = 20;
/** What a member does for so many ids or index entries costs as much as one row. */
const ITEMS_PER_ROW = { ids: 4, sorted: 20 } as const;

/** A lease's id is a signed number, and is written without a sign. */
export function leaseText(id: bigint): string {
  return idToHex(BigInt.asUintN(64, id));
}

export function parseLease(text: string): bigint | undefined {
  const id = idFromHex(text);
  return id === undefined ? undefined : BigInt.asIntN(64, id);
}

export async function listLeases(reader: Reader): Promise<LeaseList> {
  // A member refuses the list as soon as one lease has a key that the user may not read.
  if (!covers(reader.readable, under(""))) return leasesOfOwnKeys(reader);
  const ids = await reader.db.leases.list({ signal: reader.signal });
  reader.charge(ids.length / ITEMS_PER_ROW.ids);
  return { ids: ids.sort(compareIds), ownKeys: undefined, isComplete: true };
}

/**
 * Undefined if the lease has ended. With the `ownKeys` of a list, it has only those. Otherwise it has all keys,
 * and fails unless the user may read them.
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

/** With all its keys if the user may read them, and otherwise with the user's own. */
export async function readVisibleLease(reader: Reader, id: bigint): Promise<LeaseState | undefined> {
  try {
    return await readLease(reader, id);
  } catch (error) {
    if (!hasCode(error, "PermissionDenied")) throw error;
    return readLease(reader, id, (await leasesOfOwnKeys(reader)).ownKeys);
  }
}

/** The prefixes `NAME/` of the locks that the first leases wait for or hold. */
export async function findLocks(reader: Reader): Promise<{ readonly prefixes: Key[]; readonly isComplete: boolean }> {
  const { ids, ownKeys, isComplete } = await listLeases(reader);
  const searched = ownKeys === undefined ? ids.slice(0, MAX_SEARCHED_LEASES) : ids;
  const found = await mapFew(searched, async (id) => {
    const keys = ownKeys?.get(id) ?? (await readLease(reader, id))?.keys ?? [];
    return keys.filter((key) => isContender(key, id)).map((key) => folderOf(key, "/"));
  });
  const prefixes = [...new Set(found.flat())].filter((prefix) => covers(reader.readable, under(prefix)));
  return { prefixes: prefixes.sort(compareKeys), isComplete: isComplete && searched.length === ids.length };
}

export async function readLock(reader: Reader, prefix: Key): Promise<LockState> {
  const { entries, count } = await reader.range(under(prefix), { sortBy: "createRevision", limit: MAX_QUEUE });
  reader.cost += count / ITEMS_PER_ROW.sorted;
  return { prefix, queue: entries, count };
}

/** Go writes a negative id with its sign. */
function isContender(key: Key, lease: bigint): boolean {
  return key.endsWith(`/${lease.toString(16)}`);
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
