/** What `quorate export ...` asks for. Nothing is opened here. */
import { readWords, type SnapshotFlag, tableOf } from "@quorate/flags";

export type ExportRequest = {
  /** The directory to make. */
  readonly to: string;
  readonly dataDir: string;
  /** Undefined: in the data directory. */
  readonly walDir: string | undefined;
};

export type ExportCommand =
  | { readonly kind: "print"; readonly text: string }
  | { readonly kind: "refuse"; readonly problem: string; readonly exitCode: number }
  | { readonly kind: "export"; readonly request: ExportRequest };

const EXIT_FAILED = 1;
const EXIT_BAD_ARGUMENTS = 128;

const FLAGS: readonly SnapshotFlag[] = [
  { name: "to", kind: "string", initial: "", help: "directory to make, which must not exist or be empty" },
  { name: "data-dir", kind: "string", initial: "default.etcd", help: "the member's data directory" },
  { name: "wal-dir", kind: "string", initial: "", help: "where its log is, if it was started with --wal-dir" },
];

const HELP = `Writes a data directory with which etcd goes on as this member, with everything that was acknowledged. Stop the member first.

Usage:
  quorate export --to DIR [flags]

Flags:
${tableOf(FLAGS)}
The data directory is read and stays as it is. At the end you are told the command that starts etcd. Only one of the two may run from
then on: they are the same member.
`;

/** @param argv the words behind `export` */
export function readExportCommand(argv: readonly string[]): ExportCommand {
  const words = readWords(argv, FLAGS);
  if (words.kind === "help") return { kind: "print", text: HELP };
  if (words.kind === "problem") return refuse(words.problem, EXIT_FAILED);
  const [file] = words.files;
  if (file !== undefined) return refuse(`export takes flags only, and ${JSON.stringify(file)} is none`);
  const textOf = (name: string): string => words.flags.get(name) ?? "";
  const [to, dataDir, walDir] = [textOf("to"), textOf("data-dir"), textOf("wal-dir")];
  if (to === "") return refuse("export needs --to, the directory to make");
  if (dataDir === "") return refuse("--data-dir is empty");
  return { kind: "export", request: { to, dataDir, walDir: walDir || undefined } };
}

function refuse(problem: string, exitCode: number = EXIT_BAD_ARGUMENTS): ExportCommand {
  return { kind: "refuse", problem: `${problem}\nRun 'quorate export --help' for usage.`, exitCode };
}
