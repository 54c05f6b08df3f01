/**
 * How the JSON gateway reports errors: the HTTP status for each gRPC code, and the JSON body. There are two error
 * formats, because etcd 3.5 uses grpc-gateway v1 and later versions use v2. Clients depend on the exact fields of both
 * formats.
 */
import { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, type Header, json, textLine } from "@quorate/http";

const HTTP_STATUSES: Readonly<Record<StatusCode, number>> = {
  [StatusCode.OK]: 200,
  [StatusCode.Canceled]: 499,
  [StatusCode.Unknown]: 500,
  [StatusCode.InvalidArgument]: 400,
  [StatusCode.DeadlineExceeded]: 504,
  [StatusCode.NotFound]: 404,
  [StatusCode.AlreadyExists]: 409,
  [StatusCode.PermissionDenied]: 403,
  [StatusCode.ResourceExhausted]: 429,
  [StatusCode.FailedPrecondition]: 400,
  [StatusCode.Aborted]: 409,
  [StatusCode.OutOfRange]: 400,
  [StatusCode.Unimplemented]: 501,
  [StatusCode.Internal]: 500,
  [StatusCode.Unavailable]: 503,
  [StatusCode.DataLoss]: 500,
  [StatusCode.Unauthenticated]: 401,
};

export function httpStatusOf(code: StatusCode): number {
  return HTTP_STATUSES[code];
}

export function errorJson(code: StatusCode, message: string): string {
  return `{"code":${code},"message":${JSON.stringify(message)}}`;
}

/** A member cannot know when it will have capacity again, so Retry-After is always one second. */
export function retryHeaders(status: number): Header[] {
  return status === 429 ? [["Retry-After", "1"]] : [];
}

/** The response to a call that failed before anything was sent. */
export function errorResponse(code: StatusCode, message: string): HandlerResponse {
  const status = httpStatusOf(code);
  return json(
    status,
    errorJson(code, message),
    status === 401 ? [["WWW-Authenticate", message]] : retryHeaders(status),
  );
}

/** How responses and errors are presented to clients. */
export type JsonStyle = {
  /** If true, bytes that are valid UTF-8 are written as text, and other bytes as base64 in a `*_base64` field. */
  readonly hasText: boolean;
  /** Headers of a successful response. */
  readonly headers: readonly Header[];
  /** The response to a failed call. */
  readonly errorResponse: (code: StatusCode, message: string) => HandlerResponse;
  /** The JSON of an error in a stream; by default code and message. */
  readonly streamErrorOf?: (code: StatusCode, message: string) => string;
};

export type GatewayStyle = JsonStyle & {
  readonly notFound: HandlerResponse;
  readonly methodNotAllowed: HandlerResponse;
};

const SUCCESS = { hasText: false, headers: [["Grpc-Metadata-Content-Type", "application/grpc"]] } as const;

export const GATEWAY_V2: GatewayStyle = {
  ...SUCCESS,
  errorResponse,
  notFound: errorResponse(StatusCode.NotFound, "Not Found"),
  methodNotAllowed: errorResponse(StatusCode.Unimplemented, "Method Not Allowed"),
};

export const GATEWAY_V1: GatewayStyle = {
  ...SUCCESS,
  errorResponse: (code, message) => {
    const { headers } = errorResponse(code, message);
    return { ...json(v1StatusOf(code), JSON.stringify({ error: message, code, message })), headers };
  },
  streamErrorOf: (code, message) => {
    const status = v1StatusOf(code);
    return JSON.stringify({ grpc_code: code, http_code: status, message, http_status: STATUS_TEXTS[status] });
  },
  notFound: textLine(404, "Not Found"),
  methodNotAllowed: textLine(405, "Method Not Allowed", [["Allow", "POST"]]),
};

const STATUS_TEXTS: Readonly<Record<number, string>> = {
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  408: "Request Timeout",
  409: "Conflict",
  429: "Too Many Requests",
  500: "Internal Server Error",
  501: "Not Implemented",
  503: "Service Unavailable",
  504: "Gateway Timeout",
};

function v1StatusOf(code: StatusCode): number {
  return code === StatusCode.Canceled ? 408 : httpStatusOf(code);
}
