/** Converts between values and stored JSON, and checks both against a schema. */
import { messageOf } from "@quorate/base";
import { describe } from "./bytes.ts";
import { invalidArgument } from "./core/errors.ts";
import { accepted, checkSchema, type Schema, storedJsonOf } from "./json.ts";

/** A value as JSON. If the schema is asynchronous, the text must not be stored before `checked` has resolved. */
export type Encoded = { readonly text: string; readonly checked?: Promise<unknown> };

export class JsonCodec<Input, Output> {
  readonly schema: Schema<Input, Output>;

  constructor(schema: Schema<Input, Output>) {
    this.schema = checkSchema(schema);
  }

  async parse(entry: { readonly key: string; json(): unknown }): Promise<Output> {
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
