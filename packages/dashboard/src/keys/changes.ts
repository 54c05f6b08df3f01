/** The writes of the Keys view. Each is conditional on the state that the user saw, so no concurrent change is lost. */
import { bytesFromLatin1, equalBytes } from "@quorate/base";
import { ClientError, compare, type Entry, type Keyspace, type Op, op } from "@quorate/client";
import { type Key, rangeOf, under } from "./intervals.ts";

/** A key at a revision of the store. `entry` is undefined if it does not exist. */
export type KeyState = { readonly entry: Entry | undefined; readonly revision: number };

export type Outcome = {
  /** The key is now in the requested state. If false, `state` shows the conflicting change. */
  readonly isDone: boolean;
  /** This request has changed the key. */
  readonly isWritten: boolean;
  readonly state: KeyState;
};

/** Puts `value` if the key is still at the version `seen`. By default, an existing key keeps its lease. */
export async function saveKey(
  db: Keyspace,
  key: Key,
  seen: Entry | undefined,
  value: Uint8Array,
  options: { readonly lease?: bigint | undefined; readonly keepLease?: boolean } = { keepLease: seen !== undefined },
): Promise<Outcome> {
  const outcome = await swap(db, key, seen, (bytes) => op.put(bytes, value, options));
  // The save is done if the key has the value, even if the comparison failed. An earlier attempt with an unknown
  // outcome may have been applied, or the browser may have sent the request twice.
  const { entry } = outcome.state;
  const isSame = entry !== undefined && equalBytes(entry.value, value);
  // An equal key with another lease does not count, because it would not expire as the user expects.
  return { ...outcome, isDone: isSame && (options.keepLease || entry.lease === options.lease) };
}

/** Returns the confirmation message for a successful save. */
export function describeSave({ isWritten, state }: Outcome): string {
  return `${isWritten ? "Saved at" : "The key has had this value since"} revision ${state.entry?.modRevision}`;
}

export function isUnknownOutcome(error: unknown): boolean {
  return error instanceof ClientError && error.code === "OutcomeUnknown";
}

/** Creates a key that expires after `seconds`. The result has the TTL that the member granted, which may be longer. */
export async function createExpiringKey(
  db: Keyspace,
  key: Key,
  value: Uint8Array,
  seconds: number,
): Promise<Outcome & { readonly ttl: number }> {
  const { lease, ttl } = await db.leases.grant(seconds);
  const { state } = await swap(db, key, undefined, (bytes) => op.put(bytes, value, { lease }));
  const isDone = state.entry?.lease === lease;
  // A failed revocation is ignored, so that it does not hide the outcome. The unused lease expires by itself.
  if (!isDone) await db.leases.revoke(lease).catch(() => undefined);
  return { isDone, isWritten: isDone, state, ttl };
}

export async function deleteKey(db: Keyspace, key: Key, seen: Entry | undefined): Promise<Outcome> {
  const outcome = await swap(db, key, seen, op.delete);
  return { ...outcome, isDone: outcome.state.entry === undefined };
}

/**
 * Deletes all keys with `prefix`, and resolves to their number. If any of these keys was created or changed after
 * `seenRevision`, it deletes nothing and resolves to undefined.
 */
export async function deleteFolder(db: Keyspace, prefix: Key, seenRevision: number): Promise<number | undefined> {
  const keys = rangeOf(under(prefix));
  const result = await db.txn({
    compare: [compare.modRevision(keys, "<", seenRevision + 1)],
    success: [op.delete(keys)],
  });
  return result.succeeded ? result.results[0].deleted : undefined;
}

async function swap(
  db: Keyspace,
  key: Key,
  seen: Entry | undefined,
  change: (key: Uint8Array) => Op,
): Promise<Outcome> {
  const bytes = bytesFromLatin1(key);
  const result = await db.txn({
    compare: [compare.modRevision(bytes, "=", seen?.modRevision ?? 0)],
    success: [change(bytes), op.get(bytes)],
    failure: [op.get(bytes)],
  });
  const entry = result.succeeded ? result.results[1] : result.results[0];
  return { isDone: result.succeeded, isWritten: result.succeeded, state: { entry, revision: result.revision } };
}
