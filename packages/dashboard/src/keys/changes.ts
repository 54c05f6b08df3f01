/** The view's writes. Each applies only to the state that the user has seen, so none overwrites a concurrent change. */
import { bytesFromLatin1, equalBytes } from "@quorate/base";
import { compare, type Entry, type Keyspace, type Op, op } from "@quorate/client";
import { type Key, rangeOf, under } from "./intervals.ts";

/** A key at a revision of the store. `entry` is undefined if it does not exist. */
export type KeyState = { readonly entry: Entry | undefined; readonly revision: number };

/** If the change was refused, `state` is what somebody else has made of the key. */
export type Outcome = { readonly isDone: boolean; readonly state: KeyState };

/** An existing key keeps its lease. */
export async function saveKey(db: Keyspace, key: Key, seen: Entry | undefined, value: Uint8Array): Promise<Outcome> {
  const outcome = await swap(db, key, seen, (bytes) => op.put(bytes, value, { keepLease: seen !== undefined }));
  // An earlier attempt with an unknown outcome, or one that the browser has repeated, may have been applied.
  const { entry } = outcome.state;
  return { ...outcome, isDone: outcome.isDone || (entry !== undefined && equalBytes(entry.value, value)) };
}

/** Creates a key that is deleted after `ttl` seconds. */
export async function createExpiringKey(db: Keyspace, key: Key, value: Uint8Array, ttl: number): Promise<Outcome> {
  const { lease } = await db.leases.grant(ttl);
  const outcome = await swap(db, key, undefined, (bytes) => op.put(bytes, value, { lease }));
  const isDone = outcome.state.entry?.lease === lease;
  if (!isDone) await db.leases.revoke(lease);
  return { ...outcome, isDone };
}

export async function deleteKey(db: Keyspace, key: Key, seen: Entry | undefined): Promise<Outcome> {
  const { state } = await swap(db, key, seen, op.delete);
  return { isDone: state.entry === undefined, state };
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
  return { isDone: result.succeeded, state: { entry, revision: result.revision } };
}
