/** Compares the keys of a backup with those of a cluster. Reads both in key order, and writes to neither. */
import { concatBytes, equalBytes, latin1FromBytes, prefixEnd } from "@quorate/base";
import type { Client, Entry, KeyRange } from "@quorate/client";
import { hasCode } from "../../ctl/failure.ts";
import type { KeyRecord, Spool } from "./node-spool.ts";

/** `keep` is for a key that differs from the backup, and is left as it is. */
export type Action = "create" | "change" | "delete" | "keep" | "unchanged";

/** `modRevision` is the key's in the cluster, 0 if it is missing. The value and the lease are the backup's. */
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

/** Whether a key is as the backup has it. Any lease will do for one that had a lease, which may have been replaced. */
export function isRestored(entry: Entry | undefined, { value, lease }: KeyRecord, values: Spool): boolean {
  if (entry === undefined || value === undefined) return entry === undefined && value === undefined;
  if ((entry.lease === undefined) !== (lease === 0n) || entry.value.length !== value.length) return false;
  return equalBytes(entry.value, values.read(value));
}

/** Continues at a newer revision after a compaction: each key is guarded by its own revision when it is written. */
export async function* currentKeys(db: Client, prefix: Uint8Array): AsyncGenerator<Entry, void> {
  const end = prefixEnd(prefix);
  const to = end.length === 1 && end[0] === 0 ? undefined : end;
  let last: Uint8Array | undefined;
  for (;;) {
    const range: KeyRange = last === undefined ? { prefix } : { from: concatBytes([last, new Uint8Array(1)]), to };
    try {
      for await (const entry of db.list(range)) {
        last = entry.keyBytes;
        yield entry;
      }
      return;
    } catch (error) {
      if (!hasCode(error, "Compacted")) throw error;
    }
  }
}
