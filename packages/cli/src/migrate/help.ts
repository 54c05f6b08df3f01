/** The flags of `quorate migrate check`, etcdctl's with its defaults, and what --help prints. */
import { type SnapshotFlag, tableOf } from "@quorate/flags";

/** Those of etcdctl for its connection. Each may come as a variable too: ETCDCTL_CACERT for --cacert. */
export const CONNECTION_FLAGS: readonly SnapshotFlag[] = [
  {
    name: "endpoints",
    kind: "list",
    initial: "127.0.0.1:2379",
    help: "some members of the cluster; the others are found by themselves",
  },
  {
    name: "cacert",
    kind: "string",
    initial: "",
    help: "file of the authorities that signed the members' certificates",
  },
  { name: "cert", kind: "string", initial: "", help: "certificate to show, a PEM file" },
  { name: "key", kind: "string", initial: "", help: "key of that certificate" },
  {
    name: "insecure-transport",
    kind: "bool",
    initial: "true",
    help: "connect without TLS where an endpoint names no scheme, unless a file above is given",
  },
  { name: "insecure-skip-tls-verify", kind: "bool", initial: "false", help: "take any certificate of a member" },
  { name: "user", kind: "string", initial: "", help: "NAME:PASSWORD, or a name; root sees everything" },
  { name: "password", kind: "string", initial: "", help: "password of that user" },
  { name: "dial-timeout", kind: "duration", initial: "2s", help: "longest time for a connection" },
  { name: "command-timeout", kind: "duration", initial: "5s", help: "longest time for an answer" },
];

export const CHECK_FLAGS: readonly SnapshotFlag[] = [
  ...CONNECTION_FLAGS,
  {
    name: "back",
    kind: "bool",
    initial: "false",
    help: "print the way back to etcd, though some members are etcd's still",
  },
  { name: "write-out", short: "w", kind: "string", initial: "simple", help: "form of the output: simple or json" },
];

export const MIGRATE_HELP: string = `Helps to change a running cluster from etcd to Quorate, or back, without a stop.

Usage:
  quorate migrate check [flags]    "quorate migrate check --help" tells more
`;

export const CHECK_HELP: string = `Looks at a running cluster as a client, changes nothing, and prints what fits, what does not, and the commands that change it to Quorate,
in order. If all members are Quorate's already, the commands lead back to etcd.

Usage:
  quorate migrate check [flags]

Flags, which may also come as variables of etcdctl (ETCDCTL_ENDPOINTS):
${tableOf(CHECK_FLAGS)}
Exit code: 0 the cluster can change, 1 something must be mended first, 2 nothing could be looked at.
`;
