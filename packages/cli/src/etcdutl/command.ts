/** The command line of `etcdutl`, except for `snapshot`, which is a program of its own. Does no I/O. */
import { type Command, type EarlyExit, flag, readCommand, readGroup, usageError } from "@quorate/flags";
import { LOCK_TIMEOUT, readFormat, WRITE_OUT } from "../snapshot/command.ts";
import type { StatusFormat } from "../snapshot/status.ts";

export type EtcdutlCommand =
  | EarlyExit
  | { readonly kind: "version" }
  | { readonly kind: "defrag"; readonly dataDir: string }
  | { readonly kind: "hashkv"; readonly path: string; readonly revision: number; readonly format: StatusFormat };

const ETCDUTL: Command = {
  name: "etcdutl",
  about: ["Works on the snapshots and data directories of Quorate and etcd, without a running member."],
  usage: [
    ["etcdutl snapshot restore FILE [flags]", "Create a new member's data directory from a snapshot."],
    ["etcdutl snapshot status FILE [flags]", "Print a snapshot's hash, revision, number of keys and size."],
    ["etcdutl defrag --data-dir DIR", "Release the free space in a stopped member's database."],
    ["etcdutl hashkv PATH [flags]", "Print the hash of all stored revisions."],
    ["etcdutl version", "Print the etcd version that this program stands for."],
  ],
};

const DEFRAG: Command = {
  name: "etcdutl defrag",
  about: [
    "Releases the free space in a stopped member's database. It needs disk space for a copy of the data.",
    "The database keeps its format and owner. If etcd has used the directory after Quorate, nothing changes, and " +
      "Quorate releases the space at its next start.",
  ],
  usage: [["etcdutl defrag --data-dir DIR"]],
  sections: [["Flags", [flag("string", "data-dir", "", "the member's data directory")]]],
  hidden: [WRITE_OUT, LOCK_TIMEOUT],
};

const HASHKV: Command = {
  name: "etcdutl hashkv",
  about: [
    "Prints the hash of all stored revisions. PATH is a snapshot, a data directory, or member/snap/db in one.",
    "For a directory of Quorate, the hash includes the changes in the WAL. The command needs temporary space for up " +
      "to two copies of the data.",
  ],
  usage: [["etcdutl hashkv PATH [flags]"]],
  sections: [["Flags", [flag("uint", "rev", "0", "hash up to this revision; 0 is the latest"), WRITE_OUT]]],
  hidden: [LOCK_TIMEOUT],
};

export function readEtcdutlCommand(argv: readonly string[]): EtcdutlCommand {
  const [first, ...rest] = argv;
  if (first === "defrag") return readDefrag(rest);
  if (first === "hashkv") return readHashkv(rest);
  return first === "version" ? { kind: "version" } : readGroup(ETCDUTL, argv);
}

function readDefrag(argv: readonly string[]): EtcdutlCommand {
  const line = readCommand(DEFRAG, argv);
  if (line.kind !== "flags") return line;
  const dataDir = line.values.text("data-dir");
  return dataDir === "" ? usageError(DEFRAG, "defrag needs --data-dir") : { kind: "defrag", dataDir };
}

function readHashkv(argv: readonly string[]): EtcdutlCommand {
  const line = readCommand(HASHKV, argv);
  if (line.kind !== "flags") return line;
  const [path, ...more] = line.args;
  if (path === undefined || more.length > 0) return usageError(HASHKV, "hashkv requires exactly one argument");
  const format = readFormat(line.values.text("write-out"));
  return typeof format === "string" ? { kind: "hashkv", path, revision: line.values.number("rev"), format } : format;
}
