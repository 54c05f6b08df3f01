/**
 * Renews a lease. The lease keeps running out while the client waits for a response, so further attempts are sent at a
 * fixed interval, without backoff. The new TTL is counted from the send time of the attempt that succeeds first.
 */

import { LateAttempts } from "./calls/late-attempts.ts";
import type { Call } from "./calls/pending-call.ts";
import type { Attempt } from "./calls/repeat.ts";
import { send } from "./calls/send.ts";
import type { Task } from "./task.ts";

export function renew<Req, Res>(call: Call<Req, Res>, intervalMs: number): Task<Res> {
  const late = new LateAttempts(call);
  return late.repeat((route) => {
    const sentMs = call.deps.host.now();
    // If an earlier renewal on this connection is unanswered, it may be stuck behind large values. Use another socket.
    const sending = send(call, route, { overtakes: late.isWaitingOn(route.connection) });
    const attempt: Attempt<Res> = (done) =>
      sending((result) => {
        if (result.error === undefined && result.value.kind === "ok") call.options.onAnswered?.(sentMs);
        done(result);
      });
    return late.limit(attempt, route, intervalMs);
  });
}
