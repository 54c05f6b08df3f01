/** Converts between values and stored JSON, and checks both against a schema. */
import { messageOf } from "@quorate/base";
import { checkTimeout, describe } from "./bytes.ts";
import { invalidArgument } from "./core/errors.ts";
import type { Rpc } from "./core/rpc.ts";
import { ignore } from "./core/task.ts";
import { Deadline } from "./deadline.ts";
import { accepted, checkSchema, type Schema, storedJsonOf } from "./json.ts";

/** A value as JSON. If the schema is asynchronous, the text must not be stored before `checked` has resolved. */
export type Encoded = { readonly text: string; readonly checked?: Promise<unknown> };

type Timed = { readonly timeoutMs?: number | undefined };
type Stored = { readonly key: string; json(): unknown };

const TOO_SLOW = "the schema did not finish validating";

export class JsonCodec<Input, Output> {
  readonly schema: Schema<Input, Output>;
  /** Resolves when the writes that wait for the schema have begun or failed. */
  #waiting: Promise<void> | undefined;

  constructor(schema: Schema<Input, Output>) {
    this.schema = checkSchema(schema);
  }

  async parse(entry: Stored): Promise<Output> {
    return accepted(await this.schema["~standard"].validate(storedJsonOf(entry)), entry.key, "FailedPrecondition");
  }

  /**
   * The schema checks the value as a reader would parse it, because `JSON.stringify` may drop or change parts of the
   * original.
   * @param name the key or the queue, for the error.
   */
  encode(name: string, value: Input): Encoded {
    const text = stringify(value);
    const result = this.schema["~standard"].validate(JSON.parse(text));
    const check = (ready: Awaited<typeof result>): Output => accepted(ready, name, "InvalidArgument");
    if ("then" in result) return { text, checked: result.then(check) };
    check(result);
    return { text };
  }

  /** Calls `write` after `checked`, and after the earlier writes of this schema, with the time that is left. */
  async inTurn<Options extends Timed, T>(
    rpc: Rpc,
    checked: Encoded["checked"],
    options: Options,
    write: (options: Options) => Promise<T>,
  ): Promise<T> {
    const previous = this.#waiting;
    if (checked === undefined && previous === undefined) return write(options);
    checked?.catch(ignore);
    const deadline = new Deadline(rpc.host, checkTimeout(options.timeoutMs) ?? rpc.timeoutMs, TOO_SLOW);
    const turn = deadline.race(() => Promise.all([previous, checked]));
    const waiting = Promise.allSettled([previous, turn]).then(() => {
      if (this.#waiting === waiting) this.#waiting = undefined;
    });
    this.#waiting = waiting;
    await turn;
    return write(options.timeoutMs === undefined ? options : { ...options, timeoutMs: deadline.leftMs() });
  }

  /** Reads an entry and parses it, both within the call's timeout. */
  async read(
    rpc: Rpc,
    options: Timed | undefined,
    get: () => Promise<Stored | undefined>,
  ): Promise<Output | undefined> {
    const deadline = new Deadline(rpc.host, checkTimeout(options?.timeoutMs), TOO_SLOW);
    const entry = await get();
    return entry && deadline.race(() => this.parse(entry));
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
