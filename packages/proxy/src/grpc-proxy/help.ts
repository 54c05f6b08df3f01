/** The flags of `quorate grpc-proxy start`, etcd's with its defaults, and what --help prints. */
import { type SnapshotFlag, tableOf } from "@quorate/flags";

function flag(kind: SnapshotFlag["kind"], name: string, initial: string, help: string): SnapshotFlag {
  return { name, kind, initial, help };
}

const MEMBERS: readonly SnapshotFlag[] = [
  flag("list", "endpoints", "127.0.0.1:2379", "members to pass calls on to, with commas between them"),
  flag("duration", "endpoints-auto-sync-interval", "0s", "how often to ask the cluster for its members; 0: never"),
  flag("string", "discovery-srv", "", "DNS domain whose SRV records name the members"),
  flag("string", "discovery-srv-name", "", "suffix of the service that these records are looked up for"),
  flag("bool", "insecure-discovery", "false", "take members from DNS that do not use TLS, or cannot be reached"),
  flag("string", "cacert", "", "members must have a certificate of these authorities"),
  flag("string", "cert", "", "certificate to show to members; its common name must be empty"),
  flag("string", "key", "", "key of that certificate"),
  flag("bool", "insecure-skip-tls-verify", "false", "take any certificate of a member; for tests only"),
  flag("duration", "dial-keepalive-time", "0s", "ping a member that has been silent for so long; 0: never"),
  flag("duration", "dial-keepalive-timeout", "20s", "how long it may take to answer"),
  flag("bool", "permit-without-stream", "false", "ping members while no call is open, too"),
  flag("int", "max-send-bytes", "1572864", "largest message to a member"),
  flag("int", "max-recv-bytes", "2147483647", "largest message from a member"),
];

const CLIENTS: readonly SnapshotFlag[] = [
  flag("string", "listen-addr", "127.0.0.1:23790", "where clients connect"),
  flag("string", "cert-file", "", "certificate to show to clients"),
  flag("string", "key-file", "", "key of that certificate"),
  flag("string", "trusted-ca-file", "", "clients must have a certificate of these authorities"),
  flag("string", "client-crl-file", "", "list of clients' certificates that are revoked"),
  flag("bool", "auto-tls", "false", "speak TLS with a certificate that the proxy makes itself"),
  flag("uint", "self-signed-cert-validity", "1", "years for which that certificate is good"),
  flag("string", "data-dir", "default.proxy", "where that certificate is kept"),
  flag("list", "listen-cipher-suites", "", "suites of TLS 1.2 for clients, by Go's names"),
  flag("string", "tls-min-version", "TLS1.2", "oldest TLS for clients: TLS1.2 or TLS1.3"),
  flag("string", "tls-max-version", "", "newest TLS for clients"),
  flag("duration", "grpc-keepalive-min-time", "5s", "a client that pings more often is cut off"),
  flag("duration", "grpc-keepalive-interval", "2h0m0s", "ping a client that has been silent for so long; 0: never"),
  flag("duration", "grpc-keepalive-timeout", "20s", "how long it may take to answer"),
  flag("uint", "max-concurrent-streams", "4294967295", "calls that a connection may have open"),
];

const PROXY: readonly SnapshotFlag[] = [
  flag("string", "namespace", "", "prefix of all keys that clients see, which they do not see"),
  flag("string", "advertise-client-url", "127.0.0.1:23790", "where clients find the proxy: it is listed as the member"),
  flag("string", "resolver-prefix", "", "list the proxy under this key, with others that have the same"),
  flag("int", "resolver-ttl", "0", "seconds after which a proxy that is gone is no longer listed"),
  flag("string", "metrics-addr", "", "URL on which to serve metrics and health, too"),
  flag("bool", "enable-pprof", "false", "serve profiles under /debug/pprof/"),
  flag("bool", "debug", "false", "log more"),
];

/** etcd's, which mean a start without what they ask for: so there is none. */
export const UNSUPPORTED: readonly SnapshotFlag[] = [
  flag("string", "experimental-leasing-prefix", "", "not supported"),
  flag("bool", "experimental-serializable-ordering", "false", "not supported"),
];

export const START_FLAGS: readonly SnapshotFlag[] = [
  ...MEMBERS,
  ...CLIENTS,
  ...PROXY,
  ...UNSUPPORTED,
  flag("bool", "experimental-enable-grpc-logging", "false", "taken for etcd's sake, without effect"),
];

export const PROXY_HELP: string = `Passes the calls of clients on to the members of a cluster.

Usage:
  quorate grpc-proxy start [flags]    "quorate grpc-proxy start --help" tells more
`;

export const START_HELP: string = `Passes gRPC calls on to the members of a cluster, each to the next one that answers.

Usage:
  quorate grpc-proxy start [flags]

Flags:
${tableOf(START_FLAGS)}`;
