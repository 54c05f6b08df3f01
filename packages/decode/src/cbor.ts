/** Decodes CBOR (RFC 8949) into a Tree. */
import { concatBytes, decodeUtf8, viewOf } from "@quorate/base";
import { jsonOfTree } from "./print.ts";
import {
  type Budget,
  type Entry,
  EVIDENCE_PER_CHARACTER,
  type Guess,
  literal,
  map,
  type Tree,
  text,
  textOrBytes,
  Undecodable,
} from "./tree.ts";

const MAJOR = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6, simple: 7 } as const;
const INDEFINITE = 31;
const BREAK = 0xff;
/** Tags that are not shown: the self-described CBOR tag, and the hints on how to convert bytes to JSON. */
const TRANSPARENT_TAGS: readonly bigint[] = [55799n, 21n, 22n, 23n];
const SIMPLE_VALUES: Readonly<Record<number, Tree>> = { 20: literal(false), 21: literal(true), 22: literal(null) };
const EVIDENCE = { container: 3, text: 3, name: 5 } as const;

/**
 * Decodes bytes that consist of exactly one CBOR item. The result's `evidence` scores how likely they are to be CBOR,
 * and is 0 unless the item is a map or an array.
 * @throws Undecodable
 */
export function readCbor(bytes: Uint8Array, budget: Budget): Guess {
  const reader = new CborReader(bytes, budget);
  const tree = reader.item(0);
  if (!reader.isAtEnd) throw new Undecodable("there are bytes after its end");
  const major = bytes[0]! >> 5;
  return { tree, evidence: major === MAJOR.array || major === MAJOR.map ? EVIDENCE.container + reader.evidence : 0 };
}

class CborReader {
  evidence = 0;
  readonly #bytes: Uint8Array;
  readonly #budget: Budget;
  #at = 0;

  constructor(bytes: Uint8Array, budget: Budget) {
    this.#bytes = bytes;
    this.#budget = budget;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  item(depth: number): Tree {
    this.#budget.spend(depth);
    const head = this.#take(1)[0]!;
    const info = head & 31;
    switch (head >> 5) {
      case MAJOR.unsigned:
        return literal(this.#argument(info));
      case MAJOR.negative:
        return literal(-1n - this.#argument(info));
      case MAJOR.bytes:
        // Kubernetes encodes its strings as CBOR byte strings, so show the bytes as text if possible.
        return textOrBytes(this.#string(head));
      case MAJOR.text:
        return this.#text(this.#string(head));
      case MAJOR.array:
        return { kind: "list", items: this.#repeat(info, () => this.item(depth + 1)) };
      case MAJOR.map:
        return map(this.#repeat(info, () => this.#entry(depth + 1)));
      case MAJOR.tag: {
        const tag = this.#argument(info);
        const tree = this.item(depth + 1);
        return TRANSPARENT_TAGS.includes(tag) ? tree : map([[`tag ${tag}`, tree]]);
      }
      default:
        return this.#simple(info);
    }
  }

  #entry(depth: number): Entry {
    const before = this.evidence;
    const key = this.item(depth);
    // Refuse a key that is a map or an array. Such a key would have to be converted to a string. Keys inside it would
    // be escaped again at each level of nesting, so the string could grow exponentially.
    if (key.kind === "map" || key.kind === "list") throw new Undecodable("a key is a map or an array");
    if (this.evidence > before) this.evidence += EVIDENCE.name;
    return [key.kind === "text" ? key.text : String(jsonOfTree(key)), this.item(depth)];
  }

  #text(bytes: Uint8Array): Tree {
    const decoded = decodeUtf8(bytes);
    if (decoded === undefined) throw new Undecodable("a string is not UTF-8");
    if (/^[ -\uffff]+$/.test(decoded)) this.evidence += EVIDENCE.text + EVIDENCE_PER_CHARACTER * bytes.length;
    return text(decoded);
  }

  #string(head: number): Uint8Array {
    if ((head & 31) !== INDEFINITE) return this.#take(Number(this.#argument(head & 31)));
    const chunk = (): Uint8Array => {
      this.#budget.spend(0);
      const inner = this.#take(1)[0]!;
      if (inner >> 5 !== head >> 5) throw new Undecodable("a string has a part of another type");
      return this.#take(Number(this.#argument(inner & 31)));
    };
    return concatBytes(this.#repeat(INDEFINITE, chunk));
  }

  #repeat<T>(info: number, read: () => T): T[] {
    const all: T[] = [];
    if (info === INDEFINITE) {
      while (this.#bytes[this.#at] !== BREAK) all.push(read());
      this.#at++;
    } else for (let left = Number(this.#argument(info)); left > 0; left--) all.push(read());
    return all;
  }

  #simple(info: number): Tree {
    if (info === 25) return literal(halfFloat(viewOf(this.#take(2)).getUint16(0)));
    if (info === 26) return literal(viewOf(this.#take(4)).getFloat32(0));
    if (info === 27) return literal(viewOf(this.#take(8)).getFloat64(0));
    const value = Number(this.#argument(info));
    return SIMPLE_VALUES[value] ?? { kind: "literal", text: value === 23 ? "undefined" : `simple(${value})` };
  }

  #argument(info: number): bigint {
    if (info < 24) return BigInt(info);
    if (info > 27) throw new Undecodable("an item has a reserved length");
    return this.#take(2 ** (info - 24)).reduce((value, byte) => (value << 8n) | BigInt(byte), 0n);
  }

  #take(length: number): Uint8Array {
    if (length > this.#bytes.length - this.#at) throw new Undecodable("it is cut short");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
}

function halfFloat(bits: number): number {
  const [sign, exponent, fraction] = [bits >> 15 === 1 ? -1 : 1, (bits >> 10) & 31, bits & 1023];
  if (exponent === 31) return fraction === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN;
  return sign * (exponent === 0 ? fraction * 2 ** -24 : (1024 + fraction) * 2 ** (exponent - 25));
}
