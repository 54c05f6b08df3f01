/**
 * The targets to which the audit log's thread writes. A target is either a regular file with rotation, or a stream such
 * as a pipe. Streams are written in non-blocking mode, because a thread that is stuck in a write would keep the process
 * from exiting.
 */
import {
  closeSync,
  constants,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readSync,
  realpathSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { platformOf } from "@quorate/base";
import { type LogRotation, RotatingFile } from "@quorate/telemetry";

const NEW_LINE = 0x0a;
/**
 * Writes to a pipe are atomic up to this size, so they do not interleave with other output such as the member's log.
 */
const PIPE_BUF = 4_096;
const STDOUT = 1;

export interface AuditTarget {
  /**
   * Writes some of `lines`, starting at `offset`. Returns the offset of the first unwritten byte.
   * @throws EAGAIN if a stream is full.
   */
  write(lines: Buffer, offset: number): number;
  sync(): void;
  close(): Promise<void>;
}

export type TargetOptions = { readonly path: string; readonly rotation: LogRotation };

/**
 * Opens the audit log's file or stream. A named pipe need not have a reader yet.
 * @throws if the target cannot be opened.
 */
export function openTarget({ path, rotation }: TargetOptions, warn: (why: string) => void): AuditTarget {
  if (path === "-" || path === "/dev/stdout") return new StreamTarget(openStdout);
  const found = statSync(path, { throwIfNoEntry: false });
  // A path such as /dev/fd/3 names an open descriptor and cannot be rotated, so it is treated as a stream.
  if (found === undefined || (found.isFile() && !/^\/(proc|dev\/(fd|std))/.test(path))) {
    return new FileTarget(found === undefined ? path : realpathSync(path), rotation, warn);
  }
  return new StreamTarget(() => openStream(path), found.isFIFO());
}

class FileTarget implements AuditTarget {
  readonly #path: string;
  readonly #open: () => RotatingFile;
  #file: RotatingFile;
  /** The file's inode and size after the last write, to detect changes by other programs. */
  #known: { readonly ino: number; readonly size: number };
  /** Whether the file ends in an incomplete line, so that the next write must begin with a newline. */
  #isTorn: boolean;
  /** The inode of the last file whose directory entry was synced. */
  #syncedIno = -1;

  constructor(path: string, rotation: LogRotation, onFailure: (why: string) => void) {
    this.#path = path;
    this.#open = () => {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      return new RotatingFile(path, rotation, { wallMs: Date.now, onFailure });
    };
    this.#file = this.#open();
    this.#known = fstatSync(this.#file.fd);
    this.#isTorn = isTorn(path, this.#known.size);
  }

  write(lines: Buffer, offset: number): number {
    // If the file was replaced in the middle of a line, go back and write that whole line to the new file.
    if (this.#reopenIfChanged() && offset > 0) return lines.lastIndexOf(NEW_LINE, offset - 1) + 1;
    if (this.#isTorn) writeSync(this.#file.fd, "\n");
    this.#isTorn = false;
    const written = this.#file.write(lines.subarray(offset));
    const { ino, size } = this.#known;
    this.#known = this.#file.size === size + written ? { ino, size: size + written } : fstatSync(this.#file.fd);
    return offset + written;
  }

  sync(): void {
    fdatasyncSync(this.#file.fd);
    if (this.#syncedIno === this.#known.ino || !platformOf(process.platform).syncsReadHandles) return;
    withFile(dirname(this.#path), fsyncSync);
    this.#syncedIno = this.#known.ino;
  }

  close(): Promise<void> {
    this.#file.close();
    return this.#file.cleaned();
  }

  /** Reopens the file and returns true if another program, such as logrotate, has moved, removed or truncated it. */
  #reopenIfChanged(): boolean {
    const found = statSync(this.#path, { throwIfNoEntry: false });
    if (found?.ino === this.#known.ino && found.size >= this.#known.size) return false;
    const next = this.#open();
    this.#file.close();
    this.#file = next;
    this.#known = fstatSync(next.fd);
    this.#isTorn = isTorn(this.#path, this.#known.size);
    return true;
  }
}

class StreamTarget implements AuditTarget {
  readonly #open: () => number;
  #fd: number | undefined;

  constructor(open: () => number, isNamedPipe = false) {
    this.#open = open;
    try {
      this.#fd = open();
    } catch (error) {
      if (!isNamedPipe || (error as NodeJS.ErrnoException).code !== "ENXIO") throw error;
    }
  }

  write(lines: Buffer, offset: number): number {
    this.#fd ??= this.#open();
    const lastEnd = lines.lastIndexOf(NEW_LINE, offset + PIPE_BUF - 1);
    const end = (lastEnd >= offset ? lastEnd : lines.indexOf(NEW_LINE, offset)) + 1;
    return offset + writeSync(this.#fd, lines, offset, end - offset);
  }

  /** Syncs only if the stream is really a regular file, as when standard output is redirected. */
  sync(): void {
    if (this.#fd !== undefined && fstatSync(this.#fd).isFile()) fdatasyncSync(this.#fd);
  }

  async close(): Promise<void> {
    if (this.#fd !== undefined && this.#fd !== STDOUT) closeSync(this.#fd);
  }
}

function openStream(path: string): number {
  return openSync(path, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK | constants.O_NOCTTY);
}

/**
 * Returns a non-blocking descriptor for standard output, if possible. On Linux, a pipe or terminal is reopened in
 * non-blocking mode. If standard output is a socket, the main thread has already made the socket non-blocking.
 */
function openStdout(): number {
  const stats = fstatSync(STDOUT);
  try {
    return stats.isFIFO() || stats.isCharacterDevice() ? openStream(`/proc/self/fd/${STDOUT}`) : STDOUT;
  } catch {
    return STDOUT;
  }
}

/**
 * Whether a file ends in an incomplete line. An unreadable file counts as torn, because an extra newline is harmless.
 */
function isTorn(path: string, size: number): boolean {
  if (size === 0) return false;
  const last = Buffer.alloc(1);
  try {
    withFile(path, (fd) => readSync(fd, last, 0, 1, size - 1));
  } catch {
    return true;
  }
  return last[0] !== NEW_LINE;
}

function withFile(path: string, use: (fd: number) => void): void {
  const fd = openSync(path, "r");
  try {
    use(fd);
  } finally {
    closeSync(fd);
  }
}
