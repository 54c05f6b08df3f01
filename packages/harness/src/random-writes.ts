/** Random writes of every kind that changes keys, for tests that compare two copies of a history. */
import { concatBytes, latin1FromBytes, type Prng } from "@quorate/base";
import { type Client, ClientError, compare, op } from "@quorate/client";
import { encodeUtf8 } from "@quorate/proto";

const GROUPS = 8;
const KEYS_PER_GROUP = 40;
/** No lease expires during a test. */
const MIN_TTL = 600;
/** What a write may meet when a leader dies, or another writer has revoked its lease. */
const EXPECTED = ["OutcomeUnknown", "Unavailable", "Timeout", "LeaseNotFound"];

export class RandomWrites {
  readonly #db: Client;
  readonly #prng: Prng;
  readonly #leases: bigint[] = [];
  /** The highest revision that a response has reported. */
  revision = 0;

  constructor(db: Client, prng: Prng) {
    this.#db = db;
    this.#prng = prng;
  }

  /** Sends one request. Several may be pending at once. */
  async write(): Promise<void> {
    try {
      const result = await this.#send();
      this.revision = Math.max(this.revision, result?.revision ?? 0);
    } catch (error) {
      if (!(error instanceof ClientError && EXPECTED.includes(error.code))) throw error;
    }
  }

  async #send(): Promise<{ readonly revision: number } | undefined> {
    const db = this.#db;
    const prng = this.#prng;
    const draw = prng.below(100);
    const group = prng.below(GROUPS);
    if (draw < 55) return db.put(this.#key(group), this.#value(), { lease: this.#lease() });
    if (draw < 65) return db.delete(this.#key(group));
    if (draw < 67) return db.delete({ prefix: `g${group}/${prng.chance(0.5) ? "" : prng.below(4)}` });
    if (draw < 73) this.#leases.push((await db.leases.grant(MIN_TTL + prng.below(MIN_TTL))).lease);
    else if (draw >= 77) return this.#txn(group);
    else for (const lease of this.#leases.splice(prng.below(this.#leases.length), 1)) await db.leases.revoke(lease);
    return undefined;
  }

  /** Each operation has its own group, because a transaction must not change a key twice. */
  #txn(first: number): Promise<{ readonly revision: number }> {
    const put = (offset: number) => op.put(this.#key(first + offset), this.#value(), { lease: this.#lease() });
    return this.#db.txn({
      compare: [compare.exists(this.#key(first))],
      success: [put(2), op.delete({ prefix: `g${first}/1` }), op.txn({ success: [put(1)] })],
      failure: [put(3), put(0), op.delete(this.#key(first + 1)), put(2)],
    });
  }

  /** Some are binary, and some are longer than a page of a backend. */
  #key(group: number): Uint8Array {
    const index = this.#prng.below(KEYS_PER_GROUP);
    const tail = [[0xff, 0, 0x1b, 0x80], new Array<number>(5_000).fill(index)][index % 10] ?? [];
    return concatBytes([encodeUtf8(`g${group % GROUPS}/${index}`), Uint8Array.from(tail)]);
  }

  #value(): Uint8Array {
    const length = this.#prng.below(this.#prng.pick([1, 100, 100, 20_000]));
    return Uint8Array.from({ length }, () => this.#prng.uint32());
  }

  #lease(): bigint | undefined {
    return this.#leases.length > 0 && this.#prng.chance(0.25) ? this.#prng.pick(this.#leases) : undefined;
  }
}

/** All fields of all keys, at a revision or now. */
export async function keysAt(db: Client, revision?: number): Promise<object[]> {
  const keys: object[] = [];
  for await (const entry of db.list({ prefix: "", revision }))
    keys.push({ ...entry, keyBytes: latin1FromBytes(entry.keyBytes), value: latin1FromBytes(entry.value) });
  return keys;
}

/** The keys that name a lease which does not exist or does not list them, and so would never expire. */
export async function detachedKeys(db: Client): Promise<string[]> {
  const detached: string[] = [];
  for await (const { key, lease } of db.list({ prefix: "" })) {
    if (lease === undefined) continue;
    if ((await db.leases.get(lease, { keys: true }))?.keys.includes(key) !== true) detached.push(key);
  }
  return detached;
}
