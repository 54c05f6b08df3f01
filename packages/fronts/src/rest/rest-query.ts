/**
 * Parses the query of a request under /kv/. Values are bytes, since some are keys. Unknown parameters are rejected: a
 * misspelled one would otherwise read, write or delete the wrong keys.
 */
import { decodeUtf8, EMPTY_BYTES } from "@quorate/base";
import { percentDecode } from "@quorate/http";
import { RestError } from "./rest-status.ts";

const REVISION = /^[1-9]\d{0,14}$/;
/** Matches a lease ID: decimal as /v3/lease/grant returns it, or hexadecimal as etcdctl prints it, preceded by 0x. */
const LEASE = /^(?:-?\d{1,19}|0x[0-9a-f]{1,16})$/i;

export class RestQuery {
  readonly #values = new Map<string, Uint8Array>();
  /** The parameters that were looked up, which are the valid ones for this request. */
  readonly #known: string[] = [];

  /**
   * @param query the raw query, without the question mark.
   * @throws RestError
   */
  constructor(query: string) {
    for (const pair of query.split("&")) {
      if (pair === "") continue;
      const equals = pair.indexOf("=");
      const name = decodeUtf8(decoded(equals < 0 ? pair : pair.slice(0, equals))) ?? "";
      if (this.#values.has(name)) throw new RestError(`duplicate parameter ${name}`);
      this.#values.set(name, equals < 0 ? EMPTY_BYTES : decoded(pair.slice(equals + 1)));
    }
  }

  bytes(name: string): Uint8Array | undefined {
    this.#known.push(name);
    return this.#values.get(name);
  }

  /**
   * A boolean parameter.
   * @throws RestError
   */
  flag(name: string): boolean {
    const text = this.#text(name);
    if (text === undefined || text === "false") return false;
    if (text === "" || text === "true") return true;
    throw new RestError(`${name} must be true, false or empty`);
  }

  /**
   * A revision, or a number of keys or seconds; 0 if absent.
   * @throws RestError
   */
  count(name: string): number {
    const text = this.#text(name);
    if (text === undefined) return 0;
    if (!REVISION.test(text)) throw new RestError(`${name} must be a positive integer`);
    return Number(text);
  }

  /**
   * A lease ID; 0 if absent.
   * @throws RestError
   */
  lease(name: string): bigint {
    const text = this.#text(name);
    if (text === undefined) return 0n;
    if (!LEASE.test(text)) throw new RestError(`${name} must be a lease ID: decimal, or hexadecimal with 0x`);
    const id = BigInt.asIntN(64, BigInt(text));
    if (!/^0x/i.test(text) && id !== BigInt(text)) throw new RestError(`${name} is outside the range of int64`);
    return id;
  }

  /**
   * Rejects unknown parameters. Call this after reading all expected parameters.
   * @throws RestError if the query has a parameter that was not read.
   */
  end(): void {
    for (const name of this.#values.keys()) {
      if (this.#known.includes(name)) continue;
      throw new RestError(`unknown parameter ${JSON.stringify(name)}; expected ${this.#known.join(", ")}`);
    }
  }

  #text(name: string): string | undefined {
    const bytes = this.bytes(name);
    return bytes && (decodeUtf8(bytes) ?? "?");
  }
}

/** A plus sign is a space, as in HTML forms. */
function decoded(text: string): Uint8Array {
  const bytes = percentDecode(text.replaceAll("+", " "));
  if (bytes === undefined) throw new RestError("a percent sign in the query is not followed by two hexadecimal digits");
  return bytes;
}
