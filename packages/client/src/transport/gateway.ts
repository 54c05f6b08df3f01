/** Encodes requests for etcd's JSON gateway, and decodes its responses and errors. */
import { StatusCode } from "@quorate/base";
import { Reader } from "@quorate/proto";
import { CLIENT_PATHS, jsonOf, messagesOf, streamedMessage, wireOf } from "@quorate/protojson";
import { textOf } from "../bytes.ts";
import type { RpcMethod, Status } from "../core/ports.ts";

/** An error with a gRPC status, which either came from the gateway or was derived from the HTTP response. */
export class StatusError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Maps an HTTP status to a gRPC code, for errors that carry no gRPC status, such as a reverse proxy's errors. An
 * unlisted HTTP status becomes `Unknown`, which means that a write may have been applied.
 */
const CODES_BY_HTTP_STATUS: Readonly<Record<number, number>> = {
  401: StatusCode.Unauthenticated,
  403: StatusCode.PermissionDenied,
  404: StatusCode.Unimplemented,
  405: StatusCode.Unimplemented,
  429: StatusCode.ResourceExhausted,
  502: StatusCode.Unavailable,
  503: StatusCode.Unavailable,
  504: StatusCode.Unavailable,
};
const TOO_LARGE = 413;
const MAX_QUOTED_CHARACTERS = 200;

const PATHS = new Map([...CLIENT_PATHS].map(([path, method]) => [method.path, path]));

/**
 * @throws StatusError if the gateway lacks the method.
 */
export function requestOf<Req, Res>(method: RpcMethod<Req, Res>, request: Req): { path: string; body: Uint8Array } {
  const path = PATHS.get(method.path);
  if (path === undefined) throw new StatusError(StatusCode.Unimplemented, `the JSON gateway lacks ${method.path}`);
  return { path, body: jsonOf(method.encodeRequest(request), messagesOf(method.path).request) };
}

/** Returns a function that decodes one JSON value of a successful response. That function throws StatusError. */
export function decoderOf<Req, Res>(method: RpcMethod<Req, Res>): (json: Uint8Array) => Res {
  const { path, isServerStreaming } = method;
  const message = isServerStreaming ? streamedMessage(path) : messagesOf(path).response;
  const decode = (json: Uint8Array): Res => {
    const wire = wireOf(json, message);
    if (!isServerStreaming) return method.decodeResponse(wire);
    const reader = new Reader(wire);
    if (reader.tag() === 0) throw new Error("it has no result");
    return method.decodeResponse(reader.view());
  };
  return (json) => {
    try {
      return decode(json);
    } catch (error) {
      const { code, message } = statusIn(textOf(json)) ?? {
        code: StatusCode.Unknown,
        message: `not a response of etcd's JSON gateway: ${(error as Error).message}`,
      };
      throw new StatusError(code, message);
    }
  };
}

/** The error of a response whose HTTP status is not 200. */
export function errorOf(httpStatus: number, body: string): StatusError {
  const status = statusIn(body);
  // The gateway of etcd 3.6 also uses NotFound for an unknown URL path. That case is handled below, as an HTTP 404.
  if (status !== undefined && !(status.code === StatusCode.NotFound && status.message === "Not Found"))
    return new StatusError(status.code, status.message);
  if (httpStatus === TOO_LARGE)
    return new StatusError(StatusCode.InvalidArgument, "etcdserver: request is too large (HTTP status 413)");
  // A browser hides the status of a redirect.
  if (httpStatus < 400) return new StatusError(StatusCode.Unknown, "the response is a redirect, which is not followed");
  const code = CODES_BY_HTTP_STATUS[httpStatus] ?? StatusCode.Unknown;
  const text = body.trim().slice(0, MAX_QUOTED_CHARACTERS);
  const quoted = text === "" || text.startsWith("<") ? "" : ` ${JSON.stringify(text)}`;
  const hint = code === StatusCode.Unimplemented ? ": no JSON gateway of etcd at this URL" : "";
  return new StatusError(code, `HTTP status ${httpStatus}${hint || quoted}`);
}

/**
 * Parses a gRPC status from JSON. In a stream it is nested under `error`, where etcd 3.5 calls the code `grpc_code`.
 */
function statusIn(text: string): Status | undefined {
  try {
    const outer = JSON.parse(text);
    const { grpc_code, code = grpc_code, message } = typeof outer.error === "object" ? outer.error : outer;
    const isStatus = Number.isInteger(code) && code > StatusCode.OK && code <= StatusCode.Unauthenticated;
    return isStatus && typeof message === "string" ? { code, message } : undefined;
  } catch {
    return undefined;
  }
}
