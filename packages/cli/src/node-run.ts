/** The process around a running member: signals, uncaught errors and the exit code. */
import { messageOf } from "@quorate/base";
import type { RunningServer } from "@quorate/server";
import { endBySignal, type NodeLog } from "@quorate/telemetry";

const EXIT_FAILED = 1;
const CALLER = "server/node-run.ts";

/** The process's log, and `exit`, which only a main file may implement. */
export type ProcessHost = { readonly log: NodeLog; readonly exit: (code: number) => never };

const SIGNALS = ["SIGINT", "SIGTERM"] as const;
/** As Go prints them. */
const SIGNAL_WORDS = { SIGINT: "interrupt", SIGTERM: "terminated" } as const;

/**
 * Waits for the member to stop, then exits: with 1 if it failed and 0 if it was removed. If a signal stopped it, the
 * process dies from that signal, so that a supervisor sees 128 + its number.
 */
export async function runToEnd(server: RunningServer, host: ProcessHost): Promise<void> {
  const { log, exit } = host;
  const logger = log.logger.from(CALLER);
  const receivedSignal = stopOnSignals(server, host);
  const end = await server.ended;
  if (end.kind === "failed") {
    logger.fatal("the member failed and stops", { error: messageOf(end.error) });
    return exit(EXIT_FAILED);
  }
  if (end.kind === "removed")
    logger.warn("the member has been permanently removed from the cluster; it must not be started again");
  log.close();
  const signal = receivedSignal();
  if (signal === undefined) exit(0);
  else endBySignal(signal, exit);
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
 * A start can wait for its peers indefinitely, and process 1 of a container ignores signals that it does not handle.
 * Returns a function that removes the handlers.
 */
export function exitOnSignals({ log, exit }: ProcessHost): () => void {
  const end = (signal: NodeJS.Signals): void => {
    log.flush();
    endBySignal(signal, exit);
  };
  for (const signal of SIGNALS) process.on(signal, end);
  return () => {
    for (const signal of SIGNALS) process.off(signal, end);
  };
}

/** The first signal stops gracefully, a second one at once. The returned function returns the first signal. */
function stopOnSignals(server: RunningServer, { log, exit }: ProcessHost): () => NodeJS.Signals | undefined {
  let received: NodeJS.Signals | undefined;
  for (const signal of SIGNALS) {
    process.on(signal, () => {
      if (received !== undefined) {
        log.flush();
        endBySignal(signal, exit);
        return;
      }
      received = signal;
      log.logger.from(CALLER).info("received signal; shutting down", { signal: SIGNAL_WORDS[signal] });
      server.stop();
    });
  }
  return () => received;
}
