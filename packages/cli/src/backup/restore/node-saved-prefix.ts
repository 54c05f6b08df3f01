/** The keys that a prefix had at a revision of a backup. Only the TTLs of their leases are kept in memory. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1, equalBytes, latin1FromBytes } from "@quorate/base";
import { decodeRevision, isTombstone } from "@quorate/mvcc";
import { decodeKeyValue, decodeLease, type KeyValue } from "@quorate/proto";
import { BboltImage, openFileSource } from "@quorate/storage";
import { KeySorter } from "./node-key-sorter.ts";
import { type Source, UNKNOWN_TTL_SECONDS } from "./node-source.ts";
import { type KeyRecord, Spool } from "./node-spool.ts";

/** After this much of the snapshot, progress is shown and the connection can respond to probes. */
const TURN_BYTES = 4 * 1024 * 1024;

export class SavedPrefix {
  readonly values: Spool = new Spool();
  /** The revision of the last deletion of a key with the prefix. */
  lastDeletion: number | undefined;
  readonly #prefix: Uint8Array;
  readonly #sorter = new KeySorter();
  readonly #ttls = new Map<bigint, number | undefined>();

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
  }

  async read(source: Source): Promise<void> {
    await this.#readSnapshot(source);
    for await (const block of source.changes())
      for (const { revision, events } of block)
        for (const event of events) {
          if (event.type === "put") this.#put(event.kv, event.ttl);
          else this.#delete(event.key, revision);
        }
  }

  /** In key order. */
  keys(): Iterator<KeyRecord, void> {
    return this.#sorter.keys();
  }

  ttlOf(lease: bigint): number {
    return this.#ttls.get(lease) ?? UNKNOWN_TTL_SECONDS;
  }

  close(): void {
    this.values.close();
    this.#sorter.close();
  }

  async #readSnapshot(source: Source): Promise<void> {
    const file = openFileSource(source.snapshotFile);
    try {
      const image = new BboltImage(file);
      const rowsOf = (bucket: string) => image.bucket(bytesFromLatin1(bucket))?.pairs() ?? [];
      let [done, reported] = [0, 0];
      for (const { key: revision, value: row } of rowsOf("key")) {
        const kv = decodeKeyValue(row);
        if (isTombstone(revision)) this.#delete(kv.key, decodeRevision(revision).main);
        else this.#put(kv, undefined);
        done += revision.length + row.length;
        if (done - reported < TURN_BYTES) continue;
        reported = done;
        source.report("reading the snapshot", done, file.size);
        await nextTurn();
      }
      for (const { value } of rowsOf("lease")) {
        const { ID, TTL } = decodeLease(value);
        if (this.#ttls.has(ID)) this.#ttls.set(ID, TTL);
      }
    } finally {
      file.close();
    }
  }

  #put({ key, value, lease, modRevision }: KeyValue, ttl: number | undefined): void {
    if (!this.#matches(key)) return;
    this.#sorter.add({ key: latin1FromBytes(key), value: this.values.append(value), lease, modRevision });
    if (lease !== 0n) this.#ttls.set(lease, ttl ?? this.#ttls.get(lease));
  }

  #delete(key: Uint8Array, modRevision: number): void {
    if (!this.#matches(key)) return;
    this.#sorter.add({ key: latin1FromBytes(key), value: undefined, lease: 0n, modRevision });
    this.lastDeletion = modRevision;
  }

  /** --bump-revision leaves a row with an empty key, which is not a key. */
  #matches(key: Uint8Array): boolean {
    return key.length > 0 && equalBytes(key.subarray(0, this.#prefix.length), this.#prefix);
  }
}
