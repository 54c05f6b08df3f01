/** How a request under /kv/ is refused: as the JSON gateway does it, but for failures that HTTP has a word of its own for. */
import { type ServiceErrorCode, statusOf } from "@quorate/api";
import type { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, type Header, json, NO_SNIFF } from "@quorate/http";
import { errorJson, httpStatusOf } from "../json/json-status.ts";

/** Sentences are all that a call says besides a code, which many failures share. */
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

/** Browsers ask their user then, and curl takes --user. */
const CHALLENGE: Header = ["WWW-Authenticate", 'Basic realm="keys", charset="UTF-8"'];

export function restRefusal(code: StatusCode, message: string): HandlerResponse {
  return refusedWith(STATUSES.get(message) ?? httpStatusOf(code), code, message);
}

/** @param status of HTTP. */
export function refusedWith(
  status: number,
  code: StatusCode,
  message: string,
  headers: readonly Header[] = [],
): HandlerResponse {
  return json(status, `${errorJson(code, message)}\n`, [NO_SNIFF, ...(status === 401 ? [CHALLENGE] : []), ...headers]);
}
