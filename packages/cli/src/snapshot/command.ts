/** The command line of `quorate snapshot`, with etcdutl's flags, defaults, errors and exit codes. Does no I/O. */
import type { LogObservation } from "@quorate/control";
import {
  type Command,
  type EarlyExit,
  type Flag,
  type FlagValues,
  flag,
  parseInitialCluster,
  parseUrls,
  printHelp,
  readCommand,
  refuse,
  unknownCommand,
  usageError,
} from "@quorate/flags";
import type { ClusterFlags } from "@quorate/server";
import { STATUS_FORMATS, type StatusFormat } from "./status.ts";

export type RestoreRequest = {
  readonly file: string;
  readonly dataDir: string;
  /** Undefined if the WAL is inside the data directory. */
  readonly walDir: string | undefined;
  readonly cluster: ClusterFlags;
  readonly skipHashCheck: boolean;
  /** This is added to the revision, and all earlier revisions are marked as compacted. With 0, neither happens. */
  readonly bumpRevision: number;
  /** The flag --keep-revisions. Without it, the command chooses a bump if none is given. */
  readonly keepsRevisions?: boolean;
  /**
   * Replaces `bumpRevision` once the snapshot has been read. It may refuse the restore by throwing.
   * @param base the revision to which the bump is added.
   * @param saved the snapshot's revision.
   */
  readonly chooseBump?: (base: number, saved: number) => number;
  /** When the restored data was saved. This is recorded in the new data directory. */
  readonly savedMs?: number;
  /** Says when the backup last saw the original cluster running. This is recorded in the new data directory. */
  readonly source?: LogObservation | undefined;
  /** True if the process does nothing else meanwhile. A small snapshot is then restored without starting a thread. */
  readonly mayBlock?: boolean | undefined;
};

export type SnapshotCommand =
  | EarlyExit
  | { readonly kind: "status"; readonly file: string; readonly format: StatusFormat }
  | { readonly kind: "restore"; readonly request: RestoreRequest };

const EXIT_BAD_FORMAT = 4;
const EXIT_BAD_ARGUMENTS = 128;

/** This flag is global in etcdutl, so every command accepts it. */
export const WRITE_OUT: Flag = {
  ...flag("string", "write-out", "simple", "output format: simple, fields, json or table"),
  short: "w",
};

/** etcdutl waits this long for a file's lock. Quorate accepts the flag, and never waits. */
export const LOCK_TIMEOUT: Flag = flag("duration", "timeout", "10s", "");

export const RESTORE_FLAGS: readonly Flag[] = [
  flag("string", "name", "default", "name of this member"),
  flag("string", "data-dir", "", "directory to create; NAME.etcd if not set"),
  flag("string", "wal-dir", "", "directory for the WAL; inside the data directory if not set"),
  flag("string", "initial-cluster", "default=http://localhost:2380", "members of the new cluster: name=URL,name=URL"),
  flag("string", "initial-cluster-token", "etcd-cluster", "distinguishes the new cluster from one with the same URLs"),
  flag("string", "initial-advertise-peer-urls", "http://localhost:2380", "this member's URLs in --initial-cluster"),
  flag("bool", "skip-hash-check", "false", "accept a missing or wrong SHA-256, as in a file from a data directory"),
  flag("uint", "bump-revision", "0", "raise the revision by this much; otherwise the clock decides how much"),
  flag("bool", "mark-compacted", "false", "with --bump-revision, mark all earlier revisions as compacted"),
  flag("bool", "keep-revisions", "false", "do not raise and compact the revision, so later ones are used again"),
  flag("uint", "initial-memory-map-size", "0", "accepted for compatibility with etcdutl; has no effect"),
];

const SNAPSHOT: Command = {
  name: "quorate snapshot",
  about: [
    "Works with the files of `quorate snapshot save` and `etcdctl snapshot save`, from Quorate and etcd 3.4 to 3.7.",
  ],
  usage: [
    ["quorate snapshot save FILE [flags]", "Save a snapshot of a running cluster."],
    ["quorate snapshot restore FILE [flags]", "Create a new member's data directory from a snapshot."],
    ["quorate snapshot status FILE [flags]", "Print a snapshot's hash, revision, number of keys and size."],
  ],
  notes: ["Each command has its own --help."],
  hidden: [WRITE_OUT],
};

