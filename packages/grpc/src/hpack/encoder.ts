/**
 * HPACK encoding (RFC 7541). A field that is already in a table is sent as an index. Any other field is added to the
 * dynamic table, unless the field is secret, too large or unlikely to repeat. When the peer's SETTINGS change the
 * table's size limit, the change takes effect with the next header block.
 */
import { assert } from "@quorate/base";
import { DynamicTable } from "./dynamic-table.ts";
import { type HeaderField, Kind } from "./header-field.ts";
import { huffmanEncode, huffmanLength } from "./huffman.ts";
import { STATIC_COUNT, STATIC_TABLE } from "./static-table.ts";

/** We never keep a larger table than this, whatever the peer offers. */
const MAX_TABLE_BYTES = 4096;
/** A field larger than 1/LARGE_FRACTION of the table is not indexed, because it would evict too many entries. */
const LARGE_FRACTION = 4;
const INITIAL_BYTES = 512;
/** Space for the two length prefixes of a field. */
const FIELD_OVERHEAD = 16;

export class HpackEncoder {
  readonly table: DynamicTable = new DynamicTable(MAX_TABLE_BYTES);
  /**
   * The peer may request several table sizes between two header blocks. The next block must then announce both the
   * smallest size and the latest size (`#wanted`). `#smallest` is undefined if no change is pending.
   */
  #smallest: number | undefined;
  #wanted = MAX_TABLE_BYTES;
  #out = new Uint8Array(INITIAL_BYTES);
  #length = 0;
  readonly #indexes: (kind: Kind) => boolean;

  /** @param indexes chooses the kinds of fields that enter the table. */
  constructor(indexes: (kind: Kind) => boolean = isRepeated) {
    this.#indexes = indexes;
  }

  /** Applies the peer's SETTINGS_HEADER_TABLE_SIZE. */
  setTableLimit(limit: number): void {
    const size = Math.min(limit, MAX_TABLE_BYTES);
    if (size === this.#wanted) return;
    this.#wanted = size;
    this.#smallest = Math.min(this.#smallest ?? size, size);
  }

  /** True if the next header block must begin with a dynamic table size update. */
  get hasUpdate(): boolean {
    return this.#smallest !== undefined;
  }

  /** Encodes `fields`. The result is a view that is valid until the next call. */
  encode(fields: readonly HeaderField[]): Uint8Array {
    this.#length = 0;
    this.#sizeUpdates();
    for (let i = 0; i < fields.length; i++) this.#field(fields[i]!);
    return this.#out.subarray(0, this.#length);
  }

  #sizeUpdates(): void {
    const smallest = this.#smallest;
    if (smallest === undefined) return;
    this.#smallest = undefined;
    for (const size of smallest < this.#wanted ? [smallest, this.#wanted] : [this.#wanted]) {
      this.#reserve(FIELD_OVERHEAD);
      this.#integer(0x20, 5, size);
      this.table.resize(size);
    }
  }

  #field(field: HeaderField): void {
    this.#reserve(FIELD_OVERHEAD + field.name.length + field.value.length);
    const { table } = this;
    let nameIndex = 0;
    const fixed = STATIC_INDEX.get(field.name) ?? 0;
    for (let i = fixed; i > 0 && STATIC_TABLE[i]?.name === field.name; i++) {
      if (STATIC_TABLE[i]!.value === field.value) return this.#integer(0x80, 7, i);
      nameIndex = fixed;
    }
    for (let i = 0; i < table.count; i++) {
      const entry = table.get(i)!;
      if (entry.name !== field.name) continue;
      if (entry.value === field.value) return this.#integer(0x80, 7, i + STATIC_COUNT + 1);
      if (nameIndex === 0) nameIndex = i + STATIC_COUNT + 1;
    }
    const isIndexing = !field.isSecret && field.size <= table.maxSize / LARGE_FRACTION && this.#indexes(field.kind);
    if (isIndexing) this.#integer(0x40, 6, nameIndex);
    else this.#integer(field.isSecret ? 0x10 : 0, 4, nameIndex);
    if (nameIndex === 0) this.#string(field.name);
    this.#string(field.value);
    if (isIndexing) table.insert(field);
  }

  #string(text: string): void {
    const packed = huffmanLength(text);
    if (packed < text.length) {
      this.#integer(0x80, 7, packed);
      this.#length = huffmanEncode(text, this.#out, this.#length);
      return;
    }
    this.#integer(0, 7, text.length);
    for (let i = 0; i < text.length; i++) this.#out[this.#length++] = text.charCodeAt(i);
  }

  #integer(first: number, bits: number, value: number): void {
    assert(value >= 0, "HPACK integers are not negative");
    const mask = (1 << bits) - 1;
    const out = this.#out;
    if (value < mask) {
      out[this.#length++] = first | value;
      return;
    }
    out[this.#length++] = first | mask;
    let left = value - mask;
    for (; left >= 0x80; left >>>= 7) out[this.#length++] = (left & 0x7f) | 0x80;
    out[this.#length++] = left;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#out.length) return;
    const larger = new Uint8Array(Math.max(needed, this.#out.length * 2));
    larger.set(this.#out.subarray(0, this.#length));
    this.#out = larger;
  }
}

/** Maps a header name to its first index in the static table. */
const STATIC_INDEX: ReadonlyMap<string, number> = new Map(
  STATIC_TABLE.flatMap((field, i) => (field === undefined ? [] : [[field.name, i] as const])).reverse(),
);

/**
 * Whether a field is worth indexing. Timeouts, lengths and error messages differ from call to call, so they would only
 * evict useful entries.
 */
function isRepeated(kind: Kind): boolean {
  return kind !== Kind.GrpcTimeout && kind !== Kind.GrpcMessage && kind !== Kind.ContentLength;
}
