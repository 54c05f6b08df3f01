/** One attempt of a request, on one connection. */

import type { Status, UnaryEnd } from "../ports.ts";
import { ignore } from "../task.ts";
import type { Call } from "./pending-call.ts";
import type { Attempt } from "./repeat.ts";
import type { Route } from "./retries.ts";

export type SendOptions = {
  readonly overtakes?: boolean;
  /**
   * What to do if the client stops using the connection. "cancel" aborts the attempt. A function is only notified, and
   * the attempt continues.
   */
  readonly onLeave?: "cancel" | (() => void);
};

export function send<Req, Res>(
  { deps, method, request, kind, retries, options: { flushes, trace } }: Call<Req, Res>,
  { endpoint, connection, headers }: Route,
  { overtakes = false, onLeave = ignore }: SendOptions,
): Attempt<Res> {
  return (done) => {
    const { slow } = deps.pool;
    const sentMs = slow.sending(method.path, kind === "write", headers);
    let isOver = false;
    let untrack = ignore;
    let offLeave = ignore;
    const finish = (end?: UnaryEnd<Res>): boolean => {
      if (isOver) return false;
      isOver = true;
      untrack();
      offLeave();
      slow.ended(method.path, kind === "write", sentMs, end);
      return true;
    };
    if (trace !== undefined) trace.endpoint = endpoint.url;
    const sent = trace?.traceparent === undefined ? headers : { ...headers, traceparent: trace.traceparent };
    const options = { headers: sent, timeoutMs: retries.remainingMs, overtakes, flushes };
    const cancelCall = connection.channel.unary(method, request, options, (end) => {
      if (!finish(end)) return;
      // With `overtakes` the call used a separate socket, so its response does not prove that the main socket is alive.
      if (end.kind === "ok" && !overtakes) connection.responded();
      done({ value: end });
    });
    if (isOver) return ignore;
    const cancel = (): void => void (finish() && cancelCall());
    untrack = connection.trackCall();
    offLeave = connection.onLeave((status) => {
      if (onLeave !== "cancel") return onLeave();
      cancel();
      done({ value: failedWith(status) });
    });
    return cancel;
  };
}

/** Builds the result of an attempt that the client has given up on. The member may have received the request. */
export function failedWith(status: Status): UnaryEnd<never> {
  return { kind: "failed", status, isUnsent: false };
}
