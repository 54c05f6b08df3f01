/**
 * A dump encodes all key-value pairs as they were at one point in time, for a snapshot. The dump is written in batches,
 * and the store keeps applying commits between the batches. So before the store changes a pair, it passes the old value
 * to the dump. The dump then writes the old value instead of the current value (copy-on-write).
 */
import { assert } from "@quorate/base";
import { DumpWriter } from "./kv-codec.ts";

export class StoreDump {
  readonly #pairs: Iterator<[string, Uint8Array]>;
  readonly #writer: DumpWriter;
  /** The original values of the pairs that changed since the dump started; undefined for keys added since. */
  readonly #original = new Map<string, Uint8Array | undefined>();
  #done = false;

  /**
   * @param pairs The store's own map, which may change while the dump is written.
   * @param sizeBytes The encoded size of the pairs that the map has now.
   * @param headroom Bytes to reserve in front of the dump.
   */
  constructor(pairs: ReadonlyMap<string, Uint8Array>, sizeBytes: number, headroom: number) {
    // A Map iterator also visits keys that are added later. `advance` skips them, as they have no original value.
    this.#pairs = pairs[Symbol.iterator]();
    this.#writer = new DumpWriter({ count: pairs.size, sizeBytes, headroom });
  }

  /** Call this before a pair changes, with its current value. */
  beforeChange(key: string, value: Uint8Array | undefined): void {
    if (!this.#original.has(key)) this.#original.set(key, value);
  }

  /** Writes up to `count` more pairs. Returns true once all pairs are written. */
  advance(count: number): boolean {
    for (let n = 0; n < count; n++) {
      const next = this.#pairs.next();
      if (next.done === true) {
        this.#done = true;
        return true;
      }
      const [key, live] = next.value;
      const value = this.#original.has(key) ? this.#original.get(key) : live;
      if (value !== undefined) this.#writer.add(key, value);
    }
    return false;
  }

  /** The finished dump, with `headroom` free bytes in front. */
  take(): Uint8Array {
    assert(this.#done, "a dump is taken once it is complete");
    return this.#writer.take();
  }
}
