/**
 * The header lists of responses. The lists that successful calls share are frozen, so that their encoding is cached.
 */
import { GZIP } from "./gzip.ts";
import { HeaderField } from "./hpack/header-field.ts";
import { percentEncode } from "./percent.ts";
import { type Status, StatusCode } from "./status.ts";

const HTTP_OK = new HeaderField(":status", "200");
const GRPC_CONTENT = new HeaderField("content-type", "application/grpc");
const GRPC_OK = new HeaderField("grpc-status", "0");

/** Sent before the first message. */
export const RESPONSE_HEAD: readonly HeaderField[] = Object.freeze([HTTP_OK, GRPC_CONTENT]);
/** These headers start a response whose messages are compressed with gzip. */
export const GZIP_RESPONSE_HEAD: readonly HeaderField[] = Object.freeze([
  HTTP_OK,
  GRPC_CONTENT,
  new HeaderField("grpc-encoding", GZIP),
]);
/** The trailers of a successful call. */
export const OK_TRAILERS: readonly HeaderField[] = Object.freeze([GRPC_OK]);

/** Returns the trailers for a call's status, followed by the application's metadata in `more`. */
export function trailersOf(status: Status, more: readonly HeaderField[]): readonly HeaderField[] {
  if (status.code === StatusCode.OK && status.message === "")
    return more.length === 0 ? OK_TRAILERS : [GRPC_OK, ...more];
  const fields = [new HeaderField("grpc-status", String(status.code))];
  if (status.message !== "") fields.push(new HeaderField("grpc-message", percentEncode(status.message).trim()));
  return [...fields, ...more];
}

/** A Trailers-Only response, which has no messages. */
export function trailersOnly(httpStatus: number, status: Status, more: readonly HeaderField[]): readonly HeaderField[] {
  const first = httpStatus === 200 ? HTTP_OK : new HeaderField(":status", String(httpStatus));
  return [first, GRPC_CONTENT, ...trailersOf(status, more)];
}
