/**
 * The parameters of a request under /kv/, down to the octets, since keys stand among them. Nothing passes silently: one that is misspelt would
 * otherwise read, write or delete something else.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { percentDecode } from "@quorate/http";
import { decodeUtf8 } from "@quorate/proto";
import { RestError } from "./rest-error.ts";

const REVISION = /^[1-9]\d{0,14}$/;
/** Decimal as /v3/lease/grant gives it, or hexadecimal behind 0x as etcdctl prints it. */
const LEASE = /^(?:-?\d{1,19}|0x[0-9a-f]{1,16})$/i;

export class RestQuery {
  readonly #values = new Map<string, Uint8Array>();
  /** What was asked for: all that means something here. */
  readonly #known: string[] = [];

  /** @param query as it came, without the question mark. @throws RestError */
  constructor(query: string) {
    for (const pair of query.split("&")) {
      if (pair === "") continue;
      const equals = pair.indexOf("=");
      const name = decodeUtf8(decoded(equals < 0 ? pair : pair.slice(0, equals))) ?? "";
      if (this.#values.has(name)) throw new RestError(`the parameter ${name} is there twice`);
      this.#values.set(name, equals < 0 ? EMPTY_BYTES : decoded(pair.slice(equals + 1)));
    }
  }

  bytes(name: string): Uint8Array | undefined {
    this.#known.push(name);
    return this.#values.get(name);
  }

  /** A parameter that is there or not. @throws RestError */
  flag(name: string): boolean {
    const text = this.#text(name);
    if (text === undefined || text === "false") return false;
    if (text === "" || text === "true") return true;
    throw new RestError(`${name} takes no value, or true or false`);
  }

  /** A revision, or a number of keys; 0 where there is none. @throws RestError */
  count(name: string): number {
    const text = this.#text(name);
    if (text === undefined) return 0;
    if (!REVISION.test(text)) throw new RestError(`${name} is a whole number from 1 on`);
    return Number(text);
  }

  /** 0 where there is none. @throws RestError */
  lease(name: string): bigint {
    const text = this.#text(name);
    if (text === undefined) return 0n;
    if (!LEASE.test(text)) throw new RestError(`${name} is the id of a lease: decimal, or hexadecimal behind 0x`);
    const id = BigInt.asIntN(64, BigInt(text));
    if (!/^0x/i.test(text) && id !== BigInt(text)) throw new RestError(`${name} is outside the range of int64`);
    return id;
  }

  /** To be called once everything was asked for. @throws RestError where there is more. */
  end(): void {
    for (const name of this.#values.keys()) {
      if (this.#known.includes(name)) continue;
      throw new RestError(
        `the parameter ${JSON.stringify(name)} means nothing here, where ${this.#known.join(", ")} may be`,
      );
    }
  }

  #text(name: string): string | undefined {
    const bytes = this.bytes(name);
    return bytes && (decodeUtf8(bytes) ?? "?");
  }
}

/** A plus is a space, as forms write it. */
function decoded(text: string): Uint8Array {
  const bytes = percentDecode(text.replaceAll("+", " "));
  if (bytes === undefined) throw new RestError("a percent sign in the query is not followed by two hexadecimal digits");
  return bytes;
}
