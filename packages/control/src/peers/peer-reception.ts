/** Decides how a peer port treats a request that may be meant for another member. peer-request.ts explains why. */
import { idToHex } from "@quorate/base";
import { HISTORY_PATH } from "../history/survey.ts";
import { PROGRESS_REPORT_PATH } from "../lost-disk/report-path.ts";
import { ADDRESSEE_HEADER, RESPONDER_HEADER } from "./peer-request.ts";

/** HTTP's status "Misdirected Request". */
export const MISDIRECTED = 421;

export type Reception = {
  /** The response gets these headers, whether or not the request is served. */
  readonly headers: Readonly<Record<string, string>>;
  /** If this is false, the response is `MISDIRECTED`. */
  readonly isServed: boolean;
};

export function receptionOf(ownId: bigint, path: string, requestHeaders: Readonly<Record<string, unknown>>): Reception {
  const own = idToHex(ownId);
  const headers = { [RESPONDER_HEADER]: own };
  if ((requestHeaders[ADDRESSEE_HEADER] ?? own) === own) return { headers, isServed: true };
  // Close the connection, so that the caller resolves the host name again.
  return { headers: { ...headers, connection: "close" }, isServed: isServedIfMisdirected(path) };
}

/**
 * Returns true if the endpoint is served even if the request is meant for another member. After a restore or a
 * replacement, a member with a new ID owns the URL. It may be the only member that can tell the caller that the
 * caller's data is lost or predates a restore.
 */
function isServedIfMisdirected(path: string): boolean {
  return path === HISTORY_PATH || path === "/members" || path.startsWith(PROGRESS_REPORT_PATH);
}
