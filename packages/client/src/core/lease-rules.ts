/**
 * Decides which lease a saved key gets when it is written again, from a backup, a dump or an old revision.
 * `restored-leases.ts` carries out these rules for every command and page that writes such keys.
 *
 * - A key that has the saved value and a lease is unchanged. It keeps that lease, which its owner may be renewing.
 * - A key gets its old lease if that lease still exists, and the key has its old name in its old history. Under another
 *   name, the lease's owner would keep alive a key that it does not know. In another history, the ID proves nothing.
 * - Otherwise, the keys that shared a lease share one replacement with the same TTL. The replacement has a new ID. If
 *   the old ID were reused, its owner could renew the lease, and believe that it still holds its locks.
 */
import { crc32c, equalBytes, latin1FromBytes } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { isContender } from "./contenders.ts";
import type { Identity } from "./endpoints/identity.ts";

/** What is known about the lease that a key had when it was saved. */
export type SavedLease = {
  /** Undefined for a line of a file that has only a TTL. */
  readonly id: bigint | undefined;
  /** The seconds that the lease was granted for, if they are known. */
  readonly ttl: number | undefined;
  /** The history in which the key had this lease. It is undefined if the key had another name, or may have had one. */
  readonly history?: Identity | undefined;
  /** For a key without `history`, a revision at which the cluster can tell whether the key had this lease. */
  readonly revision?: number | undefined;
  /** For a renamed key, a text that is the same in every run of that rename. See `renamedId`. */
  readonly rename?: string | undefined;
};

export type SavedKey = { readonly key: Uint8Array; readonly value: Uint8Array; readonly lease: SavedLease | undefined };

type Stored = { readonly value: Uint8Array; readonly lease: bigint | undefined };

/**
 * The TTL of a replacement if the old TTL is unknown. It is short because a missing TTL usually means that the lease
 * was short-lived: the lease ended before a backup or a dump could look it up.
 */
export const UNKNOWN_TTL_SECONDS = 60;

/** Keys with the same group share a replacement. Lines that have only a TTL are grouped by that TTL. */
export function groupOf({ id, ttl }: SavedLease): string {
  return `${id} ${ttl}`;
}

/** Both sides must agree on whether the key has a lease. The IDs may differ, because the owner may have a new lease. */
export function isUnchanged(current: Stored | undefined, value: Uint8Array, hasLease: boolean): boolean {
  return current !== undefined && (current.lease !== undefined) === hasLease && equalBytes(current.value, value);
}

/**
 * Whether a key is named after its own lease, as the key of a lock's or an election's contender is. `isContender` alone
 * would also match ordinary keys that end in a timestamp or a hash.
 */
export function isOwnContender(key: Uint8Array, lease: bigint | undefined): boolean {
  const slash = key.lastIndexOf(0x2f);
  if (lease === undefined || slash < 0 || !isContender({ name: key.subarray(0, slash) }, { key, lease })) return false;
  const id = latin1FromBytes(key, slash + 1).replace(/^0+/, "");
  return [lease, BigInt.asUintN(64, lease)].some((own) => id === own.toString(16) || id === own.toString());
}

/**
 * Whether a line that has only a TTL asks for a new lease, although its key is unchanged. Loading a file again must
 * restart or extend its TTLs. But a dump of an earlier release has the remaining seconds, which are fewer than the
 * granted TTL, and its key may have an owner.
 */
export function restartsTtl(ttl: number, grantedTtl: number): boolean {
  return ttl >= grantedTtl;
}

/**
 * Returns the ID for a replacement: the upper half of `random`, and a checksum. The checksum lets a second run
 * recognize the replacement, and never mistake another client's lease for it.
 */
export function replacementId(saved: SavedLease, random: bigint): bigint {
  const upper = random >> 32n;
  return (upper << 32n) | BigInt(crc32c(encodeUtf8(`${upper} ${groupOf(saved)}`)));
}

/**
 * Returns the ID for the replacement of a renamed key, or undefined for any other key. A second run does not
 * see the keys that the first run has moved, so it cannot recognize their lease. Both runs compute the same ID instead.
 */
export function renamedId(saved: SavedLease): bigint | undefined {
  if (saved.rename === undefined) return undefined;
  return replacementId(saved, BigInt.asUintN(31, saved.id! ^ BigInt(crc32c(encodeUtf8(saved.rename)))) << 32n);
}

export function isReplacement(saved: SavedLease, lease: bigint): boolean {
  return lease === replacementId(saved, lease);
}
