/**
 * Writes the log to standard error, standard output and files. The lines of one event loop turn are batched into one
 * write, but an urgent line flushes the batch at once. Writing never throws.
 *
 * A full pipe never blocks the process for long. Its lines wait in a bounded backlog. Lines that do not fit are
 * dropped, and their number is logged later. Writes to a terminal or a socket do block, as in etcd.
 */
import { closeSync, constants, fstatSync, openSync, writeSync } from "node:fs";

import { CodedError, messageOf } from "@quorate/base";
import { createLogger, type LogOptions, type LogSink, type StructuredLogger } from "./logger.ts";
import { RotatingFile } from "./node-rotating-file.ts";
import type { LogRotation } from "./rotation.ts";

/** The most bytes that are buffered while the log's reader is slow. Further lines are dropped. */
const MAX_BACKLOG_BYTES = 1024 * 1024;
/** Once this much is buffered, it is written without waiting for the end of the event loop's turn. */
const FLUSH_BYTES = 64 * 1024;
/** How long a line of level error or above waits for a full pipe, and the interval between attempts. */
const URGENT_WAIT_MS = 500;
const URGENT_RETRY_MS = 10;
/** The delay before a write to a full pipe is retried. */
const RETRY_MS = 50;

export type NodeLog = {
  readonly logger: StructuredLogger;
  /** Writes the buffered lines, as far as the readers accept them. Call it before the process exits. */
  readonly flush: () => void;
  /** Flushes and closes the files. */
  readonly close: () => void;
};

export type LogOpenError = { readonly code: "LogOpenFailed"; readonly path: string };

/** Opens every output. Throws `LogOpenFailed` if a file cannot be opened. */
export function openLog(options: LogOptions): NodeLog {
  const outputs: LogOutput[] = [];
  for (const target of options.outputs) {
    try {
      outputs.push(new LogOutput(target, options.rotation));
    } catch (error) {
      for (const output of outputs) output.close();
      throw new CodedError<LogOpenError>(
        `the log ${target} cannot be opened: ${messageOf(error)}`,
        { code: "LogOpenFailed", path: target },
        error,
      );
    }
  }
  const flush = (): void => {
    for (const output of outputs) output.flush(URGENT_WAIT_MS);
  };
  const sink: LogSink = {
    write: (line, urgent) => {
      for (const output of outputs) output.write(line, urgent);
    },
  };
  process.on("exit", flush);
  return {
    logger: createLogger(options, { sink, wallMs: Date.now }),
    flush,
    close: () => {
      process.off("exit", flush);
      for (const output of outputs) output.close();
    },
  };
}

/** Where bytes go. */
type LogTarget = {
  /**
   * Returns the number of bytes written.
   * @throws EAGAIN if the target is full.
   */
  readonly write: (bytes: Uint8Array) => number;
  readonly close: () => void;
};

/** One target and its backlog. #pendingBytes approximates the size of #pending, at one byte per character. */
class LogOutput {
  readonly #target: LogTarget;
  #pending: string[] = [];
  #pendingBytes = 0;
  /** The remainder of a short write, which goes out before #pending. */
  #rest: Buffer | undefined;
  #dropped = 0;
  #scheduled = false;
  #retry: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(target: string, rotation: LogRotation | undefined) {
    const standard = target === "stderr" ? 2 : target === "stdout" ? 1 : undefined;
    if (standard !== undefined) this.#target = standardTarget(standard);
    else if (rotation === undefined) this.#target = descriptorTarget(openFile(target), true);
    // A rotation failure is written as plain text, because this layer has no logger to format it.
    else {
      const onFailure = (why: string): void => this.write(`${why}\n`, false);
      this.#target = new RotatingFile(target, rotation, { wallMs: Date.now, onFailure });
    }
  }

  write(line: string, urgent: boolean): void {
    if (this.#closed) return;
    if (this.#pendingBytes + (this.#rest?.length ?? 0) > MAX_BACKLOG_BYTES) {
      this.#dropped++;
      if (urgent) this.flush(URGENT_WAIT_MS);
      return;
    }
    this.#pending.push(line);
    this.#pendingBytes += line.length;
    if (urgent) this.flush(URGENT_WAIT_MS);
    else if (this.#pendingBytes > FLUSH_BYTES) this.flush(0);
    else this.#schedule();
  }

  /** Writes the backlog. If the reader accepts nothing, retries for `waitMs` and then leaves the rest to a timer. */
  flush(waitMs: number): void {
    for (let waited = 0; !this.#closed && !this.#writeAll(); waited += URGENT_RETRY_MS) {
      if (waited >= waitMs) {
        this.#retryLater();
        return;
      }
      pause(URGENT_RETRY_MS);
    }
  }

  close(): void {
    if (this.#closed) return;
    this.flush(URGENT_WAIT_MS);
    this.#closed = true;
    clearTimeout(this.#retry);
    this.#target.close();
  }

  #schedule(): void {
    if (this.#scheduled || this.#retry !== undefined) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.flush(0);
    });
  }

  #retryLater(): void {
    if (this.#retry !== undefined) return;
    this.#retry = setTimeout(() => {
      this.#retry = undefined;
      this.flush(0);
    }, RETRY_MS);
    this.#retry.unref();
  }

  /** Writes the buffered lines. Returns false if some remain because the output is full. */
  #writeAll(): boolean {
    while (this.#rest !== undefined || this.#pending.length > 0) {
      const bytes = this.#rest ?? this.#takePending();
      try {
        const written = this.#target.write(bytes);
        this.#rest = written < bytes.length ? bytes.subarray(written) : undefined;
      } catch (error) {
        if (isCode(error, "EAGAIN")) {
          this.#rest = bytes;
          return false;
        }
        // The disk may be full or the pipe closed. Drop the lines, because a logging failure must not stop the member.
        this.#rest = undefined;
        this.#dropped++;
      }
    }
    return true;
  }

  #takePending(): Buffer {
    const lines = this.#pending;
    if (this.#dropped > 0) lines.push(`${this.#dropped} log lines were dropped: the log could not be written\n`);
    this.#dropped = 0;
    this.#pending = [];
    this.#pendingBytes = 0;
    return Buffer.from(lines.join(""), "utf8");
  }
}

function standardTarget(fd: number): LogTarget {
  const own = reopenPipe(fd);
  return descriptorTarget(own ?? fd, own !== undefined);
}

/** @param isOwn whether to close the descriptor with the log. */
function descriptorTarget(fd: number, isOwn: boolean): LogTarget {
  return {
    write: (bytes) => writeSync(fd, bytes),
    close: () => {
      if (isOwn) closeSync(fd);
    },
  };
}

/** Opens a log file with the default permissions, as etcd does, so that log collectors can read it. */
function openFile(path: string): number {
  return openSync(path, "a");
}

function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function isCode(error: unknown, code: string): boolean {
  return error instanceof Error && (error as { code?: unknown }).code === code;
}

/**
 * Reopens the pipe of a standard stream in non-blocking mode. This works only on Linux. The mode applies only to the
 * new descriptor, so other processes that share the pipe are not affected. Returns undefined if `fd` is not a pipe or
 * cannot be reopened. The caller must then use blocking writes.
 * @param descriptors the directory in which the system lists open descriptors.
 */
export function reopenPipe(fd: number, descriptors = "/proc/self/fd"): number | undefined {
  try {
    if (!fstatSync(fd).isFIFO()) return undefined;
    return openSync(`${descriptors}/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK);
  } catch {
    return undefined;
  }
}
