/** Describes a failed call or a cancelled watch for the member's log. */
import type { Client } from "./call.ts";

export type FailedCall = {
  readonly method: string;
  readonly error: string;
  readonly user: string | undefined;
  readonly address: string | undefined;
  /** Tells apart the clients at one address. It is a secret, and must never be logged. */
  readonly token: string | undefined;
  /** The compacted revision that a cancelled watch needed. */
  readonly revision?: number | undefined;
};

/** Called when a call ends with an error, or the member cancels a watch. */
export type OnCallFailed = (call: FailedCall) => void;

export function failedCallOf(method: string, error: string, { caller, origin, credentials }: Client): FailedCall {
  return { method, error, user: caller.user || undefined, address: origin?.address, token: credentials.token };
}
