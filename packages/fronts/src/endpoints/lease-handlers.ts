/** What other members ask of this one's lease keeper, in the words of the peer handlers. */

import type { LeaseAnswer, LeaseKeeper } from "@quorate/api";
import type { LeaseTimeToLiveResponse } from "@quorate/proto";
import type { HandledServer, LeaseFailure, TimeToLiveResult } from "./handled-server.ts";

export function leaseHandlersOf(keeper: LeaseKeeper): Pick<HandledServer, "renewLease" | "leaseTimeToLive"> {
  return {
    renewLease: (id, done) =>
      keeper.renew(id, (answer) =>
        done(answer.kind === "ok" ? { kind: "renewed", ttlSeconds: answer.value } : failureOf(answer)),
      ),
    leaseTimeToLive: (id, wantsKeys, done) => keeper.timeToLive(id, wantsKeys, (answer) => done(timeToLive(answer))),
  };
}

function failureOf({ code }: Extract<LeaseAnswer<never>, { readonly kind: "failed" }>): LeaseFailure {
  if (code === "LeaseNotFound") return { kind: "missing" };
  return { kind: code === "TimeoutWaitAppliedIndex" ? "late" : "demoted" };
}

function timeToLive(answer: LeaseAnswer<LeaseTimeToLiveResponse>): TimeToLiveResult {
  if (answer.kind !== "ok") return failureOf(answer);
  const { TTL, grantedTTL, keys } = answer.value;
  return { kind: "alive", ttlSeconds: TTL, grantedSeconds: grantedTTL, keys };
}
