/** Compares the keys of a backup with those of a cluster. Reads both in key order, and writes to neither. */
import { concatBytes, latin1FromBytes, prefixEnd } from "@quorate/base";
import { type Client, type Entry, isUnchanged, type KeyRange } from "@quorate/client";
import { hasCode } from "../../ctl/failure.ts";
import type { KeyRecord, Spool } from "./node-spool.ts";

/** `keep` is for a key that differs from the backup, and is left as it is. */
export type Action = "create" | "change" | "delete" | "keep" | "unchanged";

/**
 * The planned action for one key. The value and the lease come from the backup. `modRevision` comes from the cluster,
 * and is 0 if the key does not exist there.
 */
export type Step = KeyRecord & {
  readonly action: Action;
  /** The key's lease in the cluster. */
  readonly currentLease?: bigint | undefined;
};

export type Policy = {
  /** Deletes the keys that the backup does not have. */
  readonly deleteNew: boolean;
  /** Changes no key that exists. */
  readonly onlyMissing: boolean;
};

export type SavedKeys = { readonly keys: Iterator<KeyRecord, void>; readonly values: Spool };

export async function* stepsOf(
  { keys, values }: SavedKeys,
  current: AsyncIterable<Entry>,
  { deleteNew, onlyMissing }: Policy,
): AsyncGenerator<Step, void> {
  let saved = keys.next().value;
  for await (const entry of current) {
    const { modRevision } = entry;
    const key = latin1FromBytes(entry.keyBytes);
    for (; saved && saved.key < key; saved = keys.next().value) yield creation(saved);
    if (saved && saved.key === key) {
      const differing = onlyMissing ? "keep" : "change";
      const action = isRestored(entry, saved, values) ? "unchanged" : differing;
      yield { ...saved, modRevision, action, currentLease: entry.lease };
      saved = keys.next().value;
    } else yield { key, value: undefined, lease: 0n, modRevision, action: deleteNew ? "delete" : "keep" };
  }
  for (; saved; saved = keys.next().value) yield creation(saved);
}

function creation(saved: KeyRecord): Step {
  return { ...saved, modRevision: 0, action: "create" };
}

/** Returns true if a key in the cluster matches the backup. */
export function isRestored(entry: Entry | undefined, { value, lease }: KeyRecord, values: Spool): boolean {
  if (entry === undefined || value === undefined) return entry === undefined && value === undefined;
  return entry.value.length === value.length && isUnchanged(entry, values.read(value), lease !== 0n);
}

export function isWrite({ action }: Step): boolean {
  return action !== "keep" && action !== "unchanged";
}

/**
 * Compares the steps of a new comparison with the writes that are `expected`, and returns the first key for which they
 * differ. Somebody has changed that key. A key with a lease may disappear, because it can expire without any writer.
 */
export async function firstChangedKey(
  steps: AsyncIterable<Step>,
  expected: Iterator<KeyRecord, void>,
): Promise<string | undefined> {
  let next = expected.next().value;
  for await (const step of steps) {
    if (!isWrite(step)) continue;
    if (next && next.key <= step.key) {
      if (next.key < step.key || next.modRevision !== step.modRevision) return next.key;
      next = expected.next().value;
    } else if (step.action !== "create" || step.lease === 0n) return step.key;
  }
  return next?.key;
}

/**
 * Lists the cluster's keys with the prefix, by default at the current revision. After a compaction the listing
 * continues at a newer revision. That is safe, because each later write compares the mod revision of its own key.
 */
export async function* currentKeys(db: Client, prefix: Uint8Array, at?: number): AsyncGenerator<Entry, void> {
  const end = prefixEnd(prefix);
  const to = end.length === 1 && end[0] === 0 ? undefined : end;
  let last: Uint8Array | undefined;
  for (let revision = at; ; revision = undefined) {
    const range: KeyRange = last === undefined ? { prefix } : { from: concatBytes([last, new Uint8Array(1)]), to };
    try {
      for await (const entry of db.list({ ...range, revision })) {
        last = entry.keyBytes;
        yield entry;
      }
      return;
    } catch (error) {
      if (!hasCode(error, "Compacted")) throw error;
    }
  }
}
