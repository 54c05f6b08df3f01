/**
 * How the operating systems differ, as far as Quorate depends on it. Other product code asks for a property here, and
 * never compares the name of a system. docs/reference/guarantees.md says which of them were tested.
 */

export type Platform = {
  /** The system has /proc, abstract socket names and per-thread priorities, and configures name resolution in /etc. */
  readonly isLinux: boolean;
  /**
   * A process can handle a signal from another process. On Windows any signal kills, unless it comes from the console.
   */
  readonly hasSignals: boolean;
  /** A process can replace its program with another. */
  readonly hasExec: boolean;
  /**
   * Command-line arguments and environment variables are bytes, which need not be UTF-8. On Windows they are UTF-16.
   */
  readonly hasByteArguments: boolean;
  /** The shell that exists on every such system. */
  readonly shell: "sh" | "cmd";
  /** Mode bits control access. Windows has access control lists, and Node reports 666 for every directory. */
  readonly hasFileModes: boolean;
  /**
   * A directory or a read-only file handle can be synced. Windows allows neither. It needs no directory syncs, because
   * its file systems journal changes to file names.
   */
  readonly syncsReadHandles: boolean;
  /**
   * A file can be renamed or replaced while it is open. On Windows a rename fails if the target is open, or if LMDB has
   * the source open.
   */
  readonly renamesOpenFiles: boolean;
  /** The system has Unix domain sockets. On Windows, Node uses named pipes instead. */
  readonly hasUnixSockets: boolean;
};

/**
 * The signals that a Go program such as etcd ignores, and Node does not. In Node, SIGUSR1 opens the debugger, whose
 * port has no login, and the others kill the process. SIGPROF is not listed, because Node's profiler needs it.
 * Listening for a name that the system lacks has no effect.
 */
export const IGNORED_SIGNALS = ["SIGUSR1", "SIGUSR2", "SIGALRM", "SIGVTALRM", "SIGXCPU", "SIGIO", "SIGPWR"] as const;

const LINUX: Platform = {
  isLinux: true,
  hasSignals: true,
  hasExec: true,
  hasByteArguments: true,
  shell: "sh",
  hasFileModes: true,
  syncsReadHandles: true,
  renamesOpenFiles: true,
  hasUnixSockets: true,
};

const WINDOWS: Platform = {
  isLinux: false,
  hasSignals: false,
  hasExec: false,
  hasByteArguments: false,
  shell: "cmd",
  hasFileModes: false,
  syncsReadHandles: false,
  renamesOpenFiles: false,
  hasUnixSockets: false,
};

/** @param name Node's `process.platform`. Any other system is treated like macOS and the BSDs. */
export function platformOf(name: string): Platform {
  if (name === "linux") return LINUX;
  return name === "win32" ? WINDOWS : { ...LINUX, isLinux: false };
}
