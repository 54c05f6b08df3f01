/** What joining needs from the process: a client of the cluster, a timer and a log. */
import { type Task, type Timers, wait } from "@quorate/base";
import type { Method } from "@quorate/proto";
import type { Runtime } from "../ports.ts";

/** `reason` is a code of `quorate/client`. */
export type CallError = { readonly reason: string; readonly message: string };

export type CallResult<T> = { readonly value: T; readonly error?: undefined } | { readonly error: CallError };

export type JoinRuntime = Pick<Runtime, "now" | "logger"> & {
  readonly timers: Pick<Timers, "after">;
  /** Called before each pause, with a description of what the member is waiting for. */
  readonly onWaiting?: ((what: string) => void) | undefined;
  /** Calls one of the endpoints of --join. Calls back exactly once. */
  readonly call: <Req, Res>(method: Method<Req, Res>, request: Req, done: (result: CallResult<Res>) => void) => void;
};

/** Returns true if the cluster has rejected the credentials. */
export function isDenied({ reason }: CallError): boolean {
  return reason === "AuthFailed" || reason === "Unauthenticated" || reason === "PermissionDenied";
}

/** Sends a request to the cluster, for use with `yield*` in a `Task` generator. */
export function callCluster<Req, Res>(
  { call }: JoinRuntime,
  method: Method<Req, Res>,
  request: NoInfer<Req>,
): Task<CallResult<Res>> {
  return wait((done) => call(method, request, done));
}
