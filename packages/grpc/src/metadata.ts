/**
 * The metadata of a gRPC call. Names are lower case. A name that ends in "-bin" has binary values, and any other name
 * has printable ASCII values. Names that HTTP/2 or gRPC reserve cannot be set.
 */
import { base64Decode, CodedError } from "@quorate/base";
import { HeaderField, Kind } from "./hpack/header-field.ts";

const BINARY_SUFFIX = "-bin";
const AGENT = "user-agent";
const BASE64 = String.raw`(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}(?:==)?|[A-Za-z\d+/]{3}=?)?`;
const BASE64_LIST = new RegExp(`^${BASE64}(?:,${BASE64})*$`);
const TEXT = /^[\x20-\x7e]*$/;
/** The names that carry credentials. They are sent as never-indexed, so that no proxy keeps them in an HPACK table. */
const SECRETS: ReadonlySet<string> = new Set(["authorization", "token"]);

/** A name or value that cannot be sent. */
export class MetadataError extends CodedError<{ readonly code: "BadMetadata" }> {
  override readonly name = "MetadataError";

  constructor(message: string) {
    super(`grpc: ${message}`, { code: "BadMetadata" });
  }
}

export class Metadata {
  /** @internal How many open calls have this metadata (header-memory.ts). */
  users = 0;
  readonly #fields: readonly HeaderField[];
  #own: Metadata | undefined;

  /** `fields` must be valid. Lookups skip the fields that belong to HTTP/2 or gRPC. */
  constructor(fields: readonly HeaderField[]) {
    this.#fields = fields;
  }

  /**
   * Creates metadata from pairs of name and value.
   * @throws MetadataError if a name or value cannot be sent.
   */
  static of(pairs: Iterable<readonly [name: string, value: string | Uint8Array]>): Metadata {
    return new Metadata(Array.from(pairs, ([name, value]) => fieldOf(name, value)));
  }

  /** The fields as they go over the wire. */
  get fields(): readonly HeaderField[] {
    return this.#fields;
  }

  /** The metadata that a proxy should forward. It omits the fields that belong to the connection or to gRPC itself. */
  get own(): Metadata {
    this.#own ??= new Metadata(
      this.#fields.filter(({ kind, name }) => kind === Kind.Metadata && !name.startsWith("grpc-") && name !== AGENT),
    );
    return this.#own;
  }

  /** The first value of `name`, which is lower case. */
  get(name: string): string | undefined {
    for (let i = 0; i < this.#fields.length; i++) {
      const field = this.#fields[i]!;
      if (field.name === name && field.kind === Kind.Metadata) return field.value;
    }
    return undefined;
  }

  /** All values of `name`. */
  getAll(name: string): string[] {
    return this.#fields
      .filter((field) => field.name === name && field.kind === Kind.Metadata)
      .map(({ value }) => value);
  }

  /** The first value of a name that ends in "-bin"; undefined when there is none or it is not base64. */
  getBytes(name: string): Uint8Array | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : base64Decode(value.split(",", 1)[0]!);
  }

  /** Every name and value, in the order of the wire. */
  *entries(): Generator<readonly [name: string, value: string]> {
    for (const { name, value, kind } of this.#fields) if (kind === Kind.Metadata) yield [name, value];
  }
}

export const NO_METADATA: Metadata = new Metadata([]);

/** Returns the first "-bin" field whose value is not valid base64, if there is one. */
export function findBadBinary(fields: readonly HeaderField[]): HeaderField | undefined {
  return fields.find(({ name, value }) => name.endsWith(BINARY_SUFFIX) && !BASE64_LIST.test(value));
}

function fieldOf(name: string, value: string | Uint8Array): HeaderField {
  const isBinary = name.endsWith(BINARY_SUFFIX);
  if (isBinary !== (typeof value !== "string")) throw new MetadataError(`${name}: bytes go with names in -bin only`);
  const text = typeof value === "string" ? value : value.toBase64({ omitPadding: true });
  if (!TEXT.test(text)) throw new MetadataError(`${name}: value is not printable ASCII`);
  const field = new HeaderField(name, text, SECRETS.has(name));
  if (field.kind !== Kind.Metadata || name.startsWith("grpc-"))
    throw new MetadataError(`${name}: not a name for metadata`);
  return field;
}
