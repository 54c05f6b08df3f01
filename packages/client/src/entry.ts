/** A key with its value, and a change of one, as the client returns them. */
import { type Event, EventType, type KeyValue, newKeyValue } from "@quorate/proto";
import { textOf } from "./bytes.ts";

export class Entry {
  /** The key as text. For a key that is not UTF-8, use `keyBytes`. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  readonly value: Uint8Array;
  /** The revision at which the key was created, after its last deletion. */
  readonly createRevision: number;
  /** The revision of its last change. */
  readonly modRevision: number;
  /** The number of puts since it was created. */
  readonly version: number;
  /** The id of the lease that it is attached to. */
  readonly lease: bigint | undefined;

  /** @internal */
  constructor(row: KeyValue) {
    this.key = textOf(row.key);
    this.keyBytes = row.key;
    this.value = row.value;
    this.createRevision = row.createRevision;
    this.modRevision = row.modRevision;
    this.version = row.version;
    this.lease = row.lease === 0n ? undefined : row.lease;
  }

  /** The value as UTF-8 text. */
  text(): string {
    return textOf(this.value);
  }

  /** The value parsed as JSON. `T` is not checked. @throws SyntaxError */
  json<T = unknown>(): T {
    try {
      return JSON.parse(this.text().replace(/^\uFEFF/, "")) as T;
    } catch (cause) {
      throw new SyntaxError(`the value of ${JSON.stringify(this.key)} is not JSON`, { cause });
    }
  }

  /** For `JSON.stringify`: the value as text, and the lease in hexadecimal. */
  toJSON(): object {
    return { ...this, keyBytes: undefined, value: this.text(), lease: this.lease?.toString(16) };
  }
}

/** A change of one key, at `modRevision`. A deletion has an empty value. */
export class WatchEvent extends Entry {
  readonly type: "put" | "delete";
  /** The key before the change, if the watch asked for it and it existed. */
  readonly previous: Entry | undefined;

  /** @internal */
  constructor({ type, kv = newKeyValue(), prevKv }: Event) {
    super(kv);
    this.type = type === EventType.DELETE ? "delete" : "put";
    this.previous = entryOf(prevKv);
  }
}

export function entryOf(row: KeyValue | undefined): Entry | undefined {
  return row === undefined ? undefined : new Entry(row);
}
