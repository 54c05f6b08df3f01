/** The port through which the core reports what it does, for tracing and metrics. The simulator has no observer. */
import type { ClientError } from "./errors.ts";
import type { Operation } from "./operation.ts";

/** What the attempts of a traced call share with its observer. */
export type CallTrace = {
  readonly traceparent: string | undefined;
  /** The endpoint of the latest attempt. */
  endpoint: string | undefined;
};

export type CallOptions = { readonly isBackground?: boolean | undefined; readonly trace?: CallTrace | undefined };

export interface Observer {
  /** Returns the operation of `start`. If the call is traced, `start` gets the options with `trace`. */
  call<Options extends CallOptions, T>(
    path: string,
    options: Options,
    start: (options: Options) => Operation<T>,
  ): Operation<T>;
  /** Reports a connection attempt. Returns a function for its end, of which only the first call counts. */
  connecting(endpoint: string): (problem?: string) => void;
  retried(path: string, endpoint: string, cause: ClientError): void;
  sessionLost(lease: bigint, cause: ClientError): void;
  watchResumed(endpoint: string, revision: number): void;
}
