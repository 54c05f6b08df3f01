/**
 * Notifies systemd of the member's state, for units with `Type=notify`. Node cannot send datagrams to a unix socket, so
 * this runs `systemd-notify`, which comes with systemd. The unit needs `NotifyAccess=all`, because the message comes
 * from another process.
 */
import { execFile } from "node:child_process";
import type { StructuredLogger } from "../log/logger.ts";

/** While the member is starting, it asks systemd at this interval to extend the unit's start timeout. */
const EXTEND_EVERY_MS = 5_000;
/** The length of each extension. It is generous, because a busy machine may send the next request late. */
const EXTEND_BY_MS = 60_000;
/** The time limit for `systemd-notify`. That command itself waits up to 5 s for systemd to read its message. */
const COMMAND_TIMEOUT_MS = 30_000;

export type SystemdHost = {
  readonly logger: StructuredLogger;
  readonly env: NodeJS.ProcessEnv;
  readonly extendEveryMs?: number;
};

/** Notifies systemd of a slow start, of readiness, and of the stop signal. Returns the result of `starting`. */
export async function notifySystemd<S extends { readonly ready: Promise<void> }>(
  starting: Promise<S>,
  host: SystemdHost,
): Promise<S> {
  if ((host.env["NOTIFY_SOCKET"] ?? "") === "") return starting;
  const say = notifierOf(host);
  const extend = (): void => say(`EXTEND_TIMEOUT_USEC=${EXTEND_BY_MS * 1_000}`);
  const timer = setInterval(extend, host.extendEveryMs ?? EXTEND_EVERY_MS);
  try {
    const server = await starting;
    void server.ready.then(() => say("READY=1"));
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => say("STOPPING=1"));
    return server;
  } finally {
    clearInterval(timer);
  }
}

/** Returns a function that runs `systemd-notify`. The first failure is logged, and later failures are ignored. */
function notifierOf({ logger, env }: SystemdHost): (what: string) => void {
  let isTold = false;
  return (what) => {
    execFile("systemd-notify", [what], { env, timeout: COMMAND_TIMEOUT_MS }, (error) => {
      // Do not warn if another process killed the command. Stopping a member often also kills its child processes.
      const isStopped = typeof error?.signal === "string" && error.killed !== true;
      if (error === null || isStopped || isTold) return;
      isTold = true;
      logger.warn("cannot notify systemd; the unit should not have Type=notify", { error });
    });
  };
}
