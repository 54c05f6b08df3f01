/** Which call a question under /kv/ becomes, and what makes HTTP of its responses. */
import type { Timers } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import { type AnswerStream, type HandlerResponse, respondTo } from "@quorate/http";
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
import type { CallAnswers } from "../calls/http-call.ts";
import { messagesOf } from "../json/json-schema.ts";
import { JsonAnswers, type JsonStyle } from "../json/json-writer.ts";
import { WholeAnswers } from "./response-collector.ts";
import type { Question, Write } from "./rest-operation.ts";
import { answerToRead, answerToWrite, LIST_HEADERS } from "./rest-responses.ts";
import { restRefusal } from "./rest-status.ts";
import { EventAnswers } from "./sse-writer.ts";

/** The way back to a client, and who counts. */
export type Back = {
  readonly answer: AnswerStream;
  readonly timers: Timers;
  readonly observer: MethodObserver | undefined;
  /** Whether a watch may still send events. */
  readonly isPermitted: () => boolean;
  readonly isHeadOnly: boolean;
};

export type RestCall = {
  /** Of the method, in gRPC. */
  readonly path: string;
  /** In the wire format. */
  readonly request: Uint8Array;
  readonly answersTo: (back: Back) => CallAnswers;
};

const LIST_STYLE: JsonStyle = { hasText: true, headers: LIST_HEADERS, refusalOf: restRefusal };

/** @param value to be written, where one is. */
export function callOf(question: Question, value: Uint8Array): RestCall {
  switch (question.kind) {
    case "get": {
      const answersTo = onlyResponse((response) => answerToRead(question, response));
      return { path: KVService.range.path, request: encodeRangeRequest(question.request), answersTo };
    }
    case "put":
    case "delete": {
      const { path, request } = writeOf(question, value);
      return { path, request, answersTo: onlyResponse((response) => answerToWrite(question, path, response)) };
    }
    case "list": {
      const { path } = KVService.range;
      return { path, request: encodeRangeRequest(question.request), answersTo: inText(path) };
    }
    case "deleteAll": {
      const { path } = KVService.deleteRange;
      return { path, request: encodeDeleteRangeRequest(question.request), answersTo: inText(path) };
    }
    case "watch": {
      const { request: value } = question;
      const request = newWatchRequest({ requestUnion: { kind: "createRequest", value } });
      const answersTo = (back: Back): CallAnswers => new EventAnswers({ ...back, startRevision: value.startRevision });
      return { path: WatchService.watch.path, request: encodeWatchRequest(request), answersTo };
    }
  }
}

function onlyResponse(answerTo: (response: Uint8Array) => HandlerResponse): RestCall["answersTo"] {
  return ({ answer, observer }) =>
    new WholeAnswers(observer, (code, message, response) => {
      respondTo(answer, code === StatusCode.OK ? answerTo(response) : restRefusal(code, message));
    });
}

/** The response in etcd's JSON, but for keys and values, which are text where they can be. */
function inText(path: string): RestCall["answersTo"] {
  const { response: message } = messagesOf(path);
  return (back) => new JsonAnswers({ ...back, message, isStream: false, style: LIST_STYLE });
}

/** Put or DeleteRange, or with conditions Txn: where one does not hold the key is read instead, so that the client hears what is there. */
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
