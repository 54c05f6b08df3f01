/**
 * Computes a checksum of key-value pairs, regardless of their order. It is used to compare a restore with the cluster.
 */
import { crc32c } from "@quorate/base";
import { encodeKeyValue, type KeyValue } from "@quorate/proto";

export class KeysDigest {
  #count = 0;
  #sum = 0;

  add(kv: KeyValue): void {
    // --bump-revision leaves a placeholder row with an empty key, which is not user data.
    if (kv.key.length === 0) return;
    this.#count++;
    this.#sum = (this.#sum + crc32c(encodeKeyValue(kv))) % 2 ** 52;
  }

  get value(): Digest {
    return { keys: this.#count, checksum: this.#sum.toString(16) };
  }
}

export type Digest = { readonly keys: number; readonly checksum: string };
