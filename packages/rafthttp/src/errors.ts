/** The errors of the peer transport: one class with a closed set of codes. */
import { CodedError } from "@quorate/base";

export type RafthttpErrorCode =
  /** A frame's length exceeds the limit. The frame is rejected before any memory is allocated for it. */
  | "FrameTooLarge"
  | "BadFrameType"
  | "Malformed"
  /** A request or a message was refused, by the peer or by this member. */
  | "Refused"
  | "Unreachable"
  /** This member is not part of the cluster any more: it must stop. */
  | "MemberRemoved"
  | "Stopped";

/** A failure of the peer transport. */
export class RafthttpError extends CodedError<{ readonly code: RafthttpErrorCode }> {
  override readonly name = "RafthttpError";

  constructor(code: RafthttpErrorCode, message: string, cause?: unknown) {
    super(`rafthttp: ${message}`, { code }, cause);
  }
}
