/** Errors as sentences for the user. */
import { messageOf } from "@quorate/base";
import { ClientError, type ClientErrorCode } from "@quorate/client";
import { escapeText } from "./bytes.ts";

const SENTENCES: Partial<Record<ClientErrorCode, string>> = {
  AuthFailed: "The user name or the password is wrong.",
  PermissionDenied: "Your user does not have the permission for this.",
  // This is in the past tense, because it stays on the page after the user has logged in again.
  Unauthenticated: "The request was refused because your login had expired. Try again.",
};

export function explain(error: unknown): string {
  const message = escapeText(messageOf(error)).replace(/^(etcdserver: |quorate: )(mvcc: )?/, "");
  // A bare HTTP status is no decision about the user. Its text names the cause, such as an origin that --cors lacks.
  if (!(error instanceof ClientError) || message.startsWith("HTTP")) return sentenceOf(message);
  if (error.code !== "Unavailable" && error.code !== "Timeout") return SENTENCES[error.code] ?? sentenceOf(message);
  if (isNoLeader(error)) return "This member has no leader: it is not connected to a quorum.";
  if (message.includes("for learner")) return "This member is a learner. Open the dashboard of a voting member.";
  // Each browser has its own words for a request that got no response.
  if (/Failed to fetch|NetworkError|Load failed/.test(message)) return "This member does not respond.";
  return sentenceOf(message);
}

export function isNoLeader(error: unknown): boolean {
  return error instanceof ClientError && error.message.includes("etcdserver: no leader");
}

function sentenceOf(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1) + (text.endsWith(".") ? "" : ".");
}
