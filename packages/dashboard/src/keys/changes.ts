/** The view's writes. Each applies only to the state that the user has seen, so none overwrites a concurrent change. */
import { bytesFromLatin1, equalBytes } from "@quorate/base";
import { ClientError, compare, type Entry, type Keyspace, type Op, op } from "@quorate/client";
import { type Key, rangeOf, under } from "./intervals.ts";

/** A key at a revision of the store. `entry` is undefined if it does not exist. */
export type KeyState = { readonly entry: Entry | undefined; readonly revision: number };

export type Outcome = {
  /** The key is as the user wants it. If not, `state` is what somebody else has made of it. */
  readonly isDone: boolean;
  /** This request has changed the key. */
  readonly isWritten: boolean;
  readonly state: KeyState;
};

/** An existing key keeps its lease. */
export async function saveKey(db: Keyspace, key: Key, seen: Entry | undefined, value: Uint8Array): Promise<Outcome> {
  const outcome = await swap(db, key, seen, (bytes) => op.put(bytes, value, { keepLease: seen !== undefined }));
  // An earlier attempt with an unknown outcome, or one that the browser has repeated, may have been applied.
  const { entry } = outcome.state;
  const isSame = entry !== undefined && equalBytes(entry.value, value);
  // A new key is meant to stay.
  return { ...outcome, isDone: isSame && (seen !== undefined || entry.lease === undefined) };
}

/** For a save that is done. */
export function describeSave({ isWritten, state }: Outcome): string {
  return `${isWritten ? "Saved at" : "The key has had this value since"} revision ${state.entry?.modRevision}`;
}

export function isUnknownOutcome(error: unknown): boolean {
  return error instanceof ClientError && error.code === "OutcomeUnknown";
}

/** Creates a key that is deleted after `seconds`. `ttl` is what the member has granted, which can be more. */
export async function createExpiringKey(
  db: Keyspace,
  key: Key,
  value: Uint8Array,
  seconds: number,
): Promise<Outcome & { readonly ttl: number }> {
  const { lease, ttl } = await db.leases.grant(seconds);
  const { state } = await swap(db, key, undefined, (bytes) => op.put(bytes, value, { lease }));
  const isDone = state.entry?.lease === lease;
  // A failure must not hide the outcome: the lease has no key, and expires by itself.
  if (!isDone) await db.leases.revoke(lease).catch(() => undefined);
  return { isDone, isWritten: isDone, state, ttl };
}

export async function deleteKey(db: Keyspace, key: Key, seen: Entry | undefined): Promise<Outcome> {
  const outcome = await swap(db, key, seen, op.delete);
  return { ...outcome, isDone: outcome.state.entry === undefined };
}

/** Resolves to the number of deleted keys, or to undefined if one was created or changed after `seenRevision`. */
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
