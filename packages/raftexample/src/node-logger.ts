/** Logs to standard error, with time, level and member on each line. Debug lines need QUORATE_DEBUG to be set. */
import type { Logger } from "@quorate/base";

/** Creates a logger that prefixes each message with `who`. */
export function createStderrLogger(who: string, debug: boolean = process.env["QUORATE_DEBUG"] !== undefined): Logger {
  const write = (level: string, line: string): void => {
    process.stderr.write(`${new Date().toISOString()} ${level} ${who}: ${line}\n`);
  };
  return {
    debug: (line) => {
      if (debug) write("DEBUG", line);
    },
    info: (line) => write("INFO", line),
    warn: (line) => write("WARN", line),
    error: (line) => write("ERROR", line),
  };
}
