/** Reads and writes values as typed JSON. A schema validates every value that is read or written. */
import { type Bytes, keyOf, textOf } from "./bytes.ts";
import type { Entry } from "./entry.ts";
import type { Schema } from "./json.ts";
import { JsonCodec } from "./json-codec.ts";
import type { GuardOption, PutOptions, PutResult, ReadOptions } from "./op.ts";
import { type JsonQueue, Queue } from "./queue/queue.ts";
import type { CallOptions, Scope } from "./scope.ts";
import type { UpdateOptions } from "./transaction.ts";
import { type JsonView, openView, type ViewOptions } from "./view.ts";

/** The methods of a `Keyspace` that the values are read and written with. */
type Keys = {
  get(key: Bytes, options?: ReadOptions & CallOptions): Promise<Entry | undefined>;
  put(key: Bytes, value: string, options: PutOptions & GuardOption & CallOptions): Promise<PutResult>;
  update(
    key: Bytes,
    change: (current?: Entry) => Promise<string | undefined>,
    options?: UpdateOptions,
  ): Promise<unknown>;
};

/**
 * Reads and writes JSON values that must fit a schema. Reading an invalid value fails with `FailedPrecondition`, and
 * writing an invalid value fails with `InvalidArgument`.
 */
export class JsonValues<Input, Output = Input> {
  readonly #keys: Keys;
  readonly #scope: Scope;
  readonly #codec: JsonCodec<Input, Output>;

  /** @internal */
  constructor(keys: Keys, scope: Scope, schema: Schema<Input, Output>) {
    this.#keys = keys;
    this.#scope = scope;
    this.#codec = new JsonCodec(schema);
  }

  /** Resolves to the validated value, or to undefined if the key does not exist. */
  get(key: Bytes, options?: ReadOptions & CallOptions): Promise<Output | undefined> {
    return this.#codec.read(this.#scope.rpc, options, () => this.#keys.get(key, options));
  }

  async put(key: Bytes, value: Input, options: PutOptions & GuardOption & CallOptions = {}): Promise<PutResult> {
    const [name, given] = [keyOf(key), { ...options }];
    const { text, checked } = this.#codec.encode(textOf(name), value);
    return this.#codec.inTurn(this.#scope.rpc, checked, given, (left) => this.#keys.put(name, text, left));
  }

  /** Works like `db.update`, with parsed values. Resolves to the last result of `change`. */
  async update<T extends Input | undefined>(
    key: Bytes,
    change: (current: Output | undefined) => T | Promise<T>,
    options?: UpdateOptions,
  ): Promise<T> {
    const name = keyOf(key);
    let value!: T;
    const changeText = async (entry: Entry | undefined): Promise<string | undefined> => {
      value = await change(entry && (await this.parse(entry)));
      if (value === undefined) return undefined;
      const { text, checked } = this.#codec.encode(textOf(name), value);
      await checked;
      return text;
    };
    await this.#keys.update(name, changeText, options);
    return value;
  }

  /** Parses and validates the value of an entry from a list, watch, view or queue. */
  parse(entry: Pick<Entry, "key" | "json">): Promise<Output> {
    return this.#codec.parse(entry);
  }

  /** Returns a queue whose jobs are values of the schema. A job that does not fit fails like any other attempt. */
  queue(name: Bytes): JsonQueue<Input, Output> {
    return new Queue(this.#scope, name, this.#codec);
  }

  /** Works like `db.view`, with parsed values. The schema must be synchronous. */
  view(options: ViewOptions): Promise<JsonView<Output>> {
    const value = (entry: Entry): Output => entry.json(this.#codec.schema);
    return openView(this.#scope, options, { value, item: (entry): [string, Output] => [entry.key, value(entry)] });
  }
}
