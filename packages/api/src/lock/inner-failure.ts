/**
 * What calls of locks and elections fail with. etcd makes the requests behind them as a client of its own, and on that way an error loses its
 * status: whatever goes wrong inside reaches the caller as Unknown, with the sentence alone.
 */
import type { Call } from "../call/call.ts";
import { StatusCode } from "../call/status-code.ts";
import { failCall, type ServiceErrorCode, statusOf } from "../call/statuses.ts";

/** What only these services can find wrong, with etcd's sentences. */
const TEXTS = {
  SessionExpired: "mutex: session is expired",
  ElectionNotLeader: "election: not leader",
  ElectionNoLeader: "election: no leader",
  ObserveClosed: "election: observe closed early",
  LeaderMissing: '"leader" field must be provided',
} as const;

type OwnCode = keyof typeof TEXTS;

export type InnerFailure = ServiceErrorCode | OwnCode;

/** Ends a call with what went wrong inside. */
export function failInner(call: Pick<Call<never, unknown>, "fail">, code: InnerFailure): void {
  if (isOwn(code)) call.fail(StatusCode.Unknown, TEXTS[code]);
  // This member goes away: the client should try another one, which it does for this status only.
  else if (code === "Stopped") failCall(call, code);
  // etcd has no such error, so no client expects it to lose its status.
  else if (code === "NoMemory") failCall(call, code);
  else call.fail(StatusCode.Unknown, statusOf(code).message);
}

function isOwn(code: InnerFailure): code is OwnCode {
  return Object.hasOwn(TEXTS, code);
}
