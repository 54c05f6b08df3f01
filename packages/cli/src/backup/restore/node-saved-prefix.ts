/** The keys that a prefix had at a revision of a backup. Only the TTLs of their leases are kept in memory. */
import { equalBytes, latin1FromBytes } from "@quorate/base";
import { decodeLease } from "@quorate/proto";
import { KeySorter } from "./node-key-sorter.ts";
import { findTtls } from "./node-lease-ttls.ts";
import { bucketRows, type Row, visitChanges, visitSnapshot } from "./node-rows.ts";
import type { Source } from "./node-source.ts";
import { type KeyRecord, Spool } from "./node-spool.ts";

export class SavedPrefix {
  readonly values: Spool;
  /** The revision of the last deletion of a key with the prefix. */
  lastDeletion: number | undefined;
  readonly #prefix: Uint8Array;
  readonly #sorter: KeySorter;
  readonly #ttls = new Map<bigint, number | undefined>();

  /** @param dirs the directories to try for temporary files. */
  constructor(prefix: Uint8Array, dirs: readonly string[]) {
    this.values = new Spool(dirs);
    this.#prefix = prefix;
    this.#sorter = new KeySorter({ dirs });
  }

  async read(source: Source): Promise<void> {
    const visit = (row: Row): void => this.#add(row);
    await visitSnapshot(source, { visit });
    await visitChanges(source, { visit });
    for (const { value } of bucketRows(source.snapshotFile, "lease")) {
      const { ID, TTL } = decodeLease(value);
      if (this.#ttls.has(ID)) this.#ttls.set(ID, this.#ttls.get(ID) ?? TTL);
    }
    const unknown = new Set<bigint>();
    for (const { lease } of this.#sorter.keys())
      if (lease !== 0n && this.ttlOf(lease) === undefined) unknown.add(lease);
    for (const [lease, ttl] of await findTtls(source, unknown)) this.#ttls.set(lease, ttl);
  }

  /** Returns the saved keys in key order. */
  keys(): Iterator<KeyRecord, void> {
    return this.#sorter.keys();
  }

  /** The TTL that a lease was granted with, if the backup has it. */
  ttlOf(lease: bigint): number | undefined {
    return this.#ttls.get(lease);
  }

  close(): void {
    this.values.close();
    this.#sorter.close();
  }

  #add({ revision: { main: modRevision }, isDelete, kv: { key, value, lease }, ttl }: Row): void {
    if (!this.#matches(key)) return;
    const span = isDelete ? undefined : this.values.append(value);
    this.#sorter.add({ key: latin1FromBytes(key), value: span, lease, modRevision });
    if (isDelete) this.lastDeletion = modRevision;
    else if (lease !== 0n) this.#ttls.set(lease, ttl ?? this.#ttls.get(lease));
  }

  /** Whether the key has the prefix. The placeholder row of --bump-revision has an empty key, and never matches. */
  #matches(key: Uint8Array): boolean {
    return key.length > 0 && equalBytes(key.subarray(0, this.#prefix.length), this.#prefix);
  }
}
