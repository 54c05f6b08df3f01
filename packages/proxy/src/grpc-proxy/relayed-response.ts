/**
 * Passes the single response of a call from a member to the client. A long response to a read is passed on in slices,
 * at the client's pace. Any other is collected first.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { type ServerCall, type Status, StatusCode } from "@quorate/grpc";

/** A longer response is sliced. It then takes at most about this much memory. */
const MAX_WHOLE_BYTES = 768 * 1024;
/** A response whose keys are rewritten is in memory as received, as decoded, and as sent. */
const REWRITTEN_COPIES = 3;

export type ResponseTraits = {
  /** Only a read can be repeated, if its response must wait or breaks off. */
  readonly isRead: boolean;
  readonly isRewritten: boolean;
};

export class RelayedResponse {
  readonly #call: ServerCall<Uint8Array, Uint8Array>;
  /** The whole response, or its last slice. It waits for the member's status, which may still be an error. */
  #end: Uint8Array | undefined;
  #isSliced = false;
  #bytesLeft = 0;

  constructor(call: ServerCall<Uint8Array, Uint8Array>) {
    this.#call = call;
  }

  /**
   * Decides how to take a response of which the first bytes have arrived.
   * @param again must repeat the read. It is called later if the result is "deferred".
   */
  begin(
    byteLength: number,
    { isRead, isRewritten }: ResponseTraits,
    again: () => void,
  ): "whole" | "sliced" | "deferred" {
    const isSliced = isRead && !isRewritten && byteLength > MAX_WHOLE_BYTES;
    const bytes = isSliced ? MAX_WHOLE_BYTES : byteLength * (isRewritten ? REWRITTEN_COPIES : 1);
    if (!isRead) this.#call.keep(bytes);
    else if (this.#call.defersRead(bytes, again)) return "deferred";
    if (!isSliced) return "whole";
    this.#isSliced = true;
    this.#bytesLeft = byteLength;
    this.#call.respondSliced(byteLength);
    return "sliced";
  }

  /** Takes the whole response, or its next slice. Returns false if further slices should wait for a drain. */
  take(bytes: Uint8Array): boolean {
    if (this.#isSliced) this.#bytesLeft -= bytes.length;
    if (this.#bytesLeft > 0) return this.#call.writeSlice(bytes);
    this.#end = bytes;
    return true;
  }

  /** Ends the call with the member's status. */
  end({ code, message }: Status): void {
    const call = this.#call;
    if (this.#isSliced) {
      if (this.#bytesLeft > 0) return call.abandon();
      if (code !== StatusCode.OK) call.failSliced(code, message);
      call.writeSlice(this.#end ?? EMPTY_BYTES);
    } else if (code !== StatusCode.OK) call.fail(code, message);
    else if (this.#end !== undefined) call.respond(this.#end);
    else call.fail(StatusCode.Internal, "cardinality violation: no response");
  }
}
