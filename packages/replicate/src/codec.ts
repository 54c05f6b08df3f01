/** Converts typed commands and results to and from bytes. */
import { ReplicaError } from "./errors.ts";
import { fromJson, toJson } from "./json.ts";

/**
 * Equals `Uint8Array<ArrayBuffer>`, which `fetch` and Web Crypto require. TypeScript before 5.7 rejects that syntax.
 */
export type OwnBytes = ReturnType<Uint8Array["slice"]>;

export type Codec<Command, Result> = {
  readonly encode: (command: Command) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => Command;
  /**
   * Provide `encodeResult` and `decodeResult` so that a retry with the same `id` can return any kind of result. Without
   * them, only bytes and JSON data are kept for retries.
   */
  readonly encodeResult?: ((result: Result) => Uint8Array) | undefined;
  readonly decodeResult?: ((bytes: Uint8Array) => Result) | undefined;
};

const MAX_JSON_DEPTH = 100;

/** Encodes commands as JSON. A command that JSON would alter, such as a Date, a Map or NaN, fails with `BadOption`. */
export function jsonCodec<Command>(): {
  readonly encode: (command: Command) => OwnBytes;
  readonly decode: (bytes: Uint8Array) => Command;
} {
  return {
    encode: (command) => {
      if (isJsonData(command)) return toJson(command);
      const kinds = "plain objects, arrays, strings, finite numbers, booleans and null";
      throw new ReplicaError("BadOption", `a JSON command consists of ${kinds}, without cycles`);
    },
    decode: (bytes) => fromJson(bytes) as Command,
  };
}

/** Returns true if a value survives JSON unchanged, apart from properties that are undefined. */
export function isJsonData(value: unknown, depth = 0): boolean {
  if (value === null || typeof value === "string" || typeof value === "boolean") return true;
  if (typeof value !== "object") return Number.isFinite(value);
  if (depth >= MAX_JSON_DEPTH) return false;
  if (Array.isArray(value)) return value.every((item) => isJsonData(item, depth + 1));
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return false;
  return Object.values(value).every((item) => item === undefined || isJsonData(item, depth + 1));
}
