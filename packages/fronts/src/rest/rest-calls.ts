/** Translates an operation under /kv/ into a gRPC call, and chooses the writer of its responses. */
import { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, respondTo } from "@quorate/http";
import {
  encodeDeleteRangeRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
  KVService,
  newDeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  newRequestOp,
  newTxnRequest,
  type RequestOpRequest,
} from "@quorate/proto";
import { messagesOf } from "@quorate/protojson";
import type { JsonStyle } from "../json/json-status.ts";
import { JsonWriter } from "../json/json-writer.ts";
import { ResponseCollector } from "./response-collector.ts";
import type { RestOperation, Watch, Write } from "./rest-operation.ts";
import { LIST_HEADERS, readResponse, writeResponse } from "./rest-responses.ts";
import { restFailure } from "./rest-status.ts";
import type { RestCall, TaskContext } from "./rest-task.ts";

type Output = Pick<TaskContext, "stream" | "timers">;

const LIST_STYLE: JsonStyle = { hasText: true, headers: LIST_HEADERS, errorResponse: restFailure };

/**
 * @param value the body of a put.
 */
export function callOf(operation: Exclude<RestOperation, Watch>, value: Uint8Array, output: Output): RestCall {
  switch (operation.kind) {
    case "get": {
      const newWriter = onlyResponse(output, (response) => readResponse(operation, response));
      return { path: KVService.range.path, request: encodeRangeRequest(operation.request), newWriter };
    }
    case "put":
    case "delete": {
      const { path, request } = writeOf(operation, value);
      return { path, request, newWriter: onlyResponse(output, (response) => writeResponse(operation, path, response)) };
    }
    case "list": {
      const { path } = KVService.range;
      return { path, request: encodeRangeRequest(operation.request), newWriter: jsonWithText(output, path) };
    }
    case "deleteAll": {
      const { path } = KVService.deleteRange;
      return { path, request: encodeDeleteRangeRequest(operation.request), newWriter: jsonWithText(output, path) };
    }
  }
}

function onlyResponse(
  { stream }: Output,
  toResponse: (response: Uint8Array) => HandlerResponse,
): RestCall["newWriter"] {
  return (observer) =>
    new ResponseCollector(observer, (code, message, response) => {
      respondTo(stream, code === StatusCode.OK ? toResponse(response) : restFailure(code, message));
    });
}

/** Responds with etcd's JSON, except that keys and values are text if they are valid UTF-8. */
function jsonWithText({ stream, timers }: Output, path: string): RestCall["newWriter"] {
  const { response: message } = messagesOf(path);
  return (observer) => new JsonWriter({ stream, timers, observer, message, isStream: false, style: LIST_STYLE });
}

/**
 * Encodes a write as a Put or DeleteRange. A conditional write becomes a Txn, whose failure branch reads the key so
 * that the response can report the key's current state.
 */
export function writeOf(write: Write, value: Uint8Array): Pick<RestCall, "path" | "request"> {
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
