/** Keeps the latest log entries of level info and above. /debug/events shows them to users who cannot read the log. */
import { createLogger, LOG_LEVELS, type LogLevel, type StructuredLogger } from "./logger.ts";

const MAX_LINES = 500;
/** Longer lines are truncated. */
const MAX_LINE_LENGTH = 2_000;

export class RecentLogs {
  /** Logs to the wrapped logger, and keeps a copy. */
  readonly logger: StructuredLogger;
  readonly #lines: string[] = [];

  constructor(logger: StructuredLogger, wallMs: () => number) {
    const write = (line: string): void => {
      this.#lines.push(line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}...\n` : line);
      if (this.#lines.length > MAX_LINES) this.#lines.shift();
    };
    this.logger = both(logger, createLogger({ level: "info", format: "console" }, { sink: { write }, wallMs }));
  }

  /** Returns the text for /debug/events, with the newest entry first. */
  describe(): string {
    return this.#lines.toReversed().join("");
  }
}

/** Returns a logger that writes to both loggers. `first` is called last, because it may exit the process. */
function both(first: StructuredLogger, second: StructuredLogger): StructuredLogger {
  const at =
    (level: LogLevel): StructuredLogger[LogLevel] =>
    (line, fields) => {
      second[level](line, fields);
      first[level](line, fields);
    };
  const levels = Object.fromEntries(LOG_LEVELS.map((level) => [level, at(level)])) as Pick<StructuredLogger, LogLevel>;
  return {
    ...levels,
    countRepeat: (line, fields) => first.countRepeat?.(line, fields),
    enabled: (level) => first.enabled(level),
    from: (caller) => both(first.from(caller), second.from(caller)),
    named: (name) => both(first.named(name), second.named(name)),
  };
}
