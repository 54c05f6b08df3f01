/**
 * Notifies systemd of the member's state, for units with `Type=notify`. Node cannot send datagrams to a unix socket, so
 * this runs `systemd-notify`, which comes with systemd. The unit needs `NotifyAccess=all`, because the message comes
 * from another process. Only this status and the log show that a member waits to start, because an open metrics port
 * would silence the alert QuorateMemberDown.
 */
import { execFile } from "node:child_process";
import { printable, redactText } from "@quorate/flags";
import type { StructuredLogger } from "../log/logger.ts";

/** While the member is starting, it asks systemd at this interval to extend the unit's start timeout. */
const EXTEND_EVERY_MS = 5_000;
/** The length of each extension. It is generous, because a busy machine may send the next request late. */
const EXTEND_BY_MS = 60_000;
/** The time limit for `systemd-notify`. That command itself waits up to 5 s for systemd to read its message. */
const COMMAND_TIMEOUT_MS = 30_000;
/** systemd ignores a message of over 4,096 bytes. */
const MAX_STATUS_LENGTH = 1_000;

export type SystemdHost = {
  readonly logger: StructuredLogger;
  readonly env: NodeJS.ProcessEnv;
  readonly extendEveryMs?: number;
  /** Returns what the program is waiting for. `systemctl status` shows it until the program is ready. */
  readonly status?: () => string;
};

/** Resolves when the message is sent or has failed. */
type Notifier = (what: string) => Promise<void>;

/** Notifies systemd of a slow start, of readiness, and of the stop signal. Returns the result of `starting`. */
export async function notifySystemd<S extends { readonly ready: Promise<void> }>(
  starting: Promise<S>,
  host: SystemdHost,
): Promise<S> {
  if ((host.env["NOTIFY_SOCKET"] ?? "") === "") return starting;
  const say = notifierOf(host);
  const extend = (): void => void say(`EXTEND_TIMEOUT_USEC=${EXTEND_BY_MS * 1_000}`);
  const timer = setInterval(extend, host.extendEveryMs ?? EXTEND_EVERY_MS);
  const clearStatus = showStatus(host, say);
  starting.then(({ ready }) => ready).then(clearStatus, clearStatus);
  try {
    const server = await starting;
    void server.ready.then(() => say("READY=1"));
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => void say("STOPPING=1"));
    return server;
  } finally {
    clearInterval(timer);
  }
}

/** Keeps the unit's status line up to date, and returns a function that clears it. A quick start sends nothing. */
function showStatus({ status = () => "", extendEveryMs = EXTEND_EVERY_MS }: SystemdHost, say: Notifier): () => void {
  let shown = "";
  let sent = Promise.resolve();
  const show = (text: string): void => {
    if (text === shown) return;
    shown = text;
    // The text may quote a peer's response. A line break in it would begin another notification.
    sent = sent.then(() => say(`STATUS=${printable(redactText(shown)).slice(0, MAX_STATUS_LENGTH)}`));
  };
  const timer = setInterval(() => show(status()), extendEveryMs).unref();
  return () => {
    clearInterval(timer);
    show("");
  };
}

/** Returns a function that runs `systemd-notify`. The first failure is logged, and later failures are ignored. */
function notifierOf({ logger, env }: SystemdHost): Notifier {
  let isTold = false;
  return (what) =>
    new Promise((done) => {
      execFile("systemd-notify", [what], { env, timeout: COMMAND_TIMEOUT_MS }, (error) => {
        done();
        // Do not warn if another process killed the command. Stopping a member often also kills its child processes.
        const isStopped = typeof error?.signal === "string" && error.killed !== true;
        if (error === null || isStopped || isTold) return;
        isTold = true;
        logger.warn("cannot notify systemd; the unit should not have Type=notify", { error });
      });
    });
}
