/** The member and clustering flags. Except for --join, names, types and defaults are etcd's. */
import { type FlagRow, type FlagSpec, specsOf } from "./flag-spec.ts";

const NO_MLOCK = "Node.js cannot lock pages in memory";
const NO_REUSE_PORT = "Node.js 20 cannot set SO_REUSEPORT";
const NO_FREE_LIST = "LMDB has its own free list";

const MEMBER: readonly FlagRow[] = [
  ["name", "string", "default", "Human-readable name for this member."],
  ["data-dir", "string", "", "Path to the data directory; NAME.etcd if empty."],
  ["wal-dir", "string", "", "Path to a dedicated directory for the write-ahead log."],
  ["snapshot-count", "uint", "10000", "Number of applied entries between two raft snapshots."],
  [
    "snapshot-catchup-entries",
    "uint",
    "5000",
    "Entries kept after a snapshot for slow followers.",
    { experimental: true },
  ],
  ["heartbeat-interval", "uint", "100", "Milliseconds between heartbeats; one tick."],
  ["election-timeout", "uint", "1000", "Milliseconds without a leader before an election."],
  ["initial-election-tick-advance", "bool", "true", "Whether to shorten the wait for the first election on boot."],
  ["listen-peer-urls", "urls", "http://localhost:2380", "URLs to listen on for peer traffic."],
  ["listen-client-urls", "urls", "http://localhost:2379", "URLs to listen on for clients: gRPC and HTTP."],
  ["listen-client-http-urls", "urls", "", "URLs for HTTP only; --listen-client-urls then serves gRPC only."],
  ["max-snapshots", "uint", "5", "Snapshot files to keep (0 is unlimited)."],
  ["max-wals", "uint", "5", "WAL files to keep (0 is unlimited)."],
  ["memory-mlock", "bool", "false", "Lock pages in memory.", { experimental: true, noEffect: NO_MLOCK }],
  ["quota-backend-bytes", "int", "0", "Maximum database size in bytes: 0 is 2 GiB, negative is unlimited."],
  ["backend-bbolt-freelist-type", "word", "map", "Free list type: map or array.", { noEffect: NO_FREE_LIST }],
  [
    "backend-batch-interval",
    "duration",
    "0s",
    "Maximum time before the backend commits; 0 is 100ms, or 10s for few changes.",
  ],
  ["backend-batch-limit", "int", "0", "Maximum changes before the backend commits; 0 is 10000."],
  ["max-txn-ops", "uint", "128", "Maximum number of operations in a transaction."],
  ["max-request-bytes", "uint", "1572864", "Maximum client request size in bytes."],
  ["max-concurrent-streams", "uint32", "4294967295", "Maximum concurrent streams per connection."],
  ["grpc-keepalive-min-time", "duration", "5s", "Minimum interval between client pings."],
  ["grpc-keepalive-interval", "duration", "2h0m0s", "Interval between server pings (0 to disable)."],
  ["grpc-keepalive-timeout", "duration", "20s", "Time to wait for a ping response (0 to disable)."],
  [
    "socket-reuse-port",
    "bool",
    "false",
    "Set SO_REUSEPORT on listeners.",
    { file: "socket-options/reuse-port", noEffect: NO_REUSE_PORT },
  ],
  [
    "socket-reuse-address",
    "bool",
    "false",
    "Set SO_REUSEADDR on listeners, which Node.js always does.",
    { file: "socket-options/reuse-address" },
  ],
  ["enable-grpc-gateway", "bool", "true", "Serve the JSON gateway."],
  ["raft-read-timeout", "duration", "5s", "Read timeout of peer connections, at least 5s.", { file: "none" }],
  ["raft-write-timeout", "duration", "5s", "Write timeout of peer connections, at least 5s.", { file: "none" }],
  ["feature-gates", "gates", "", "Features to turn on or off: A=true,B=false. SetMemberLocalAddr has no effect."],
];

