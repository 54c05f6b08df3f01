/**
 * Builds the HTTP response for one key. The body is the raw value, and the headers hold the key's metadata. The headers
 * also keep browsers from treating a value as HTML or a script.
 */
import { decodeUtf8, EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, type Header, NO_SNIFF } from "@quorate/http";
import {
  decodeDeleteRangeResponse,
  decodePutResponse,
  decodeRangeResponse,
  decodeTxnResponse,
  type KeyValue,
  KVService,
  type RangeResponse,
  type ResponseHeader,
} from "@quorate/proto";
import { etagOf, violated } from "./rest-conditions.ts";
import type { RestOperation, Write } from "./rest-operation.ts";
import { httpError } from "./rest-status.ts";

type Read = Extract<RestOperation, { readonly kind: "get" }>;

/** Caches must revalidate before they reuse a response. */
const NO_CACHE: Header = ["Cache-Control", "no-cache"];
/** A Range header is ignored, as RFC 9110 allows. */
const NO_RANGES: Header = ["Accept-Ranges", "none"];
/** Headers of JSON responses. */
export const LIST_HEADERS: readonly Header[] = [NO_SNIFF, NO_CACHE];

/**
 * @param response an encoded RangeResponse.
 */
export function readResponse({ request, conditions }: Read, response: Uint8Array): HandlerResponse {
  const { header, kvs } = decodeRangeResponse(response);
  const kv = kvs[0];
  // A missing key gives 404 regardless of If-Match and If-None-Match (RFC 9110, section 13.2.1).
  if (kv === undefined) return missing(request.key, header);
  const fault = violated(conditions, kv.modRevision);
  if (fault === "match") return conflict(header, kv);
  if (fault === "noneMatch") return { status: 304, headers: headersOf(header, kv), body: EMPTY_BYTES };
  const type: Header = ["Content-Type", "application/octet-stream"];
  return { status: 200, headers: [type, NO_SNIFF, NO_RANGES, ...headersOf(header, kv)], body: kv.value };
}

/**
 * @param path the gRPC path of the method that was called.
 * @param response its encoded response.
 */
export function writeResponse({ kind, key }: Write, path: string, response: Uint8Array): HandlerResponse {
  if (path === KVService.put.path) return stored(decodePutResponse(response).header);
  if (path === KVService.deleteRange.path) {
    const { header, deleted } = decodeDeleteRangeResponse(response);
    return deleted === 0 ? missing(key, header) : done(header);
  }
  const { header, succeeded, responses } = decodeTxnResponse(response);
  const result = responses[0]?.response;
  if (!succeeded) {
    const kv = rangeOf(result?.value)?.kvs[0];
    return kv === undefined && kind === "delete" ? missing(key, header) : conflict(header, kv);
  }
  if (kind === "put") return stored(header);
  return result?.kind === "responseDeleteRange" && result.value.deleted === 0 ? missing(key, header) : done(header);
}

function rangeOf(value: object | undefined): RangeResponse | undefined {
  return value !== undefined && "kvs" in value ? (value as RangeResponse) : undefined;
}

/** After a put, the key's mod revision is the revision of the response. */
function stored(header: ResponseHeader | undefined): HandlerResponse {
  const { status, headers, body } = done(header);
  return { status, headers: [["ETag", etagOf(header?.revision ?? 0)], ...headers], body };
}

function done(header: ResponseHeader | undefined): HandlerResponse {
  return { status: 204, headers: [revisionOf(header)], body: EMPTY_BYTES };
}

function missing(key: Uint8Array, header: ResponseHeader | undefined): HandlerResponse {
  const name = JSON.stringify(decodeUtf8(key) ?? latin1FromBytes(key));
  return httpError(404, StatusCode.NotFound, `key ${name} not found`, [NO_CACHE, revisionOf(header)]);
}

/**
 * @param kv the current key; undefined if it does not exist.
 */
function conflict(header: ResponseHeader | undefined, kv: KeyValue | undefined): HandlerResponse {
  const [state, headers] =
    kv === undefined
      ? ["the key does not exist", [revisionOf(header)]]
      : [`the ETag of the key is ${etagOf(kv.modRevision)}`, headersOf(header, kv)];
  return httpError(412, StatusCode.FailedPrecondition, `precondition failed: ${state}`, headers);
}

/** The store's revision. */
function revisionOf(header: ResponseHeader | undefined): Header {
  return ["Kv-Revision", String(header?.revision ?? 0)];
}

function headersOf(header: ResponseHeader | undefined, kv: KeyValue): Header[] {
  return [
    ["ETag", etagOf(kv.modRevision)],
    NO_CACHE,
    revisionOf(header),
    ["Kv-Create-Revision", String(kv.createRevision)],
    ["Kv-Mod-Revision", String(kv.modRevision)],
    ["Kv-Version", String(kv.version)],
    ...(kv.lease === 0n ? [] : [["Kv-Lease", String(kv.lease)] as const]),
  ];
}
