/**
 * Renews a lease. The lease runs out while the client waits, so further attempts follow at a fixed interval, and the
 * first success counts. The lease then lasts from the time at which that attempt was sent.
 */

import { LateAttempts } from "./late-attempts.ts";
import type { Call } from "./pending-call.ts";
import type { Attempt } from "./repeat.ts";
import { send } from "./send.ts";
import type { Task } from "./task.ts";

export function renew<Req, Res>(call: Call<Req, Res>, intervalMs: number): Task<Res> {
  const late = new LateAttempts(call);
  return late.repeat((route) => {
    const sentMs = call.deps.host.now();
    // An earlier attempt on this connection may be waiting behind large values, and this one would too.
    const sending = send(call, route, { overtakes: late.isWaitingOn(route.connection) });
    const attempt: Attempt<Res> = (done) =>
      sending((result) => {
        if (result.error === undefined && result.value.kind === "ok") call.options.onAnswered?.(sentMs);
        done(result);
      });
    return late.limit(attempt, route, intervalMs);
  });
}
