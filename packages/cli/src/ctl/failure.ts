/** How a client command fails: its exit codes, and messages that say what to do. */
import { messageOf } from "@quorate/base";
import { ClientError, type ClientErrorCode } from "@quorate/client";

export const EXIT = {
  /** The command worked, and the answer is no: no such key, a declined question, an unhealthy cluster. */
  no: 1,
  /** The command line or the input is wrong. Nothing was changed. */
  usage: 2,
  /** No member, or no leader, was available in time. */
  unavailable: 3,
  /** The cluster refused the request, or something else failed. */
  failed: 4,
  /** A write may or may not have been applied. */
  outcomeUnknown: 5,
  /** A lock or a lease was lost. */
  lost: 6,
} as const;

/** Ends a command. With an empty message nothing is printed. */
export class Failure extends Error {
  readonly exitCode: number;

  constructor(message: string, exitCode: number = EXIT.failed) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** A command got too few or too many arguments. */
export class ArgumentCountError extends Failure {}

/** No endpoint could be used. */
export class ConnectFailure extends Failure {
  /** The last error of each endpoint that failed. */
  readonly problems: readonly string[];

  constructor(message: string, problems: readonly string[]) {
    super(message, EXIT.unavailable);
    this.problems = problems;
  }
}

export function usageError(message: string): Failure {
  return new Failure(message, EXIT.usage);
}

const ADVICE: { readonly [Code in ClientErrorCode]?: string } = {
  OutcomeUnknown: "Check the result before you repeat the command.",
  Unavailable: "`quorate status` shows the state of the cluster.",
  Timeout: "Raise --command-timeout, or check the cluster with `quorate status`.",
  Overloaded: "Try again later.",
  RequestTooLarge: "The members' --max-request-bytes limits a request; the default is 1.5 MiB.",
  Compacted: "The revisions before the last compaction are gone. Use a later revision.",
  FutureRevision: "`quorate status` shows the current revision.",
  NoSpace: "`quorate status` says how to free space.",
  Corrupt: "`quorate status` names the damaged member.",
  LeaseNotFound: "The lease has expired or was revoked. `quorate lease list` shows the others.",
  ClusterChanged: "Revisions from before say nothing about the data now. Read it again.",
  ClusterMismatch: "Check --endpoints or ETCDCTL_ENDPOINTS. After a restore, stop the old members.",
  AuthFailed: "Check --user and the password, or ETCDCTL_USER and ETCDCTL_PASSWORD.",
  Unauthenticated: "Auth is enabled: log in with --user NAME, or set ETCDCTL_USER.",
  PermissionDenied: "Log in with --user or --cert as a user whose roles allow this.",
};

const EXIT_CODES: { readonly [Code in ClientErrorCode]?: number } = {
  OutcomeUnknown: EXIT.outcomeUnknown,
  Unavailable: EXIT.unavailable,
  Timeout: EXIT.unavailable,
  Overloaded: EXIT.unavailable,
  InvalidArgument: EXIT.usage,
  LeaseLost: EXIT.lost,
  LockLost: EXIT.lost,
};

export function failureOf(error: unknown): Failure {
  if (error instanceof Failure) return error;
  if (!(error instanceof ClientError)) return new Failure(messageOf(error));
  return new Failure([error.message, ...adviceFor(error)].join("\n"), EXIT_CODES[error.code]);
}

function adviceFor({ code, reason, message }: ClientError): string[] {
  // Exceeding a prefix quota also gives NoSpace. It needs its own advice, as `quorate status` shows no prefix quotas.
  if (code === "NoSpace" && message.includes("prefix quota exceeded"))
    return ["Delete keys under the rule's prefix, or raise its quota in the members' --limits file."];
  return [...new Set([code, reason])].flatMap((one) => ADVICE[one] ?? []);
}

export function hasCode(error: unknown, code: ClientErrorCode): error is ClientError {
  return error instanceof ClientError && error.code === code;
}