const CLUSTERING: readonly FlagRow[] = [
  ["initial-advertise-peer-urls", "urls", "http://localhost:2380", "Peer URLs to advertise to the cluster."],
  ["initial-cluster", "members", "default=http://localhost:2380", "Initial members of the cluster: name=url,name=url."],
  [
    "initial-cluster-state",
    "choice",
    "new",
    "new for a new cluster, existing for a member that joins one.",
    { choices: ["new", "existing"] },
  ],
  ["initial-cluster-token", "string", "etcd-cluster", "Token that distinguishes clusters with the same URLs."],
  ["discovery-srv", "string", "", "DNS domain that lists the members."],
  ["discovery-srv-name", "string", "", "Suffix of the DNS service name."],
  ["advertise-client-urls", "urls", "http://localhost:2379", "Client URLs to advertise to clients."],
  ["strict-reconfig-check", "bool", "true", "Reject membership changes that would lose quorum."],
  ["pre-vote", "bool", "true", "Check that an election can be won before starting it."],
  ["auto-compaction-mode", "word", "periodic", "Retention type: periodic (a duration) or revision (a count)."],
  ["auto-compaction-retention", "word", "0", "History to keep, in hours, as a duration or a count; 0 is off."],
];

const JOIN: readonly FlagRow[] = [
  ["join", "strings", "", "Client endpoints of the cluster to join, if this member has no data."],
  ["replace", "bool", "false", "With --join, first remove the dead member of the same name."],
  ["join-learner-timeout", "duration", "2m0s", "With --join, remove the learner of a join that is dead for this long."],
  ["join-user", "string", "", "User with the root role, for --join."],
  ["join-password", "string", "", "Password of --join-user. Prefer ETCD_JOIN_PASSWORD, which ps does not show."],
  ["join-cacert", "string", "", "CA of the endpoints of --join."],
  ["join-cert", "string", "", "Client certificate for --join."],
  ["join-key", "string", "", "Key of --join-cert."],
  ["restore-from", "string", "", "Backup to restore if all initial members are empty: a folder or s3://BUCKET/PREFIX."],
  ["restore-identity", "string", "", "File with the age identity that decrypts the backup of --restore-from."],
];

const CLIENT = "discovery-config/client";

const DISCOVERY: readonly FlagRow[] = [
  [
    "discovery-token",
    "string",
    "",
    "Token of the new cluster at the discovery service.",
    { file: "discovery-config/token" },
  ],
  [
    "discovery-endpoints",
    "strings",
    "",
    "Endpoints of the cluster that serves as the discovery service.",
    { file: `${CLIENT}/endpoints` },
  ],
  ["discovery-dial-timeout", "duration", "2s", "Discovery dial timeout.", { file: `${CLIENT}/dial-timeout` }],
  ["discovery-request-timeout", "duration", "5s", "Discovery request timeout.", { file: `${CLIENT}/request-timeout` }],
  ["discovery-keepalive-time", "duration", "2s", "Discovery ping interval.", { file: `${CLIENT}/keepalive-time` }],
  ["discovery-keepalive-timeout", "duration", "6s", "Discovery ping timeout.", { file: `${CLIENT}/keepalive-timeout` }],
  [
    "discovery-insecure-transport",
    "bool",
    "true",
    "Connect to the discovery service without TLS.",
    { file: `${CLIENT}/secure/insecure-transport` },
  ],
  [
    "discovery-insecure-skip-tls-verify",
    "bool",
    "false",
    "Do not verify the discovery service's certificate.",
    { file: `${CLIENT}/secure/insecure-skip-tls-verify` },
  ],
  ["discovery-cert", "string", "", "Client certificate for discovery.", { file: `${CLIENT}/secure/cert` }],
  ["discovery-key", "string", "", "Key of --discovery-cert.", { file: `${CLIENT}/secure/key` }],
  ["discovery-cacert", "string", "", "CA of the discovery service.", { file: `${CLIENT}/secure/cacert` }],
  ["discovery-user", "string", "", "User name for discovery.", { file: `${CLIENT}/auth/username` }],
  ["discovery-password", "string", "", "Password for discovery.", { file: `${CLIENT}/auth/password` }],
  [
    "discovery-fallback",
    "choice",
    "exit",
    "What to do when discovery fails.",
    { choices: ["exit", "proxy"], file: "none", unsupported: "the v2 proxy is not part of Quorate" },
  ],
];

export function memberFlags(): FlagSpec[] {
  return [...specsOf("Member", MEMBER), ...specsOf("Clustering", [...CLUSTERING, ...JOIN, ...DISCOVERY])];
}
