/** A protocol violation by the peer that ends the whole connection. `Connection` catches it and sends a GOAWAY. */
import type { ErrorCode } from "./frame.ts";

export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
  /** Code of the GOAWAY. */
  readonly http2Code: ErrorCode;

  constructor(http2Code: ErrorCode, message: string) {
    super(message);
    this.http2Code = http2Code;
  }
}
