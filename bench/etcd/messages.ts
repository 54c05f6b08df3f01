/** The messages of the loads, as bytes. Frequent requests are encoded once and then patched; frequent responses are read only in part. */
import type { Prng } from "@quorate/base";
import {
  CompareTarget,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
  encodeWatchRequest,
  newCompare,
  newPutRequest,
  newRangeRequest,
  newTxnRequest,
  newWatchCreateRequest,
  type PutRequest,
  Reader,
  type RequestOp,
  sizeNumber,
} from "@quorate/proto";
import { ALL_KEYS, KEY_BYTES, keyOf, overwriteKey } from "./workloads/keys.ts";

export const VALUE_BYTES = 256;
/** The key of the loads that use only one. It is outside `ALL_KEYS`. */
const SINGLE_KEY = new TextEncoder().encode("key00000000");
/** The key in a template, until it is overwritten. */
const PLACEHOLDER = keyOf(0);
/** "x". */
const FILLER = 120;
const HEX_DIGITS = [...new TextEncoder().encode("0123456789abcdef")];
const TXN_HEADER_FIELD = 1;
const TXN_SUCCEEDED_FIELD = 2;
const HEADER_REVISION_FIELD = 3;

export function singlePut(valueBytes: number = VALUE_BYTES): Uint8Array {
  return encodePutRequest(putRequest(SINGLE_KEY, valueBytes));
}

export function singleGet(isSerializable: boolean): Uint8Array {
  return encodeRangeRequest(newRangeRequest({ key: SINGLE_KEY, serializable: isSerializable }));
}

/** At most `limit` keys, starting at `key`. */
export function pageOf(key: Uint8Array, limit: number): Uint8Array {
  return encodeRangeRequest(newRangeRequest({ ...ALL_KEYS, key, limit }));
}

export function watchAll(options: { prevKv?: boolean; startRevision?: number } = {}): Uint8Array {
  const value = newWatchCreateRequest({ ...ALL_KEYS, ...options });
  return encodeWatchRequest({ requestUnion: { kind: "createRequest", value } });
}

/** An encoded request, and the offsets of its keys. */
type Template = { readonly bytes: Uint8Array; readonly keyOffsets: readonly number[] };

function templateOf(bytes: Uint8Array): Template {
  const searched = Buffer.from(bytes);
  const keyOffsets: number[] = [];
  for (let at = searched.indexOf(PLACEHOLDER); at >= 0; at = searched.indexOf(PLACEHOLDER, at + KEY_BYTES))
    keyOffsets.push(at);
  return { bytes, keyOffsets };
}

function putRequest(key: Uint8Array, valueBytes: number, random?: Prng): PutRequest {
  const value = new Uint8Array(valueBytes).fill(FILLER);
  return newPutRequest({ key, value: random === undefined ? value : value.map(() => random.pick(HEX_DIGITS)) });
}

function putOp(valueBytes: number, random?: Prng): RequestOp {
  return { request: { kind: "requestPut", value: putRequest(PLACEHOLDER, valueBytes, random) } };
}

/** Puts. Each request overwrites the previous one. */
export class Puts {
  readonly #template = templateOf(encodePutRequest(putRequest(PLACEHOLDER, VALUE_BYTES)));

  request(key: number): Uint8Array {
    const { bytes, keyOffsets } = this.#template;
    overwriteKey(bytes, keyOffsets[0] as number, key);
    return bytes;
  }
}

/** Transactions of many puts. Each request overwrites the previous one. */
export class PutBatches {
  readonly #put: RequestOp;
  #template: Template | undefined;

  constructor(valueBytes: number) {
    this.#put = putOp(valueBytes);
  }

  request(keys: readonly number[]): Uint8Array {
    if (this.#template?.keyOffsets.length !== keys.length)
      this.#template = templateOf(encodeTxnRequest(newTxnRequest({ success: keys.map(() => this.#put) })));
    const { bytes, keyOffsets } = this.#template;
    for (let i = 0; i < keys.length; i++) overwriteKey(bytes, keyOffsets[i] as number, keys[i] as number);
    return bytes;
  }
}

/** Kubernetes' write: if the key has this mod_revision then put, else get. Each request overwrites the previous one. */
export class GuardedPuts {
  readonly #put: RequestOp;
  /** Indexed by the encoded length of the revision. */
  readonly #templates: Template[] = [];

  /** With `random`, the value is random hexadecimal digits instead of one repeated byte. */
  constructor(valueBytes: number, random?: Prng) {
    this.#put = putOp(valueBytes, random);
  }

  request(key: number, modRevision: number): Uint8Array {
    const length = sizeNumber(modRevision);
    this.#templates[length] ??= this.#encode(modRevision);
    const { bytes, keyOffsets } = this.#templates[length];
    for (const at of keyOffsets) overwriteKey(bytes, at, key);
    // The varint follows the compare's key and a one-byte tag.
    const revisionAt = (keyOffsets[0] as number) + KEY_BYTES + 1;
    for (let i = 0, rest = modRevision; i < length; i++, rest = Math.floor(rest / 128))
      bytes[revisionAt + i] = (rest % 128) + (rest < 128 ? 0 : 128);
    return bytes;
  }

  #encode(value: number): Template {
    const key = PLACEHOLDER;
    const compare = newCompare({ target: CompareTarget.MOD, key, targetUnion: { kind: "modRevision", value } });
    const get: RequestOp = { request: { kind: "requestRange", value: newRangeRequest({ key }) } };
    return templateOf(encodeTxnRequest({ compare: [compare], success: [this.#put], failure: [get] }));
  }
}

/** The revision of a TxnResponse, or undefined if its compare failed. */
export function succeededAt(response: Uint8Array): number | undefined {
  const reader = new Reader(response);
  const revision = nestedNumber(reader, TXN_HEADER_FIELD, HEADER_REVISION_FIELD);
  return seek(reader, TXN_SUCCEEDED_FIELD) && reader.bool() ? revision : undefined;
}

/** Reads the number in field `inner` of the message in field `outer`, and moves past that message. */
export function nestedNumber(reader: Reader, outer: number, inner: number): number | undefined {
  if (!seek(reader, outer)) return undefined;
  const end = reader.enter();
  const value = seek(reader, inner) ? reader.number() : undefined;
  reader.pos = reader.end;
  reader.leave(end);
  return value;
}

function seek(reader: Reader, field: number): boolean {
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (tag >>> 3 === field) return true;
    reader.skip(tag, 0);
  }
  return false;
}
