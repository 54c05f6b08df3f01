/** Translates an operation under /kv/ into a gRPC call, and chooses the writer of its responses. */
import type { Timers } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { type HandlerResponse, type ResponseStream, respondTo } from "@quorate/http";
import {
  encodeDeleteRangeRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
  encodeWatchRequest,
  KVService,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newRequestOp,
  newTxnRequest,
  newWatchRequest,
  type RequestOpRequest,
  WatchService,
} from "@quorate/proto";
import { messagesOf } from "@quorate/protojson";
import type { ResponseWriter } from "../calls/http-call.ts";
import { type JsonStyle, JsonWriter } from "../json/json-writer.ts";
import { ResponseCollector } from "./response-collector.ts";
import type { RestOperation, Write } from "./rest-operation.ts";
import { LIST_HEADERS, readResponse, writeResponse } from "./rest-responses.ts";
import { restFailure } from "./rest-status.ts";
import { SseWriter } from "./sse-writer.ts";

/** What a response writer needs. */
export type WriterOptions = {
  readonly stream: ResponseStream;
  readonly timers: Timers;
  readonly observer: MethodObserver | undefined;
  /** Whether a watch may still send events. */
  readonly isPermitted: () => boolean;
  readonly isHeadOnly: boolean;
};

export type RestCall = {
  /** The gRPC path of the method. */
  readonly path: string;
  /** In the wire format. */
  readonly request: Uint8Array;
  readonly newWriter: (options: WriterOptions) => ResponseWriter;
};

const LIST_STYLE: JsonStyle = { hasText: true, headers: LIST_HEADERS, errorResponse: restFailure };

/** @param value the body of a put. */
export function callOf(operation: RestOperation, value: Uint8Array): RestCall {
  switch (operation.kind) {
    case "get": {
      const newWriter = onlyResponse((response) => readResponse(operation, response));
      return { path: KVService.range.path, request: encodeRangeRequest(operation.request), newWriter };
    }
    case "put":
    case "delete": {
      const { path, request } = writeOf(operation, value);
      return { path, request, newWriter: onlyResponse((response) => writeResponse(operation, path, response)) };
    }
    case "list": {
      const { path } = KVService.range;
      return { path, request: encodeRangeRequest(operation.request), newWriter: jsonWithText(path) };
    }
    case "deleteAll": {
      const { path } = KVService.deleteRange;
      return { path, request: encodeDeleteRangeRequest(operation.request), newWriter: jsonWithText(path) };
    }
    case "watch": {
      const { request: value } = operation;
      const request = newWatchRequest({ requestUnion: { kind: "createRequest", value } });
      const newWriter = (options: WriterOptions): ResponseWriter =>
        new SseWriter({ ...options, startRevision: value.startRevision });
      return { path: WatchService.watch.path, request: encodeWatchRequest(request), newWriter };
    }
  }
}

function onlyResponse(toResponse: (response: Uint8Array) => HandlerResponse): RestCall["newWriter"] {
  return ({ stream, observer }) =>
    new ResponseCollector(observer, (code, message, response) => {
      respondTo(stream, code === StatusCode.OK ? toResponse(response) : restFailure(code, message));
    });
}

/** Responds with etcd's JSON, except that keys and values are text if they are valid UTF-8. */
function jsonWithText(path: string): RestCall["newWriter"] {
  const { response: message } = messagesOf(path);
  return (options) => new JsonWriter({ ...options, message, isStream: false, style: LIST_STYLE });
}

/** A Put or DeleteRange; with conditions a Txn, which reads the key if one fails, to report its state. */
function writeOf(write: Write, value: Uint8Array): Pick<RestCall, "path" | "request"> {
  const { key, compare } = write;
  const isPlain = compare.length === 0;
  let op: RequestOpRequest;
  if (write.kind === "put") {
    const put = newPutRequest({ key, value, lease: write.lease });
    if (isPlain) return { path: KVService.put.path, request: encodePutRequest(put) };
    op = { kind: "requestPut", value: put };
  } else {
    const deletion = newDeleteRangeRequest({ key });
    if (isPlain) return { path: KVService.deleteRange.path, request: encodeDeleteRangeRequest(deletion) };
    op = { kind: "requestDeleteRange", value: deletion };
  }
  const look = newRequestOp({ request: { kind: "requestRange", value: newRangeRequest({ key, keysOnly: true }) } });
  const txn = newTxnRequest({ compare, success: [newRequestOp({ request: op })], failure: [look] });
  return { path: KVService.txn.path, request: encodeTxnRequest(txn) };
}
