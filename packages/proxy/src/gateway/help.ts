/** The flags of `quorate gateway start`, etcd's with its defaults, and what --help prints. */
import { type SnapshotFlag, tableOf } from "@quorate/flags";

export const START_FLAGS: readonly SnapshotFlag[] = [
  {
    name: "endpoints",
    kind: "list",
    initial: "127.0.0.1:2379",
    help: "members to pass connections on to, with commas between them",
  },
  { name: "listen-addr", kind: "string", initial: "127.0.0.1:23790", help: "where clients connect" },
  {
    name: "retry-delay",
    kind: "duration",
    initial: "1m0s",
    help: "how long a member that did not answer is left out before it is tried again",
  },
  { name: "discovery-srv", kind: "string", initial: "", help: "DNS domain whose SRV records name the members" },
  {
    name: "discovery-srv-name",
    kind: "string",
    initial: "",
    help: "suffix of the service that these records are looked up for",
  },
  {
    name: "insecure-discovery",
    kind: "bool",
    initial: "false",
    help: "take members from DNS that do not use TLS, or cannot be reached",
  },
  {
    name: "trusted-ca-file",
    kind: "string",
    initial: "",
    help: "members from DNS must have a certificate of these CAs for the domain",
  },
];

export const GATEWAY_HELP: string = `Passes client connections on to the members of a cluster, for clients that know one address only.

Usage:
  quorate gateway start [flags]    "quorate gateway start --help" tells more
`;

export const START_HELP: string = `Passes TCP connections on to the members of a cluster, each to the next one that answers. What is said on them is not looked at: TLS is
between the client and the member.

Usage:
  quorate gateway start [flags]

Flags:
${tableOf(START_FLAGS)}`;
