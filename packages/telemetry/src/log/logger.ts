/**
 * Formats structured log entries as etcd's tooling expects them: level, time, logger, caller, message, then the fields
 * in order. Passwords in URLs are redacted, and terminal control characters are escaped. The sink decides where entries
 * go (node-log.ts).
 */
import type { Logger } from "@quorate/base";
import { printable, redactText } from "@quorate/flags";
import type { LogRotation } from "./rotation.ts";

export const LOG_LEVELS = ["debug", "info", "warn", "error", "panic", "fatal"] as const;

export type LogLevel = (typeof LOG_LEVELS)[number];

/**
 * The value of a field. IDs are passed as hex strings, as etcd prints them. A bigint prints in decimal, an error prints
 * its message, and undefined fields are omitted.
 */
export type LogValue = string | number | bigint | boolean | undefined | Error | readonly LogValue[] | LogFields;
export type LogFields = { readonly [name: string]: LogValue };

export type LogFormat = "json" | "console";

export type LogOptions = {
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** stderr, stdout, or paths of files. */
  readonly outputs: readonly string[];
  /** Applies to the outputs that are files. Without it they grow without limit. */
  readonly rotation?: LogRotation;
};

/** A `Logger` with fields. It never throws, and `panic` and `fatal` do not exit the process. */
export interface StructuredLogger extends Logger {
  debug(line: string, fields?: LogFields): void;
  info(line: string, fields?: LogFields): void;
  warn(line: string, fields?: LogFields): void;
  error(line: string, fields?: LogFields): void;
  panic(line: string, fields?: LogFields): void;
  /** Written synchronously, so the process may exit right after. */
  fatal(line: string, fields?: LogFields): void;
  /** Notes a warning that is left out of the log as a repeat. Only a logger that counts warnings has this method. */
  countRepeat?(line: string, fields?: LogFields): void;
  /** Whether this level is logged. Check it before computing expensive fields. */
  enabled(level: LogLevel): boolean;
  /** Returns a logger with another "caller", the source file of the entries. */
  from(caller: string): StructuredLogger;
  /** Returns a logger with this "logger" name, such as etcd's "raft". */
  named(name: string): StructuredLogger;
}

/** Where lines go. */
export type LogSink = {
  /** Receives a formatted line with its newline. Must not throw. An `urgent` line is written before this returns. */
  readonly write: (line: string, urgent: boolean) => void;
};

export type LoggerDeps = { readonly sink: LogSink; readonly wallMs: () => number };

/** The "caller" and "logger" of an entry. */
type Origin = { readonly caller: string; readonly logger: string };

export function createLogger(options: Pick<LogOptions, "level" | "format">, deps: LoggerDeps): StructuredLogger {
  return loggerFor({ caller: "server", logger: "" }, options, deps);
}

function loggerFor(origin: Origin, options: Pick<LogOptions, "level" | "format">, deps: LoggerDeps): StructuredLogger {
  const floor = LOG_LEVELS.indexOf(options.level);
  const format = options.format === "json" ? formatJson : formatConsole;
  const enabled = (level: LogLevel): boolean => LOG_LEVELS.indexOf(level) >= floor;
  const at =
    (level: LogLevel, urgent: boolean) =>
    (line: string, fields?: LogFields): void => {
      if (!enabled(level)) return;
      deps.sink.write(`${format({ level, ms: deps.wallMs(), origin, line, fields })}\n`, urgent);
    };
  return {
    debug: at("debug", false),
    info: at("info", false),
    warn: at("warn", false),
    error: at("error", true),
    panic: at("panic", true),
    fatal: at("fatal", true),
    enabled,
    from: (caller) => loggerFor({ ...origin, caller }, options, deps),
    named: (name) =>
      loggerFor({ ...origin, logger: origin.logger === "" ? name : `${origin.logger}.${name}` }, options, deps),
  };
}

type LogEntry = {
  readonly level: LogLevel;
  readonly ms: number;
  readonly origin: Origin;
  readonly line: string;
  readonly fields: LogFields | undefined;
};

function formatJson({ level, ms, origin, line, fields }: LogEntry): string {
  const name = origin.logger === "" ? "" : `,"logger":${JSON.stringify(origin.logger)}`;
  const head = `{"level":"${level}","ts":"${formatTime(ms)}"${name},"caller":${JSON.stringify(origin.caller)}`;
  return `${head},"msg":${quoted(line)}${members(fields, ",", ":")}}`;
}

/** zap's console form: tab separated, the fields as one JSON object with spaces. */
function formatConsole({ level, ms, origin, line, fields }: LogEntry): string {
  const name = origin.logger === "" ? "" : `${origin.logger}\t`;
  const rest = members(fields, ", ", ": ").replace(/^, /, "");
  const plain = printable(redactText(line));
  return `${formatTime(ms)}\t${level}\t${name}${origin.caller}\t${plain}${rest === "" ? "" : `\t{${rest}}`}`;
}

/** Go's layout 2006-01-02T15:04:05.000000Z0700, in UTC. With a millisecond clock the last three digits are 0. */
function formatTime(ms: number): string {
  const whole = Math.floor(ms);
  const micros = Math.floor((ms - whole) * 1_000);
  return `${new Date(whole).toISOString().slice(0, -1)}${String(micros).padStart(3, "0")}Z`;
}

/** Formats the fields as JSON name-value pairs, with `separator` before each pair. */
function members(fields: LogFields | undefined, separator: string, colon: string): string {
  if (fields === undefined) return "";
  let text = "";
  for (const [name, value] of Object.entries(fields)) {
    if (value !== undefined) text += `${separator}${quoted(name)}${colon}${valueText(value, 0)}`;
  }
  return text;
}

function quoted(text: string): string {
  return printable(JSON.stringify(redactText(text)));
}

/** Deeper values are truncated, which keeps fields readable and ends cycles. */
const MAX_DEPTH = 8;

/** Formats a field's value as JSON. */
export function valueText(value: LogValue, depth: number): string {
  if (depth > MAX_DEPTH) return '"..."';
  switch (typeof value) {
    case "string":
      return quoted(value);
    case "number":
      // JSON has no NaN or Infinity; zap writes them as strings.
      return Number.isFinite(value) ? `${value}` : JSON.stringify(`${value}`);
    case "bigint":
    case "boolean":
      return `${value}`;
    case "object":
      return objectText(value, depth);
    default:
      return "null";
  }
}

function objectText(value: Error | readonly LogValue[] | LogFields, depth: number): string {
  if (value instanceof Error) return quoted(value.message);
  if (isList(value)) return `[${value.map((one) => valueText(one, depth + 1)).join(",")}]`;
  const parts: string[] = [];
  for (const [name, member] of Object.entries(value)) {
    if (member !== undefined) parts.push(`${quoted(name)}:${valueText(member, depth + 1)}`);
  }
  return `{${parts.join(",")}}`;
}

function isList(value: readonly LogValue[] | LogFields): value is readonly LogValue[] {
  return Array.isArray(value);
}
