/** JSON helpers that validate values against a schema, and that let `JSON.stringify` print results with bigint IDs. */
import { messageOf } from "@quorate/base";
import { ClientError, type ClientErrorCode } from "./core/errors.ts";

/** A validator of Zod, Valibot, ArkType or any other library that implements Standard Schema, version 1. */
export type Schema<Input = unknown, Output = Input> = {
  readonly "~standard": {
    readonly version?: 1;
    readonly vendor?: string;
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
};

export type Validation<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

type Issue = {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
};

const MAX_ISSUES_SHOWN = 3;

export function checkSchema<S extends Schema<unknown>>(schema: S): S {
  if (typeof schema?.["~standard"]?.validate === "function") return schema;
  throw new ClientError("InvalidArgument", "the schema must implement Standard Schema, as those of Zod and Valibot do");
}

/**
 * Parses a stored value before validation. Invalid JSON fails with `FailedPrecondition`, as a schema violation does.
 */
export function storedJsonOf(entry: { json(): unknown }): unknown {
  try {
    return entry.json();
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new ClientError("FailedPrecondition", error.message, {
      cause: [{ message: messageOf(error.cause ?? error) }],
    });
  }
}

/** Returns the validated value of `key`, or throws an error whose `cause` is the list of issues. */
export function accepted<Output>(result: Validation<Output>, key: string, code: ClientErrorCode): Output {
  if (result.issues === undefined) return result.value;
  const issues = Array.from(result.issues).slice(0, MAX_ISSUES_SHOWN).map(describeIssue).join("; ");
  throw new ClientError(code, `the value of ${JSON.stringify(key)} does not fit the schema: ${issues}`, {
    cause: result.issues,
  });
}

function describeIssue({ message, path = [] }: Issue): string {
  const place = Array.from(path, (part) => String(typeof part === "object" ? part.key : part)).join(".");
  return place === "" ? message : `${place}: ${message}`;
}

/** Adds a non-enumerable `toJSON` to a result, which prints its bigint IDs in hexadecimal as etcdctl does. */
export function printable<T extends object>(result: T): T {
  return Object.defineProperty(result, "toJSON", { value: withHexIds });
}

function withHexIds(this: object): object {
  const shown = (value: unknown): unknown => (typeof value === "bigint" ? value.toString(16) : value);
  if (Array.isArray(this)) return this.map(shown);
  const fields = Object.entries(this).filter(([name]) => name !== "keyBytes");
  return Object.fromEntries(fields.map(([name, value]) => [name, shown(value)]));
}
