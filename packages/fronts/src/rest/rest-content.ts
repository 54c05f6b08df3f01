/** Refuses writes under /kv/ whose headers say that the body is not the whole value as it is to be stored. */
import type { RequestHead } from "@quorate/http";
import { RestError } from "./rest-error.ts";

/** @throws RestError */
export function checkContent({ method, header }: RequestHead): void {
  if (method !== "PUT" && method !== "DELETE") return;
  // RFC 9110, section 14.5.
  if (header("content-range") !== undefined) {
    throw new RestError(`Content-Range is not supported: ${method} applies to the whole value`);
  }
  // RFC 9110, section 15.5.16.
  if (method === "PUT" && isEncoded(header("content-encoding"))) {
    const message = "Content-Encoding is not supported: the body is stored as it is sent";
    throw new RestError(message, 415, [["Accept-Encoding", "identity"]]);
  }
}

function isEncoded(codings = ""): boolean {
  return codings.split(",").some((coding) => !["", "identity"].includes(coding.trim().toLowerCase()));
}
