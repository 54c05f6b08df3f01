/** The events that the client publishes on `node:diagnostics_channel`. They hold no key, value or password. */
import type { ClientError, ClientErrorCode } from "../core/errors.ts";

/**
 * The context of the tracing channel `quorate:call`. It covers one request with all its retries. Watches and downloads
 * are not requests.
 */
export type CallEvent = {
  /** The gRPC method, such as `Put` or `LeaseGrant`. */
  readonly method: string;
  /** True for the client's own requests: renewals of leases, reads of the member list, and those of a worker. */
  readonly isBackground: boolean;
  /** The endpoint of the last attempt. It and the further fields are set when the call ends. */
  endpoint?: string | undefined;
  outcome?: "ok" | ClientErrorCode;
  error?: ClientError;
};

/** The context of the tracing channel `quorate:connect`. A connection counts as open once the member has responded. */
export type ConnectEvent = { readonly endpoint: string; outcome?: "ok" | "Unavailable"; error?: ClientError };

/** The context of the tracing channel `quorate:job`. It covers one call of a worker's handler. */
export type JobEvent = {
  /** The queue's name, with its namespace. */
  readonly queue: string;
  readonly id: string;
  readonly attempt: number;
  /** `interrupted` means that the attempt has timed out, the job was lost or released, or the worker was closed. */
  outcome?: "ok" | "failed" | "postponed" | "interrupted";
  /** It names only the outcome, because the handler's error may contain the job's value. */
  error?: Error;
};

/** The message of the channel `quorate:retry`. `endpoint` is where the previous attempt has failed. */
export type RetryEvent = { readonly method: string; readonly endpoint: string; readonly cause: ClientErrorCode };

/** The message of the channel `quorate:session:lost`, for the lease of a session, lock, registration or job. */
export type SessionLostEvent = { readonly lease: bigint; readonly cause: ClientErrorCode };

/** The message of the channel `quorate:watch:resume`. The watch continues after `revision`. */
export type WatchResumeEvent = { readonly endpoint: string; readonly revision: number };
