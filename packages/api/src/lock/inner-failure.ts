/**
 * The errors of the Lock and Election services. etcd implements them with an internal client, which loses an error's
 * status: the caller gets Unknown with the original message.
 */
import { StatusCode } from "@quorate/base";
import type { Call } from "../call/call.ts";
import { failCall, type ServiceErrorCode, statusOf } from "../call/statuses.ts";

/** Errors that only these services return, with etcd's messages. */
const TEXTS = {
  SessionExpired: "mutex: session is expired",
  ElectionNotLeader: "election: not leader",
  ElectionNoLeader: "election: no leader",
  ObserveClosed: "election: observe closed early",
  LeaderMissing: '"leader" field must be provided',
} as const;

type OwnCode = keyof typeof TEXTS;

export type InnerFailure = ServiceErrorCode | OwnCode;

/** Fails a call with the error of an internal request. */
export function failInner(call: Pick<Call<never, unknown>, "fail">, code: InnerFailure): void {
  if (isOwn(code)) call.fail(StatusCode.Unknown, TEXTS[code]);
  // Keep the status of a stopping member, because only that status makes clients try another member.
  else if (code === "Stopped") failCall(call, code);
  // NoMemory keeps its own status code too. etcd has no such error, so no client expects Unknown for it.
  else if (code === "NoMemory") failCall(call, code);
  else call.fail(StatusCode.Unknown, statusOf(code).message);
}

function isOwn(code: InnerFailure): code is OwnCode {
  return Object.hasOwn(TEXTS, code);
}
