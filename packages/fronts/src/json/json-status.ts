/** How the JSON gateway says that a call failed: the status of HTTP for each code of gRPC, and the error as JSON. */
import { StatusCode } from "@quorate/grpc";
import { type HandlerResponse, json } from "@quorate/http";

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

/** The answer to a call that failed before anything else was sent. */
export function refusalOf(code: StatusCode, message: string): HandlerResponse {
  const status = httpStatusOf(code);
  return json(status, errorJson(code, message), status === 401 ? [["WWW-Authenticate", message]] : []);
}
