/** The errors of invalid encodings. Decoders throw nothing else, whatever their input. */
import { CodedError } from "@quorate/base";

export type ProtoErrorCode =
  "Truncated" | "Overlong" | "UnsafeInteger" | "WrongWireType" | "BadTag" | "TooDeep" | "BadUtf8" | "TooLarge";

/** Bytes that are not a valid message. */
export class ProtoError extends CodedError<{ readonly code: ProtoErrorCode }> {
  override readonly name = "ProtoError";

  constructor(code: ProtoErrorCode, message: string) {
    super(`proto: ${message}`, { code });
  }
}
