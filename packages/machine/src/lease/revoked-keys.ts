/** The keys that a revocation deletes. Its request does not name them, so the audit log takes them from its outcome. */

const MAX_LISTED = 256;

/** `keys` are the first of `count`, as latin1 strings in byte order. */
export type RevokedKeys = { readonly keys: readonly string[]; readonly count: number };

export function revokedKeys(attached: ReadonlySet<string>): RevokedKeys {
  const keys: string[] = [];
  for (const key of attached) {
    if (keys.push(key) === MAX_LISTED) break;
  }
  return { keys, count: attached.size };
}
