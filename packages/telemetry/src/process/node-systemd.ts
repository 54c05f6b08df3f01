/**
 * Tells systemd how the member of this process is, where its unit has `Type=notify`. That is a datagram to a unix socket, which Node cannot send;
 * the command `systemd-notify` is there wherever systemd is. The unit needs `NotifyAccess=all`, for the message comes from another process.
 */
import { execFile } from "node:child_process";
import type { StructuredLogger } from "../log/logger.ts";

/** A start that takes longer says so, again and again. */
const EXTEND_EVERY_MS = 5_000;
/** How long systemd waits from then on, beyond what its unit says. Little would do, but a busy machine is late with everything. */
const EXTEND_BY_MS = 60_000;
/** The command waits 5 s until systemd has read what it says. */
const COMMAND_TIMEOUT_MS = 30_000;

export type SystemdHost = {
  readonly logger: StructuredLogger;
  readonly env: NodeJS.ProcessEnv;
  readonly extendEveryMs?: number;
};

/** @returns what `starting` does. Systemd hears of a long start, of the member that serves, and of the signal that stops it. */
export async function tellSystemd<S extends { readonly ready: Promise<void> }>(
  starting: Promise<S>,
  host: SystemdHost,
): Promise<S> {
  if ((host.env["NOTIFY_SOCKET"] ?? "") === "") return starting;
  const say = speakerOf(host);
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

/** A member does its work whether systemd hears of it or not. */
function speakerOf({ logger, env }: SystemdHost): (what: string) => void {
  let isTold = false;
  return (what) => {
    execFile("systemd-notify", [what], { env, timeout: COMMAND_TIMEOUT_MS }, (error) => {
      // Whoever stops a member often stops with it what it has started.
      const isStopped = typeof error?.signal === "string" && error.killed !== true;
      if (error === null || isStopped || isTold) return;
      isTold = true;
      logger.warn("cannot tell systemd how the member is; its unit should not have Type=notify", { error });
    });
  };
}
