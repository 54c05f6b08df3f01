/** The command line of `quorate export`. Does no I/O. */
import { type Command, type EarlyExit, type Flag, flag, quote, readCommand, usageError } from "@quorate/flags";

export type ExportRequest = {
  /** The directory to create. */
  readonly to: string;
  readonly dataDir: string;
  /** Undefined if the WAL is inside the data directory. */
  readonly walDir: string | undefined;
};

export type ExportCommand = EarlyExit | { readonly kind: "export"; readonly request: ExportRequest };

const EXIT_BAD_ARGUMENTS = 128;

const FLAGS: readonly Flag[] = [
  flag("string", "to", "", "directory to create; if it exists, it must be empty"),
  flag("string", "data-dir", "default.etcd", "the member's data directory"),
  flag("string", "wal-dir", "", "the member's WAL directory, if it was started with --wal-dir"),
];

export const EXPORT: Command = {
  name: "quorate export",
  about: [
    "Writes a data directory from which etcd starts as this member, with all acknowledged writes. Stop the member " +
      "first. Its data directory is not modified. Read replicas must have been removed from the cluster.",
    "Prints the command that starts etcd. From then on only one of the two may run: they are the same member.",
  ],
  usage: [["quorate export --to DIR [flags]"]],
  sections: [["Flags", FLAGS]],
};

/** Reads the arguments after `export`. */
export function readExportCommand(argv: readonly string[]): ExportCommand {
  const line = readCommand(EXPORT, argv);
  if (line.kind !== "flags") return line;
  const invalid = (problem: string): EarlyExit => usageError(EXPORT, problem, EXIT_BAD_ARGUMENTS);
  const {
    values,
    args: [unexpected],
  } = line;
  if (unexpected !== undefined) return invalid(`export takes only flags, not ${quote(unexpected)}`);
  const [to, dataDir] = [values.text("to"), values.text("data-dir")];
  if (to === "") return invalid("export needs --to, the directory to create");
  if (dataDir === "") return invalid("--data-dir is empty");
  return { kind: "export", request: { to, dataDir, walDir: values.text("wal-dir") || undefined } };
}
