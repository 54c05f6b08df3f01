/** How etcdctl fails: its exit codes, and the texts that scripts look for. */
import { messageOf } from "@quorate/base";
import { ClientError } from "@quorate/client";
import { ArgumentCountError, EXIT, Failure, hasCode } from "../failure.ts";

export const ETCDCTL_EXIT = {
  error: 1,
  badConnection: 2,
  invalidInput: 3,
  badFeature: 4,
  interrupted: 5,
  badArguments: 128,
} as const;

export const DEADLINE_EXCEEDED = "context deadline exceeded";

/** A failure that already has one of etcdctl's exit codes, and needs no translation. */
export class Exit extends Failure {}

/** Returns etcdctl's text for an error: the server's message, or "context deadline exceeded" if nothing responded. */
export function reasonOf(error: unknown): string {
  if (hasCode(error, "OutcomeUnknown")) return reasonOf(error.cause);
  const message = messageOf(error);
  // Keep only the first line, because our client appends advice that etcdctl does not print.
  if (hasCode(error, "NoSpace")) return message.split("\n", 1).join();
  const isSilence =
    error instanceof ClientError
      ? (error.code === "Timeout" || error.code === "Unavailable") && !message.startsWith("etcdserver:")
      : error instanceof Failure && !(error instanceof Exit) && error.exitCode === EXIT.unavailable;
  return isSilence ? DEADLINE_EXCEEDED : message;
}

/** Returns a `catch` handler that fails the command with `code`. `describe` turns the error's text into the message. */
export function exitWith(code: number, describe = (reason: string): string => reason): (error: unknown) => never {
  return (error) => {
    throw isSignalOrClosedPipe(error) || hasCode(error, "Aborted") ? error : new Exit(describe(reasonOf(error)), code);
  };
}

/**
 * Translates a command's error into etcdctl's message and exit code. An unreachable cluster counts as a bad connection
 * only if the user logs in, because only then does etcdctl connect before its first request.
 */
export function etcdctlFailureOf(error: unknown, hasLogin: boolean): unknown {
  if (error instanceof Exit || isSignalOrClosedPipe(error) || hasCode(error, "Aborted")) return error;
  const code = error instanceof Failure ? error.exitCode : undefined;
  const reason = reasonOf(error);
  if (code === EXIT.usage) return new Exit(reason, ETCDCTL_EXIT.badArguments);
  const isLogin = hasCode(error, "AuthFailed") || (hasLogin && code === EXIT.unavailable);
  const message = reason === DEADLINE_EXCEEDED ? `${reason}\n${messageOf(error)}` : reason;
  return new Exit(message, isLogin ? ETCDCTL_EXIT.badConnection : ETCDCTL_EXIT.error);
}

/** The exit code for a command line, or a variable, that cannot be read. */
export function etcdctlUsageCode(failure: Failure): number {
  return failure instanceof ArgumentCountError ? ETCDCTL_EXIT.badArguments : ETCDCTL_EXIT.error;
}

function isSignalOrClosedPipe(error: unknown): boolean {
  return error instanceof Failure && (error.exitCode === 0 || error.exitCode > 128);
}
