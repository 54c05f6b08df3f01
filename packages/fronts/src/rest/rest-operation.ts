/** Parses a request under /kv/. The key is the path after /kv/, byte for byte, so every key has a path. */
import { assert, concatBytes, equalBytes } from "@quorate/base";
import { percentDecode, type RequestHead } from "@quorate/http";
import { prefixEnd } from "@quorate/mvcc";
import {
  type Compare,
  type DeleteRangeRequest,
  newDeleteRangeRequest,
  newRangeRequest,
  newWatchCreateRequest,
  type RangeRequest,
  type WatchCreateRequest,
} from "@quorate/proto";
import { type Conditions, checkWithoutEtag, comparesOf, conditionsOf } from "./rest-conditions.ts";
import { RestQuery } from "./rest-query.ts";
import { RestError } from "./rest-status.ts";

export type RestOperation =
  | { readonly kind: "get"; readonly request: RangeRequest; readonly conditions: Conditions }
  | { readonly kind: "list"; readonly request: RangeRequest }
  | Watch
  | Put
  | { readonly kind: "delete"; readonly key: Uint8Array; readonly compare: Compare[] }
  | { readonly kind: "deleteAll"; readonly request: DeleteRangeRequest };

export type Watch = {
  readonly kind: "watch";
  readonly request: WatchCreateRequest;
  /** With `?initial`, the request for the current values. The watch then starts after the revision of that read. */
  readonly initial: RangeRequest | undefined;
  /** True if the URL has `?initial`, so that the client can start over with the current values after a compaction. */
  readonly canRestart: boolean;
};

export type Put = {
  readonly kind: "put";
  readonly key: Uint8Array;
  readonly lease: bigint;
  /** The TTL in seconds of a new lease for the key, or 0 if no lease is to be granted. */
  readonly ttl: number;
  readonly compare: Compare[];
};

/** A write of one key, applied if all comparisons hold. */
export type Write = Extract<RestOperation, { readonly kind: "put" | "delete" }>;

export const PREFIX = "/kv/";
/** In etcd's ranges, a zero byte as the key means the lowest key, and as the range end means no upper bound. */
const NUL: Uint8Array = new Uint8Array(1);
const EVENT_ID = /^\d{1,15}$/;

/**
 * Parses a GET, HEAD, PUT or DELETE request.
 * @throws RestError
 */
export function parseOperation({ method, target, header }: RequestHead): RestOperation {
  const mark = target.indexOf("?");
  const path = percentDecode(mark < 0 ? target : target.slice(0, mark));
  assert(path !== undefined, "the path was decoded before");
  const query = new RestQuery(mark < 0 ? "" : target.slice(mark + 1));
  const operation = parserFor(method)(path.subarray(PREFIX.length), query, header);
  query.end();
  return operation;
}

type Parser = (key: Uint8Array, query: RestQuery, header: RequestHead["header"]) => RestOperation;

function parserFor(method: string): Parser {
  if (method === "PUT") return parsePut;
  return method === "DELETE" ? parseDelete : parseGet;
}

const parsePut: Parser = (key, query, header) => {
  const [lease, ttl] = [query.lease("lease"), query.count("ttl")];
  if (lease !== 0n && ttl > 0) throw new RestError("give either lease or ttl: ttl grants a new lease");
  return { kind: "put", key, lease, ttl, compare: comparesOf(conditionsOf(header), key) };
};

const parseDelete: Parser = (key, query, header) => {
  const compare = comparesOf(conditionsOf(header), key);
  if (!query.flag("prefix")) return { kind: "delete", key, compare };
  if (compare.length > 0) throw new RestError("If-Match and If-None-Match apply to one key, not a prefix");
  // An unset variable in a script makes the prefix empty.
  if (!query.flag("yes") && key.length === 0) throw new RestError("the prefix is empty: add yes to delete all keys");
  return { kind: "deleteAll", request: newDeleteRangeRequest(prefixRange(key)) };
};

const parseGet: Parser = (key, query, header) => {
  const hasPrefix = query.flag("prefix");
  const revision = query.count("rev");
  if (query.flag("watch")) {
    // The Watch service would treat an empty key as the key \0.
    if (!hasPrefix && key.length === 0) throw new RestError("key is not provided: add prefix to watch all keys");
    checkWithoutEtag(conditionsOf(header));
    const range = hasPrefix ? prefixRange(key) : { key };
    const resumed = startOf(header("last-event-id"));
    const canRestart = query.flag("initial");
    if (canRestart && revision > 0)
      throw new RestError("give either initial or rev: initial starts at the current revision");
    const request = newWatchCreateRequest({ ...range, startRevision: resumed ?? revision, fragment: true });
    const initial = canRestart && resumed === undefined ? newRangeRequest(range) : undefined;
    return { kind: "watch", request, initial, canRestart };
  }
  const serializable = query.flag("serializable");
  if (!hasPrefix) {
    return { kind: "get", request: newRangeRequest({ key, revision, serializable }), conditions: conditionsOf(header) };
  }
  checkWithoutEtag(conditionsOf(header));
  const range = prefixRange(key, query.bytes("after"));
  const limit = query.count("limit");
  const keysOnly = query.flag("keys");
  return { kind: "list", request: newRangeRequest({ ...range, revision, serializable, limit, keysOnly }) };
};

/** The revision at which a reconnecting client resumes. Last-Event-ID overrides the URL. */
function startOf(lastEventId = ""): number | undefined {
  if (lastEventId === "") return undefined;
  if (!EVENT_ID.test(lastEventId)) throw new RestError("Last-Event-ID must be a revision");
  return Number(lastEventId) + 1;
}

/**
 * The range of keys with `prefix`.
 * @param after a key with that prefix; the range starts after it.
 */
function prefixRange(
  prefix: Uint8Array,
  after?: Uint8Array,
): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const rangeEnd = prefixEnd(prefix);
  if (after === undefined) return { key: prefix.length === 0 ? NUL : prefix, rangeEnd };
  const isInside = equalBytes(after.subarray(0, prefix.length), prefix);
  if (!isInside) throw new RestError("after must be a key with the prefix");
  return { key: concatBytes([after, NUL]), rangeEnd };
}
