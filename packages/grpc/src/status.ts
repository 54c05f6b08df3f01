/** The status of a call. If a response has no grpc-status, the code is derived from its HTTP status or HTTP/2 error. */
import { HOLDS_TOO_MUCH, RESPONSE_DROPPED, StatusCode } from "@quorate/base";
import { ErrorCode } from "./http2/frame.ts";

export { StatusCode };

const LARGEST_CODE = StatusCode.Unauthenticated;

/** The result of a call. `message` is for people, and empty on success. */
export type Status = { readonly code: StatusCode; readonly message: string };

export const OK: Status = { code: StatusCode.OK, message: "" };
export const TOO_MUCH: Status = { code: StatusCode.Unavailable, message: HOLDS_TOO_MUCH };
export const DROPPED: Status = { code: StatusCode.Unavailable, message: RESPONSE_DROPPED };
export const EXPIRED: Status = { code: StatusCode.DeadlineExceeded, message: "context deadline exceeded" };

/** Parses a grpc-status field. An invalid value is treated as Unknown. */
export function parseStatusCode(text: string): StatusCode {
  const code = /^\d{1,2}$/.test(text) ? Number(text) : StatusCode.Unknown;
  return (code <= LARGEST_CODE ? code : StatusCode.Unknown) as StatusCode;
}

/** The code for an HTTP status, if a server or proxy did not respond with gRPC. */
export function codeOfHttpStatus(httpStatus: string): StatusCode {
  switch (httpStatus) {
    case "400":
    case "431":
      return StatusCode.Internal;
    case "401":
      return StatusCode.Unauthenticated;
    case "403":
      return StatusCode.PermissionDenied;
    case "404":
      return StatusCode.Unimplemented;
    case "429":
    case "502":
    case "503":
    case "504":
      return StatusCode.Unavailable;
    default:
      return StatusCode.Unknown;
  }
}

/** Maps the error code of a RST_STREAM to a gRPC status code. */
export function codeOfReset(code: ErrorCode): StatusCode {
  switch (code) {
    case ErrorCode.RefusedStream:
      return StatusCode.Unavailable;
    case ErrorCode.Cancel:
      return StatusCode.Canceled;
    case ErrorCode.EnhanceYourCalm:
      return StatusCode.ResourceExhausted;
    case ErrorCode.InadequateSecurity:
      return StatusCode.PermissionDenied;
    default:
      return StatusCode.Internal;
  }
}
