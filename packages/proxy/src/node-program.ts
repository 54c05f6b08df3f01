/** Runs the gateway or the gRPC proxy, from its parsed command line to the signal that stops it. */
import { messageOf, unreachable } from "@quorate/base";
import { errorText, redactCommandLine } from "@quorate/flags";
import { endBySignal, notifySystemd, openLog, StopSignals, type StructuredLogger } from "@quorate/telemetry";
import type { StartCommand } from "./start-command.ts";

export type RunningProxy = {
  readonly ready: Promise<void>;
  /** Stops gracefully. */
  readonly stop?: () => Promise<void>;
};

export type ProxyProgram<R> = {
  /** The `caller` field of log lines. */
  readonly caller: string;
  readonly start: (request: R, logger: StructuredLogger) => Promise<RunningProxy>;
  /** Exits the process. It is passed in because only a program's main file may call `process.exit`. */
  readonly exit: (code: number) => never;
};

const EXIT_FAILED = 1;

export async function runProxy<R>(command: StartCommand<R>, { caller, start, exit }: ProxyProgram<R>): Promise<void> {
  switch (command.kind) {
    case "print":
      process.stdout.write(command.text);
      return;
    case "refuse":
      fail(command.problem);
      return;
    case "start": {
      const log = openLog({ level: command.logLevel ?? "info", format: "json", outputs: ["stderr"] });
      const logger = log.logger.from(caller);
      const signals = new StopSignals((signal) => endBySignal(signal, exit));
      logger.info("Running: ", { args: redactCommandLine(process.argv.slice(1)) });
      try {
        const { stop } = await notifySystemd(start(command.request, logger), { logger, env: process.env });
        if (stop !== undefined) signals.onNext((signal) => void stop().finally(() => endBySignal(signal, exit)));
      } catch (error) {
        fail(messageOf(error));
        exit(EXIT_FAILED);
      }
      return;
    }
    default:
      unreachable(command);
  }
}

function fail(problem: string): void {
  process.stderr.write(errorText(problem));
  process.exitCode = EXIT_FAILED;
}
