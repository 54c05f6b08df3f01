/** Lists the keys that revoking a lease deletes. The audit log needs this list, because the request names no keys. */
import type { KeySet } from "@quorate/mvcc";

export const MAX_REVOKED_LISTED = 256;

/** `count` is the number of deleted keys, and `keys` lists the first of them as latin1 strings in byte order. */
export type RevokedKeys = { readonly keys: readonly string[]; readonly count: number };

/** Lists the keys in advance, for a lease that is expiring. The revocation itself lists them as it deletes them. */
export function revokedKeys(attached: KeySet): RevokedKeys {
  const keys: string[] = [];
  for (const key of attached) {
    if (keys.push(key) === MAX_REVOKED_LISTED) break;
  }
  return { keys, count: attached.size };
}
