/** One attempt of a request, on one connection. */
import type { Call } from "./pending-call.ts";
import type { Status, UnaryEnd } from "./ports.ts";
import type { Attempt } from "./repeat.ts";
import type { Route } from "./retries.ts";
import { ignore } from "./task.ts";

export type SendOptions = {
  readonly overtakes?: boolean;
  /** What happens if the client leaves the connection. Unless it is cancelled, the attempt continues there. */
  readonly onLeave?: "cancel" | (() => void);
};

export function send<Req, Res>(
  { deps, method, request, kind, retries }: Call<Req, Res>,
  { connection, headers }: Route,
  { overtakes = false, onLeave = ignore }: SendOptions,
): Attempt<Res> {
  return (done) => {
    const { slow } = deps.pool;
    const sentMs = slow.sending(method.path, kind === "write", headers);
    let isOver = false;
    let untrack = ignore;
    let stay = ignore;
    const finish = (end?: UnaryEnd<Res>): boolean => {
      if (isOver) return false;
      isOver = true;
      untrack();
      stay();
      slow.ended(method.path, kind === "write", sentMs, end);
      return true;
    };
    const options = { headers, timeoutMs: retries.remainingMs, overtakes };
    const cancelCall = connection.channel.unary(method, request, options, (end) => {
      if (!finish(end)) return;
      // A call that overtakes has used another socket, and says nothing about the main one.
      if (end.kind === "ok" && !overtakes) connection.responded();
      done({ value: end });
    });
    if (isOver) return ignore;
    const cancel = (): void => void (finish() && cancelCall());
    untrack = connection.trackCall();
    stay = connection.onLeave((status) => {
      if (onLeave !== "cancel") return onLeave();
      cancel();
      done({ value: failedWith(status) });
    });
    return cancel;
  };
}

/** The end of an attempt that the client no longer waits for. */
export function failedWith(status: Status): UnaryEnd<never> {
  return { kind: "failed", status, isUnsent: false };
}
