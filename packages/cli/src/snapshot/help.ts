/** The flags of the snapshot commands, as a table, and the texts that tell of them. */
import { type SnapshotFlag, tableOf } from "@quorate/flags";

const STATUS: readonly SnapshotFlag[] = [
  {
    name: "write-out",
    short: "w",
    kind: "string",
    initial: "simple",
    help: "form of the output: simple, fields, json or table",
  },
];

/** etcdutl's, with its defaults. */
const RESTORE: readonly SnapshotFlag[] = [
  { name: "name", kind: "string", initial: "default", help: "name of this member" },
  { name: "data-dir", kind: "string", initial: "", help: "directory to make; without it NAME.etcd" },
  { name: "wal-dir", kind: "string", initial: "", help: "directory for the log; without it in the data directory" },
  {
    name: "initial-cluster",
    kind: "string",
    initial: "default=http://localhost:2380",
    help: "all members of the new cluster: name=URL,name=URL",
  },
  {
    name: "initial-cluster-token",
    kind: "string",
    initial: "etcd-cluster",
    help: "keeps this cluster apart from others with the same URLs, such as the lost one",
  },
  {
    name: "initial-advertise-peer-urls",
    kind: "string",
    initial: "http://localhost:2380",
    help: "this member's URLs in --initial-cluster",
  },
  {
    name: "skip-hash-check",
    kind: "bool",
    initial: "false",
    help: "take a file without a SHA-256 at its end, such as one out of a data directory, or with a wrong one",
  },
  {
    name: "bump-revision",
    kind: "uint",
    initial: "0",
    help: "by how much to raise the revision, so that it does not fall behind what clients have seen",
  },
  {
    name: "mark-compacted",
    kind: "bool",
    initial: "false",
    help: "count everything up to the raised revision as compacted; goes with --bump-revision",
  },
  {
    name: "initial-memory-map-size",
    kind: "uint",
    initial: "0",
    help: "taken for etcdutl's sake, without effect",
  },
];

export type Topic = "snapshot" | "restore" | "status";

export const FLAGS_OF: Readonly<Record<Topic, readonly SnapshotFlag[]>> = {
  snapshot: STATUS,
  // etcdutl's -w is global.
  restore: [...RESTORE, ...STATUS],
  status: STATUS,
};

const ABOUT: Readonly<Record<Topic, string>> = {
  snapshot: `Works with the files that \`etcdctl snapshot save\` writes, of etcd 3.4 to 3.7 and of Quorate.

Usage:
  quorate snapshot restore FILE [flags]    make a new member's data directory out of it
  quorate snapshot status FILE [flags]     tell its hash, revision, keys and size

Each has a --help of its own. To save one, use \`etcdctl snapshot save FILE\`.
`,
  restore: `Makes the data directory of a new cluster's member out of a saved snapshot. Do so for every member with the same file and
--initial-cluster, and its own --name; then start them with the same flags.

If FILE is member/snap/db in the data directory of a stopped member, the newer backend and the WAL beside it are used.

Usage:
  quorate snapshot restore FILE [flags]

Flags:
${tableOf(RESTORE)}`,
  status: `Tells the hash, the revision, the number of keys and the size of a saved snapshot, and finds damaged pages.

Usage:
  quorate snapshot status FILE [flags]

Flags:
${tableOf(STATUS)}`,
};

export function helpOn(topic: Topic): string {
  return ABOUT[topic];
}
