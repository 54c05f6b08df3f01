/** A program that stands in front of a cluster, from what its command line asks for to the signal that ends it. */
import { messageOf, unreachable } from "@quorate/base";
import { errorText, redactCommandLine } from "@quorate/flags";
import { endBySignal, type LogLevel, openLog, type StructuredLogger, tellSystemd } from "@quorate/telemetry";

export type FrontCommand<R> =
  | { readonly kind: "print"; readonly text: string }
  | { readonly kind: "refuse"; readonly problem: string }
  | { readonly kind: "start"; readonly request: R; readonly logLevel?: LogLevel };

export type RunningFront = {
  readonly ready: Promise<void>;
  /** Lets what is open come to its end. */
  readonly stop?: () => Promise<void>;
};

export type FrontProgram<R> = {
  /** The file that speaks in the log. */
  readonly caller: string;
  readonly start: (request: R, logger: StructuredLogger) => Promise<RunningFront>;
  /** Ends the process, which is the main file's to do. */
  readonly exit: (code: number) => never;
};

const EXIT_FAILED = 1;

export async function runFront<R>(command: FrontCommand<R>, { caller, start, exit }: FrontProgram<R>): Promise<void> {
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
      logger.info("Running: ", { args: redactCommandLine(process.argv.slice(1)) });
      try {
        endOnSignals(await tellSystemd(start(command.request, logger), { logger, env: process.env }), exit);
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

/** The first signal stops gracefully, a second one at once. */
function endOnSignals({ stop = () => Promise.resolve() }: RunningFront, exit: (code: number) => never): void {
  let isStopping = false;
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    const end = (): void => endBySignal(signal, exit);
    process.on(signal, () => {
      if (isStopping) return end();
      isStopping = true;
      void stop().finally(end);
    });
  }
}

function fail(problem: string): void {
  process.stderr.write(errorText(problem));
  process.exitCode = EXIT_FAILED;
}
