/** Gives control's membership code a simulated connection in place of `quorate/client`. */
import { classify } from "@quorate/client";
import type { JoinRuntime } from "@quorate/control";
import type { Connection } from "../client/client-world.ts";

const CALL_TIMEOUT_MS = 3_000;

/** Results arrive through `timers`, so a process that has exited gets none. Without a connection, every call fails. */
export function callThrough(
  via: Connection | undefined,
  timers: JoinRuntime["timers"],
  slackMs = 0,
): JoinRuntime["call"] {
  return (method, request, done) => {
    if (via === undefined)
      return void timers.after(0, () => done({ error: { reason: "Unavailable", message: "down" } }));
    via.unary(method, request, CALL_TIMEOUT_MS + slackMs, (end) =>
      timers.after(0, () => {
        if (end.kind === "ok") return done({ value: end.response });
        done({ error: { reason: classify(method.path, end.status).code, message: end.status.message } });
      }),
    );
  };
}