export const RESTORE: Command = {
  name: "quorate snapshot restore",
  about: [
    "Creates the data directory of a new cluster's member from a snapshot. Run it for every member with the same " +
      "file and --initial-cluster, and that member's --name; then start the members with the same flags.",
    "The revision is raised above any that clients have seen, and compacted. Several members need the same " +
      "--bump-revision for that, which the command prints. Under the names etcdutl and etcdctl, it keeps the revisions.",
    "If FILE is member/snap/db in a member's data directory, the backend and WAL there are used, even if FILE is missing.",
  ],
  usage: [["quorate snapshot restore FILE [flags]"]],
  sections: [["Flags", RESTORE_FLAGS]],
  hidden: [WRITE_OUT, LOCK_TIMEOUT],
};

export const STATUS: Command = {
  name: "quorate snapshot status",
  about: ["Prints a snapshot's hash, revision, number of keys and size, and detects damaged pages."],
  usage: [["quorate snapshot status FILE [flags]"]],
  sections: [["Flags", [WRITE_OUT]]],
  hidden: [LOCK_TIMEOUT],
};

/** Reads the arguments after `snapshot`. */
export function readSnapshotCommand(argv: readonly string[]): SnapshotCommand {
  const [first = "--help", ...rest] = argv;
  if (first === "restore" || first === "status") {
    const line = readCommand(first === "restore" ? RESTORE : STATUS, rest);
    if (line.kind !== "flags") return line;
    const [file, ...more] = line.args;
    if (file === undefined || more.length > 0) {
      return refuse(`snapshot ${first} requires exactly one argument`, EXIT_BAD_ARGUMENTS);
    }
    return first === "restore" ? readRestore(file, line.values) : readStatus(file, line.values.text("write-out"));
  }
  if (!first.startsWith("-")) return usageError(SNAPSHOT, unknownCommand(SNAPSHOT, first));
  const line = readCommand(SNAPSHOT, argv);
  return line.kind === "flags" ? printHelp(SNAPSHOT) : line;
}

function readStatus(file: string, text: string): SnapshotCommand {
  const format = readFormat(text);
  return typeof format === "string" ? { kind: "status", file, format } : format;
}

/** Reads the value of --write-out. */
export function readFormat(text: string): StatusFormat | EarlyExit {
  const format = STATUS_FORMATS.find((one) => one === text);
  if (format !== undefined) return format;
  const problem = text === "protobuf" ? "protobuf not supported as output format" : "unsupported output format";
  return refuse(problem, EXIT_BAD_FORMAT);
}

function readRestore(file: string, flags: FlagValues): SnapshotCommand {
  const bumpRevision = flags.number("bump-revision");
  if (bumpRevision > 0 !== flags.isOn("mark-compacted")) {
    return refuse("--mark-compacted required if --bump-revision > 0, and not allowed otherwise", EXIT_BAD_ARGUMENTS);
  }
  const keepsRevisions = flags.isOn("keep-revisions");
  if (keepsRevisions && bumpRevision > 0)
    return refuse("give only one of --bump-revision and --keep-revisions", EXIT_BAD_ARGUMENTS);
  const initialAdvertisePeerUrls = parseUrls(flags.text("initial-advertise-peer-urls"));
  if ("problem" in initialAdvertisePeerUrls) return refuse(initialAdvertisePeerUrls.problem);
  const initialCluster = parseInitialCluster(flags.text("initial-cluster"));
  if ("problem" in initialCluster) return refuse(initialCluster.problem);
  const name = flags.text("name");
  const dataDir = flags.text("data-dir") || `${name}.etcd`;
  const cluster = {
    name,
    initialCluster: initialCluster.value,
    initialClusterToken: flags.text("initial-cluster-token"),
    initialAdvertisePeerUrls: initialAdvertisePeerUrls.value,
  };
  const walDir = flags.text("wal-dir") || undefined;
  const skipHashCheck = flags.isOn("skip-hash-check");
  return { kind: "restore", request: { file, dataDir, walDir, cluster, skipHashCheck, bumpRevision, keepsRevisions } };
}
