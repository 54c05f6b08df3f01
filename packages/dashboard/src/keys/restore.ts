/** Gives a key that is restored from an old revision its lease, by the rules that `quorate load` follows too. */
import { bytesFromLatin1 } from "@quorate/base";
import { type Client, type Entry, RestoredLeases, type SavedLease, UNKNOWN_TTL_SECONDS } from "@quorate/client";
import { type Outcome, saveKey } from "./changes.ts";
import type { Key } from "./intervals.ts";

/** The cluster does not remember the TTL of a lease that has ended. */
export const NEW_LEASE: string = `a new lease, which expires after ${UNKNOWN_TTL_SECONDS} s`;

/** @param id the lease that a key had at one of this cluster's old revisions. */
export function savedLeaseOf(db: Client, id: bigint | undefined): SavedLease | undefined {
  return id === undefined ? undefined : { id, ttl: undefined, history: db.history };
}

/** Puts `value` if the key is still at the version `seen`. A key that exists keeps its current lease. */
export function restoreKey(
  db: Client,
  key: Key,
  seen: Entry | undefined,
  { value, oldLease }: { readonly value: Uint8Array; readonly oldLease: bigint | undefined },
): Promise<Outcome> {
  const saved = { key: bytesFromLatin1(key), value, lease: seen ? undefined : savedLeaseOf(db, oldLease) };
  return new RestoredLeases(db).attach([saved], ([choice]) => saveKey(db, key, seen, value, choice!.lease));
}
