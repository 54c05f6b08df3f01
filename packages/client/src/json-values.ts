/** Reads and writes values as typed JSON. A schema validates every value that is read or written. */
import { messageOf } from "@quorate/base";
import { type Bytes, describe, keyOf, textOf } from "./bytes.ts";
import { invalidArgument } from "./core/errors.ts";
import type { Entry } from "./entry.ts";
import { accepted, checkSchema, type Schema, storedJsonOf } from "./json.ts";
import type { GuardOption, PutOptions, PutResult, ReadOptions } from "./op.ts";
import type { CallOptions } from "./scope.ts";
import type { UpdateOptions } from "./transaction.ts";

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
  readonly #schema: Schema<Input, Output>;

  /** @internal */
  constructor(keys: Keys, schema: Schema<Input, Output>) {
    this.#keys = keys;
    this.#schema = checkSchema(schema);
  }

  /** Resolves to the validated value, or to undefined if the key does not exist. */
  async get(key: Bytes, options?: ReadOptions & CallOptions): Promise<Output | undefined> {
    const entry = await this.#keys.get(key, options);
    return entry && this.parse(entry);
  }

  async put(key: Bytes, value: Input, options: PutOptions & GuardOption & CallOptions = {}): Promise<PutResult> {
    const [name, given] = [keyOf(key), { ...options }];
    const text = this.#checked(name, value);
    // Do not await a synchronous schema, because a later call could then overtake this put.
    return this.#keys.put(name, typeof text === "string" ? text : await text, given);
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
      return value === undefined ? undefined : this.#checked(name, value);
    };
    await this.#keys.update(name, changeText, options);
    return value;
  }

  /** Parses and validates the value of an entry from a list, watch, view or queue. */
  async parse(entry: Pick<Entry, "key" | "json">): Promise<Output> {
    return accepted(await this.#schema["~standard"].validate(storedJsonOf(entry)), entry.key, "FailedPrecondition");
  }

  /**
   * Serializes and validates a value. The schema checks the value as a reader would parse it, because `JSON.stringify`
   * may drop or change parts of the original.
   */
  #checked(key: Uint8Array, value: unknown): string | Promise<string> {
    const text = stringify(value);
    const result = this.#schema["~standard"].validate(JSON.parse(text));
    const pass = (ready: Awaited<typeof result>): string => {
      accepted(ready, textOf(key), "InvalidArgument");
      return text;
    };
    return "then" in result ? result.then(pass) : pass(result);
  }
}

function stringify(value: unknown): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch (cause) {
    throw invalidArgument(`the value cannot be written as JSON: ${messageOf(cause)}`);
  }
  if (text === undefined) throw invalidArgument(`the value cannot be written as JSON: it is ${describe(value)}`);
  return text;
}
