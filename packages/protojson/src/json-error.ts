/** Errors in received JSON. The message says what is wrong, and where. */
import { CodedError } from "@quorate/base";

export type JsonErrorCode = "BadJson" | "TooLarge" | "TooManyOps" | "UnknownEnum";

export class JsonError extends CodedError<{ readonly code: JsonErrorCode }> {
  override readonly name = "JsonError";

  constructor(code: JsonErrorCode, message: string) {
    super(message, { code });
  }
}

/** The error for an oversized request, with gRPC's message. */
export function tooLarge(bytes: number, maxBytes: number): JsonError {
  return new JsonError("TooLarge", `grpc: received message larger than max (${bytes} vs. ${maxBytes})`);
}

/** The error for a request whose lists are too long, with etcd's message. Only a transaction needs long lists. */
export function tooManyOps(): JsonError {
  return new JsonError("TooManyOps", "etcdserver: too many operations in txn request");
}

/**
 * The error for an unknown enum name. Using the enum's default instead would silently change the request. For example,
 * a misspelled NOT_EQUAL would become EQUAL.
 */
export function unknownEnum(token: string, field: string, names: readonly string[]): JsonError {
  const known = names.filter((name) => name !== "").join(", ");
  return new JsonError("UnknownEnum", `unknown value ${token} for enum field ${field}: expected one of ${known}`);
}
