/** The errors with which the calls of a replica fail if they are aborted, or the replica stops. */
import { messageOf } from "@quorate/base";
import { unlessAborted } from "../abort.ts";
import { ReplicaError } from "../errors.ts";
import type { ChangeError } from "../membership/pending-changes.ts";

const MAY_TAKE_EFFECT = "the change may still take effect";

/** The error includes the replica's failure, if any, because the program may not await `ended`. */
export function stopped(message: string, failure: Error | undefined): ReplicaError {
  return new ReplicaError("Stopped", failure === undefined ? message : `${message}: ${messageOf(failure)}`, failure);
}

export function aborted(reason: unknown): ReplicaError {
  return new ReplicaError("Aborted", "the signal was aborted", reason);
}

export async function awaitChange(change: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  const unknown = (): ReplicaError => new ReplicaError("OutcomeUnknown", `the signal was aborted; ${MAY_TAKE_EFFECT}`);
  await unlessAborted(change, signal, unknown).catch((error: ChangeError | ReplicaError) => {
    throw changeError(error);
  });
}

/**
 * Converts the error of a membership change. After a timeout or a stop, the change may already be in the log, so the
 * error becomes `OutcomeUnknown`.
 */
function changeError(error: ChangeError | ReplicaError): ReplicaError {
  if (error instanceof ReplicaError) return error;
  if (error.code === "Refused" || error.code === "Busy") return new ReplicaError(error.code, error.message, error);
  const why = error.code === "Stopped" ? "this replica is stopping" : "the change timed out";
  return new ReplicaError("OutcomeUnknown", `${why}; ${MAY_TAKE_EFFECT}`, error);
}
