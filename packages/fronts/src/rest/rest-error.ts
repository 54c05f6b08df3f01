/** What may be wrong with a request under /kv/: the sentence says what, and what would be right. */
import { CodedError } from "@quorate/base";
import type { Header } from "@quorate/http";

export class RestError extends CodedError<{ readonly code: "BadRequest" }> {
  override readonly name = "RestError";
  /** Of the HTTP response. */
  readonly status: number;
  readonly headers: readonly Header[];

  constructor(message: string, status = 400, headers: readonly Header[] = []) {
    super(message, { code: "BadRequest" });
    this.status = status;
    this.headers = headers;
  }
}
