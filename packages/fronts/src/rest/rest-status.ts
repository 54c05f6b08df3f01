/** Errors under /kv/. Their responses are those of the JSON gateway, except where HTTP has a more specific status. */

import { type ServiceErrorCode, statusOf } from "@quorate/api";
import { CodedError } from "@quorate/base";
import type { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, type Header, json, NO_SNIFF } from "@quorate/http";
import { errorJson, httpStatusOf, retryHeaders } from "../json/json-status.ts";

/** HTTP statuses keyed by error message. The gRPC code cannot be the key, because many errors share a code. */
const STATUSES: ReadonlyMap<string, number> = new Map(
  (
    [
      ["UserEmpty", 401],
      ["AuthFailed", 401],
      ["AuthOldRevision", 401],
      ["Compacted", 410],
      ["RequestTooLarge", 413],
      ["TooManyRequests", 429],
      ["NoSpace", 507],
      ["NoMemory", 507],
    ] as const satisfies readonly (readonly [ServiceErrorCode, number])[]
  ).map(([code, status]) => [statusOf(code).message, status]),
);

/** This header makes browsers prompt for a user name and password. */
const CHALLENGE: Header = ["WWW-Authenticate", 'Basic realm="keys", charset="UTF-8"'];

export function restFailure(code: StatusCode, message: string): HandlerResponse {
  return httpError(STATUSES.get(message) ?? httpStatusOf(code), code, message);
}

export function httpError(
  status: number,
  code: StatusCode,
  message: string,
  headers: readonly Header[] = [],
): HandlerResponse {
  const advice = status === 401 ? [CHALLENGE] : retryHeaders(status);
  return json(status, `${errorJson(code, message)}\n`, [NO_SNIFF, ...advice, ...headers]);
}

/** An invalid request. The message says what is wrong and what is expected. */
export class RestError extends CodedError<{ readonly code: "BadRequest" }> {
  override readonly name = "RestError";
  /** The HTTP status. */
  readonly status: number;
  readonly headers: readonly Header[];

  constructor(message: string, status = 400, headers: readonly Header[] = []) {
    super(message, { code: "BadRequest" });
    this.status = status;
    this.headers = headers;
  }
}
