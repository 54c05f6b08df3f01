/** What a request under /kv/ asks for. Its key is what stands behind /kv/, octet by octet, so that every key has a path. */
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
import { RestError } from "./rest-error.ts";
import { RestQuery } from "./rest-query.ts";

export type Question =
  | { readonly kind: "get"; readonly request: RangeRequest; readonly conditions: Conditions }
  | { readonly kind: "list"; readonly request: RangeRequest }
  | { readonly kind: "watch"; readonly request: WatchCreateRequest }
  | { readonly kind: "put"; readonly key: Uint8Array; readonly lease: bigint; readonly compare: Compare[] }
  | { readonly kind: "delete"; readonly key: Uint8Array; readonly compare: Compare[] }
  | { readonly kind: "deleteAll"; readonly request: DeleteRangeRequest };

/** A write of one key. It is made where all comparisons hold. */
export type Write = Extract<Question, { readonly kind: "put" | "delete" }>;

export const PREFIX = "/kv/";
/** As the beginning of an interval the first key, and as its end none. */
const NUL: Uint8Array = new Uint8Array(1);
const EVENT_ID = /^\d{1,15}$/;

/** Of a request by GET, HEAD, PUT or DELETE. @throws RestError */
export function questionOf({ method, target, header }: RequestHead): Question {
  const mark = target.indexOf("?");
  const path = percentDecode(mark < 0 ? target : target.slice(0, mark));
  assert(path !== undefined, "the path was decoded before");
  const query = new RestQuery(mark < 0 ? "" : target.slice(mark + 1));
  const question = methodOf(method)(path.subarray(PREFIX.length), query, header);
  query.end();
  return question;
}

type Reader = (key: Uint8Array, query: RestQuery, header: RequestHead["header"]) => Question;

function methodOf(method: string): Reader {
  if (method === "PUT") return writing;
  return method === "DELETE" ? deleting : reading;
}

const writing: Reader = (key, query, header) => {
  return { kind: "put", key, lease: query.lease("lease"), compare: comparesOf(conditionsOf(header), key) };
};

const deleting: Reader = (key, query, header) => {
  const compare = comparesOf(conditionsOf(header), key);
  if (!query.flag("prefix")) return { kind: "delete", key, compare };
  if (compare.length > 0) throw new RestError("If-Match and If-None-Match are about one key, not a prefix");
  return { kind: "deleteAll", request: newDeleteRangeRequest(intervalOf(key)) };
};

const reading: Reader = (key, query, header) => {
  const hasPrefix = query.flag("prefix");
  const revision = query.count("rev");
  if (query.flag("watch")) {
    const startRevision = startOf(header("last-event-id")) ?? revision;
    // The Watch service would take an empty key for the key \0.
    if (!hasPrefix && key.length === 0) throw new RestError("key is not provided: add prefix to watch all keys");
    checkWithoutEtag(conditionsOf(header));
    const interval = hasPrefix ? intervalOf(key) : { key };
    return { kind: "watch", request: newWatchCreateRequest({ ...interval, startRevision, fragment: true }) };
  }
  const serializable = query.flag("serializable");
  if (!hasPrefix) {
    return { kind: "get", request: newRangeRequest({ key, revision, serializable }), conditions: conditionsOf(header) };
  }
  checkWithoutEtag(conditionsOf(header));
  const interval = intervalOf(key, query.bytes("after"));
  const limit = query.count("limit");
  const keysOnly = query.flag("keys");
  return { kind: "list", request: newRangeRequest({ ...interval, revision, serializable, limit, keysOnly }) };
};

/** Where a client goes on that lost its connection; it says so on its own, whatever its URL says. */
function startOf(lastEventId = ""): number | undefined {
  if (lastEventId === "") return undefined;
  if (!EVENT_ID.test(lastEventId)) throw new RestError("Last-Event-ID is the id of an event, which is a revision");
  return Number(lastEventId) + 1;
}

/** All keys that begin with `prefix`. @param after one of them, behind which it begins. */
function intervalOf(
  prefix: Uint8Array,
  after?: Uint8Array,
): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const rangeEnd = prefixEnd(prefix);
  if (after === undefined) return { key: prefix.length === 0 ? NUL : prefix, rangeEnd };
  const isInside = equalBytes(after.subarray(0, prefix.length), prefix);
  if (!isInside) throw new RestError("after names a key that begins with the prefix");
  return { key: concatBytes([after, NUL]), rangeEnd };
}
