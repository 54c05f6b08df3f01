/**
 * Logs failed calls and cancelled watches, at a limited rate and without their keys or tokens. No error needs to be
 * registered: this file lists those that the clients of a healthy cluster get too.
 */
import type { FailedCall, OnCallFailed } from "@quorate/api";
import { type StructuredLogger, WarningLimiter, warnOrCount } from "@quorate/telemetry";
import { FailureStreaks } from "./failure-streaks.ts";

const MAX_LINES = 10;
const PERIOD_MS = 60_000;
/** An error may quote a header, which a stranger has chosen. */
const MAX_ERROR = 240;

/** The errors that a limit causes, each with the flag that sets the limit. */
const LIMITS = [
  [/^etcdserver: too many operations/, "--max-txn-ops"],
  [/^etcdserver: request is too large|^grpc: received message .*larger than max/, "--max-request-bytes"],
] as const;
const DENIALS = /permission denied|user name is empty|invalid auth token/;
/** `status`, the dashboard and health checks try these methods to find out what their user may see. */
const PROBES = /^\/quoratepb\.|\/(?:Status|AuthStatus|MemberList|Alarm)$/;

/** These errors are no sign of trouble, however often they recur. */
const ROUTINE = [
  // These are ordinary results for a client that creates or removes something if necessary.
  /not found|already exist|not granted|not have root role|session is expired|observe closed/,
  // The client has left.
  /^context (?:canceled|deadline exceeded)|^(?:unexpected )?EOF/,
  // An election or a restart causes these. If they last, `status` reports a problem.
  /no leader|not leader|leader changed|request timed out|proposal dropped|not a primary/,
  /server stopped|server is suspended|no connection available|catching up|history ID yet/,
  // A change of the membership is repeated until it is safe.
  /unhealthy cluster|not enough started members|in sync with leader/,
  // Clients try these to find out what a member supports.
  /not supported for learner|not capable|unknown method|RangeStream does not|authentication is not enabled/,
  // Failed logins and the rules of the limits file have warnings of their own.
  /authentication failed|^quorate: (?:rate limit|prefix quota) exceeded/,
];
/** A healthy client gets these now and then, and recovers with a new revision or token. */
const OCCASIONAL = /required revision|invalid auth token|revision of auth store/;

export function refusalLog(logger: StructuredLogger, now: () => number): OnCallFailed {
  const limiter = new WarningLimiter(MAX_LINES, PERIOD_MS);
  const streaks = new FailureStreaks();
  return (call) => {
    if (isRoutine(call) || (OCCASIONAL.test(call.error) && !streaks.persists(call, now()))) return;
    const { method, revision, user, address } = call;
    const error = call.error.slice(0, MAX_ERROR);
    const limit = LIMITS.find(([pattern]) => pattern.test(error))?.[1];
    const [line, fields] = [lineOf(error, limit), { error, limit, method, revision, user, address }];
    const suppressed = limiter.admit(line, fields, now());
    warnOrCount(logger, suppressed !== undefined, line, { ...fields, suppressed });
  };
}

function isRoutine({ method, error }: FailedCall): boolean {
  return PROBES.test(method) || ROUTINE.some((pattern) => pattern.test(error));
}

/** Each line is a kind of warning with its own capacity, so malformed requests cannot displace a denial. */
function lineOf(error: string, limit: string | undefined): string {
  if (limit !== undefined) return "refused a request over a limit";
  return DENIALS.test(error) ? "denied a request" : "a request failed";
}
