/** Handles the signals, uncaught errors and exit code of a member's process. */
import { messageOf } from "@quorate/base";
import type { RunningServer } from "@quorate/server";
import { endBySignal, type NodeLog, StopSignals } from "@quorate/telemetry";

const EXIT_FAILED = 1;
const CALLER = "cli/launch/node-member-process.ts";

/** The process's log and its exit function. `exit` is passed in because only main files may call `process.exit`. */
export type ProcessHost = {
  readonly log: NodeLog;
  readonly exit: (code: number) => never;
  /** Called first on every SIGINT and SIGTERM. */
  readonly onStopRequest?: () => void;
};

/** Go's names for these signals, as they appear in etcd's log. */
const SIGNAL_WORDS = { SIGINT: "interrupt", SIGTERM: "terminated" } as const;

/**
 * Waits for the member to stop, and then ends the process. The exit code is 1 if the member failed, and 0 if it was
 * removed from the cluster. If a signal stopped the member, the process dies from the same signal. A supervisor then
 * sees 128 plus the signal's number.
 */
export async function runToEnd(server: RunningServer, host: ProcessHost, signals: StopSignals): Promise<void> {
  const { log, exit, onStopRequest } = host;
  const logger = log.logger.from(CALLER);
  let received: NodeJS.Signals | undefined;
  signals.onNext((signal) => {
    onStopRequest?.();
    received = signal;
    logger.info("received signal; shutting down", { signal: SIGNAL_WORDS[signal] });
    server.stop();
  });
  const end = await server.ended;
  if (end.kind === "failed") {
    logger.fatal("the member failed and stops", { error: messageOf(end.error) });
    return exit(EXIT_FAILED);
  }
  if (end.kind === "removed")
    logger.warn("the member has been permanently removed from the cluster; it must not be started again");
  log.close();
  if (received === undefined) exit(0);
  else endBySignal(received, exit);
}

/** An uncaught error leaves an unknown state, so the process exits; the next start recovers from the WAL. */
export function failOnUncaught({ log: { logger }, exit }: ProcessHost): void {
  process.on("uncaughtException", (error, origin) => {
    const stacktrace = error instanceof Error ? (error.stack ?? "") : "";
    logger.from(CALLER).fatal("uncaught error; the process ends", { origin, error: messageOf(error), stacktrace });
    exit(EXIT_FAILED);
  });
}

/**
 * Handles SIGINT and SIGTERM. During startup a signal ends the process at once. After `runToEnd` has been called, the
 * first signal stops the member gracefully, and a second signal ends the process at once.
 */
export function exitOnSignals({ log, exit, onStopRequest }: ProcessHost): StopSignals {
  return new StopSignals((signal) => {
    onStopRequest?.();
    log.flush();
    endBySignal(signal, exit);
  });
}
