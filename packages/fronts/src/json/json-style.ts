/** How the JSON gateway reports errors. etcd 3.5 uses grpc-gateway v1, later versions use v2, and clients rely on the fields of each. */
import { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, json, textLine } from "@quorate/http";
import { httpStatusOf, refusalOf } from "./json-status.ts";
import type { JsonStyle } from "./json-writer.ts";

export type GatewayStyle = JsonStyle & {
  readonly notFound: HandlerResponse;
  readonly methodNotAllowed: HandlerResponse;
};

const SUCCESS = { hasText: false, headers: [["Grpc-Metadata-Content-Type", "application/grpc"]] } as const;

export const GATEWAY_V2: GatewayStyle = {
  ...SUCCESS,
  refusalOf,
  notFound: refusalOf(StatusCode.NotFound, "Not Found"),
  methodNotAllowed: refusalOf(StatusCode.Unimplemented, "Method Not Allowed"),
};

export const GATEWAY_V1: GatewayStyle = {
  ...SUCCESS,
  refusalOf: (code, message) => {
    const { headers } = refusalOf(code, message);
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
