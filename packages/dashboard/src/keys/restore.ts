/** Gives a key that is restored from an old revision its lease, by the rules that `quorate load` follows too. */
import { bytesFromLatin1 } from "@quorate/base";
import {
  type Client,
  type Entry,
  isOwnContender,
  RestoredLeases,
  type SavedLease,
  UNKNOWN_TTL_SECONDS,
} from "@quorate/client";
import { type Outcome, saveKey } from "./changes.ts";
import type { Key } from "./intervals.ts";

/** The cluster does not remember the TTL of a lease that has ended. */
export const NEW_LEASE: string = `a new lease, which expires after ${UNKNOWN_TTL_SECONDS} s`;

/** @param id the lease that a key had at one of this cluster's old revisions. */
export function savedLeaseOf(db: Client, id: bigint | undefined): SavedLease | undefined {
  return id === undefined ? undefined : { id, ttl: undefined, history: db.history };
}

/** Puts `value` if the key is still at the version `seen`. The key gets a lease only if it had one with that value. */
export function restoreKey(
  db: Client,
  key: Key,
  seen: Entry | undefined,
  { value, oldLease }: { readonly value: Uint8Array; readonly oldLease: bigint | undefined },
): Promise<Outcome> {
  const saved = { key: bytesFromLatin1(key), value, lease: savedLeaseOf(db, oldLease) };
  return new RestoredLeases(db).attach([saved], ([choice]) => saveKey(db, key, seen, value, { lease: choice!.lease }));
}

/** Tells the user what `restoreKey` will do with the key's lease. */
export async function describeLease(
  db: Client,
  key: Key,
  seen: Entry | undefined,
  oldLease: bigint | undefined,
  signal: AbortSignal,
): Promise<string> {
  if (oldLease === seen?.lease) return oldLease === undefined ? "The key gets no lease." : "The key keeps its lease.";
  if (oldLease === undefined) return "This version had no lease, so the key loses its lease and no longer expires.";
  const hasEnded = (await db.leases.get(oldLease, { signal })) === undefined;
  const lease = hasEnded
    ? `Its lease has ended, so the key gets ${NEW_LEASE}.`
    : "The key gets its old lease, and is deleted when that lease ends.";
  if (!isOwnContender(bytesFromLatin1(key), oldLease)) return lease;
  const owner = hasEnded ? "" : " Its owner may keep renewing that lease, even if it has released the lock.";
  return `${lease} This is the key of a lock or an election, which is held until then.${owner}`;
}
