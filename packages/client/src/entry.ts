/** The results of reads and watches: `Entry` is a key with its value, and `WatchEvent` is a change of a key. */
import { decodeUtf8 } from "@quorate/base";
import { type Event, EventType, type KeyValue, newKeyValue } from "@quorate/proto";
import { type StoredBytes, textOf } from "./bytes.ts";
import { invalidArgument } from "./core/errors.ts";
import { ignore } from "./core/task.ts";
import { accepted, checkSchema, type Schema, storedJsonOf } from "./json.ts";

export class Entry {
  /** The key as text. For a key that is not UTF-8, use `keyBytes`. */
  readonly key: string;
  readonly keyBytes: StoredBytes;
  readonly value: StoredBytes;
  /** The revision at which the key was created, after its last deletion. */
  readonly createRevision: number;
  /** The revision at which the key was last changed. */
  readonly modRevision: number;
  /** The number of puts since the key was created. */
  readonly version: number;
  /** The ID of the lease that the key is attached to, if any. */
  readonly lease: bigint | undefined;

  /** @internal */
  constructor(row: KeyValue) {
    this.key = textOf(row.key);
    this.keyBytes = row.key as StoredBytes;
    this.value = row.value as StoredBytes;
    this.createRevision = row.createRevision;
    this.modRevision = row.modRevision;
    this.version = row.version;
    this.lease = row.lease === 0n ? undefined : row.lease;
  }

  /** The value as UTF-8 text. */
  text(): string {
    return textOf(this.value);
  }

  /**
   * The value parsed as JSON. Without a schema, `T` is not checked.
   * @throws `FailedPrecondition` if the value is not JSON that fits the schema.
   * @throws SyntaxError if there is no schema, and the value is not JSON.
   */
  json<T = unknown>(schema?: Schema<unknown, T>): T {
    if (schema === undefined) return parse(this) as T;
    const result = checkSchema(schema)["~standard"].validate(storedJsonOf(this));
    if (!("then" in result)) return accepted(result, this.key, "FailedPrecondition");
    result.catch(ignore);
    throw invalidArgument("this schema is asynchronous: use await db.json(schema).parse(entry)");
  }

  /** Makes `JSON.stringify` print the value as text, and the lease in hexadecimal. */
  toJSON(): object {
    return { ...this, keyBytes: undefined, value: this.text(), lease: this.lease?.toString(16) };
  }

  // Makes `console.log` print the key and the value as text, unless they are binary.
  static {
    const value = function (this: Entry): object {
      const { key: _, keyBytes, value, lease, ...rest } = this;
      const leased = lease === undefined ? {} : { lease };
      return { key: decodeUtf8(keyBytes) ?? keyBytes, value: decodeUtf8(value) ?? value, ...rest, ...leased };
    };
    Object.defineProperty(Entry.prototype, Symbol.for("nodejs.util.inspect.custom"), { value });
  }
}

/** A change of one key, at `modRevision`. A deletion has an empty value. */
export class WatchEvent extends Entry {
  readonly type: "put" | "delete";
  /** The entry before the change. It is set only if the watch has the option `previous` and the key existed. */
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

function parse(entry: Entry): unknown {
  try {
    return JSON.parse(entry.text().replace(/^\uFEFF/, ""));
  } catch (cause) {
    throw new SyntaxError(`the value of ${JSON.stringify(entry.key)} is not JSON`, { cause });
  }
}
