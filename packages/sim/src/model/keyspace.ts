/**
 * Stores every version of every key, so that any revision stays readable. Compaction only limits what may be requested,
 * and is enforced elsewhere, like all other rules. Keys are latin1 strings, which sort like their bytes.
 */
import { assert, bytesFromLatin1 } from "@quorate/base";
import type { KeyValue } from "@quorate/proto";
import { firstIndex } from "./first-index.ts";

/** One change of one key. */
export type Change = {
  readonly key: string;
  readonly revision: number;
  /** Undefined for a deletion. */
  readonly kv: KeyValue | undefined;
};

/** The keys with from <= key < to. Without `to` there is no upper bound. */
export type Interval = { readonly from: string; readonly to: string | undefined };

export class Keyspace {
  /** All keys that have ever existed, sorted. */
  readonly #keys: string[] = [];
  /** Changes of each key, oldest first. */
  readonly #changes: Map<string, Change[]> = new Map<string, Change[]>();

  /** The key as a reader at `revision` sees it. */
  at(key: string, revision: number): KeyValue | undefined {
    const changes = this.#changes.get(key) ?? [];
    const newest = changes[changes.length - 1];
    // Most reads want the latest version.
    if (newest !== undefined && newest.revision <= revision) return newest.kv;
    return changes[firstIndex(changes.length, (i) => changes[i]!.revision > revision) - 1]?.kv;
  }

  /** The keys of an interval that exist at a revision, in key order. */
  within({ from, to }: Interval, revision: number): KeyValue[] {
    const found: KeyValue[] = [];
    const keys = this.#keys;
    for (let i = this.#lowerBound(from); i < keys.length && (to === undefined || keys[i]! < to); i++) {
      const kv = this.at(keys[i]!, revision);
      if (kv !== undefined) found.push(kv);
    }
    return found;
  }

  /** Puts a key at `revision`, and returns the change. */
  put(key: string, revision: number, { value, lease }: { value: Uint8Array; lease: bigint }): Change {
    const before = this.at(key, revision);
    const kv = {
      key: before?.key ?? bytesFromLatin1(key),
      createRevision: before?.createRevision ?? revision,
      modRevision: revision,
      version: (before?.version ?? 0) + 1,
      value,
      lease,
    };
    return this.#add({ key, revision, kv });
  }

  /** The key must exist. */
  delete(key: string, revision: number): Change {
    assert(this.at(key, revision) !== undefined, "a deleted key exists");
    return this.#add({ key, revision, kv: undefined });
  }

  #add(change: Change): Change {
    const changes = this.#changes.get(change.key);
    if (changes === undefined) {
      this.#keys.splice(this.#lowerBound(change.key), 0, change.key);
      this.#changes.set(change.key, [change]);
    } else changes.push(change);
    return change;
  }

  /** The index of the first key that is not below `key`. */
  #lowerBound(key: string): number {
    return firstIndex(this.#keys.length, (i) => this.#keys[i]! >= key);
  }
}
