/** The flags around a member: security, auth, monitoring, logs, features. What this release cannot honour carries its sentence. */
import { type FlagRow, type FlagSpec, specsOf } from "./flag-spec.ts";

const CHECKED_WITH_VERSIONS = "a downgrade is looked at whenever the members' versions are, every 4 seconds";
const NO_V2 = "the v2 API is not served";
const NO_V2_PROXY = "the v2 proxy is not part of Quorate";
const ALWAYS_SYNCED = "an acknowledged write is always on the disk here";
const NO_V2_DISCOVERY =
  "the v2 discovery service is not part of Quorate; use --discovery-token and --discovery-endpoints";
const NO_CLIENT = "the server is no client of its own";

const C = "client-transport-security";
const P = "peer-transport-security";

const SECURITY: readonly FlagRow[] = [
  ["cert-file", "string", "", "Certificate for clients to see, a PEM file.", { file: `${C}/cert-file` }],
  ["key-file", "string", "", "Key of that certificate.", { file: `${C}/key-file` }],
  ["client-cert-auth", "bool", "false", "Require certificates of clients.", { file: `${C}/client-cert-auth` }],
  [
    "client-cert-file",
    "string",
    "",
    "Certificate when the server is a client itself.",
    { file: `${C}/client-cert-file`, idle: NO_CLIENT },
  ],
  ["client-key-file", "string", "", "Key of that certificate.", { file: `${C}/client-key-file`, idle: NO_CLIENT }],
  ["client-crl-file", "string", "", "List of revoked certificates of clients, PEM or DER.", { file: "none" }],
  [
    "client-cert-allowed-hostname",
    "strings",
    "",
    "Hosts and addresses; a client's certificate must be for one of them.",
    { file: `${C}/allowed-hostname` },
  ],
  ["trusted-ca-file", "string", "", "CA of clients' certificates.", { file: `${C}/trusted-ca-file` }],
  [
    "auto-tls",
    "bool",
    "false",
    "Without a certificate for clients, make one; clients are not verified.",
    { file: `${C}/auto-tls` },
  ],
  ["peer-cert-file", "string", "", "Certificate among members, a PEM file.", { file: `${P}/cert-file` }],
  ["peer-key-file", "string", "", "Key of that certificate.", { file: `${P}/key-file` }],
  ["peer-client-cert-auth", "bool", "false", "Require certificates of peers.", { file: `${P}/client-cert-auth` }],
  ["peer-client-cert-file", "string", "", "Certificate for dialling peers.", { file: `${P}/client-cert-file` }],
  ["peer-client-key-file", "string", "", "Its key.", { file: `${P}/client-key-file` }],
  ["peer-trusted-ca-file", "string", "", "CA of peers' certificates.", { file: `${P}/trusted-ca-file` }],
  [
    "peer-cert-allowed-cn",
    "strings",
    "",
    "Common names; a peer's certificate must have one of them.",
    { file: `${P}/allowed-cn` },
  ],
  [
    "peer-cert-allowed-hostname",
    "strings",
    "",
    "Hosts and addresses; a peer's certificate must be for one of them.",
    { file: `${P}/allowed-hostname` },
  ],
  [
    "peer-auto-tls",
    "bool",
    "false",
    "Without a certificate for members, make one; other members are not verified.",
    { file: `${P}/auto-tls` },
  ],
  ["peer-crl-file", "string", "", "List of revoked certificates of peers, PEM or DER.", { file: "none" }],
  [
    "peer-skip-client-san-verification",
    "bool",
    "false",
    "Do not compare a peer's address with its certificate.",
    { file: `${P}/skip-client-san-verification`, experimental: true },
  ],
  ["self-signed-cert-validity", "uint", "1", "Years for which certificates are made."],
  ["cipher-suites", "strings", "", "Cipher suites of TLS 1.2, by Go's names."],
  ["tls-min-version", "word", "TLS1.2", "Lowest version of TLS: TLS1.2 or TLS1.3."],
  ["tls-max-version", "word", "", "Highest version of TLS: TLS1.2 or TLS1.3."],
  ["cors", "origins", "*", "Origins that browsers may call from (empty or * for all)."],
  ["host-whitelist", "strings", "*", "Host names that HTTP without TLS answers to (empty or * for all)."],
];

const AUTH: readonly FlagRow[] = [
  [
    "auth-token",
    "string",
    "simple",
    "Kind of tokens: simple, or jwt,sign-method=RS256,pub-key=PATH,priv-key=PATH,ttl=10m.",
  ],
  ["bcrypt-cost", "uint", "10", "Cost of hashing a password, from 4 to 31."],
  ["auth-token-ttl", "uint", "300", "Seconds that a simple token lasts without use."],
];

const MONITORING: readonly FlagRow[] = [
  ["enable-pprof", "bool", "false", "Serve profiles at /debug/pprof/."],
  ["metrics", "word", "basic", "Detail of metrics: basic or extensive."],
  ["listen-metrics-urls", "urls", "", "Further URLs for /metrics and /health."],
];

const LOGGING: readonly FlagRow[] = [
  ["logger", "word", "zap", "zap, the style of log lines."],
  ["log-outputs", "strings", "default", "stderr, stdout or paths of files; default is stderr."],
  ["log-level", "word", "info", "debug, info, warn, error, panic or fatal."],
  ["log-format", "word", "json", "json or console."],
  ["enable-log-rotation", "bool", "false", "Put the log file of --log-outputs aside when it is full."],
  [
    "log-rotation-config-json",
    "string",
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    "When it is full, in megabytes; how many days, and how many files, old ones are kept (0 is unlimited).",
  ],
  ["warning-unary-request-duration", "duration", "300ms", "Calls longer than this are logged.", { experimental: true }],
];

const TRACING: readonly FlagRow[] = [
  ["enable-distributed-tracing", "bool", "false", "Send traces of calls to a collector.", { experimental: true }],
  [
    "distributed-tracing-address",
    "string",
    "localhost:4317",
    "Address of the collector: OTLP over gRPC, without TLS.",
    { experimental: true },
  ],
  ["distributed-tracing-service-name", "string", "etcd", "Name of the service in them.", { experimental: true }],
  ["distributed-tracing-instance-id", "string", "", "Name of this member in them.", { experimental: true }],
  [
    "distributed-tracing-sampling-rate",
    "int",
    "0",
    "Traces per million calls whose callers do not trace them.",
    { experimental: true },
  ],
];

const FEATURES: readonly FlagRow[] = [
  ["corrupt-check-time", "duration", "0s", "Time between checks for corruption.", { experimental: true }],
  ["compact-hash-check-time", "duration", "1m0s", "Time between checks of compaction hashes.", { experimental: true }],
  ["compaction-batch-limit", "int", "0", "Revisions compacted in one batch; 0 is 1000.", { experimental: true }],
  ["compaction-sleep-interval", "duration", "0s", "Pause between batches; 0 is 10ms.", { experimental: true }],
  ["watch-progress-notify-interval", "duration", "0s", "Between progress events; 0 is 10m.", { experimental: true }],
  [
    "downgrade-check-time",
    "duration",
    "5s",
    "Time between checks of a downgrade.",
    { experimental: true, idle: CHECKED_WITH_VERSIONS },
  ],
  ["warning-apply-duration", "duration", "100ms", "Applies longer than this are logged.", { experimental: true }],
  [
    "bootstrap-defrag-threshold-megabytes",
    "uint",
    "0",
    "Defragment on boot where it frees so many megabytes; 0 is off.",
    { experimental: true },
  ],
  ["max-learners", "int", "1", "Most learners at a time.", { experimental: true }],
];

const UNSAFE: readonly FlagRow[] = [
  ["force-new-cluster", "bool", "false", "Go on as a cluster of this member alone."],
  ["unsafe-no-fsync", "bool", "false", "Do not sync the disk.", { idle: ALWAYS_SYNCED }],
];

const QUORATE: readonly FlagRow[] = [
  ["advertise-version", "word", "3.5.30", "The version of etcd to claim, N.N.N; without it the cluster's."],
  ["auto-defrag", "bool", "true", "Defragment online, one member at a time, when much of the database is free."],
  [
    "memory-limit-bytes",
    "int",
    "0",
    "Memory near which writes are refused: 0 detects the limit, below 0 never refuses.",
  ],
];

/** What etcd 3.5 has and later ones have not. */
const OLD: readonly FlagRow[] = [
  ["enable-v2", "bool", "false", "Serve the v2 API.", { idle: NO_V2, isRetired: true }],
  ["experimental-enable-v2v3", "string", "", "Serve the v2 API from v3 data.", { idle: NO_V2, isRetired: true }],
  ["discovery", "string", "", "URL of the v2 discovery service.", { refused: NO_V2_DISCOVERY }],
  ["discovery-proxy", "string", "", "HTTP proxy for it.", { refused: NO_V2_DISCOVERY }],
  [
    "v2-deprecation",
    "choice",
    "not-yet",
    "How far the v2 store is given up.",
    {
      choices: ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
      idle: "nothing is kept of it",
    },
  ],
  [
    "log-package-levels",
    "string",
    "",
    "Levels of parts of etcd 3.4.",
    { idle: "one level holds for all, --log-level" },
  ],
  [
    "proxy",
    "choice",
    "off",
    "Run as a v2 proxy.",
    { choices: ["off", "readonly", "on"], refused: NO_V2_PROXY, isRetired: true },
  ],
  ...["failure-wait", "refresh-interval", "dial-timeout", "write-timeout", "read-timeout"].map(
    (name): FlagRow => [`proxy-${name}`, "uint", "0", "Of the v2 proxy.", { idle: NO_V2_PROXY, isRetired: true }],
  ),
  ["experimental-initial-corrupt-check", "bool", "true", "Feature gate InitialCorruptCheck."],
  ["experimental-compact-hash-check-enabled", "bool", "true", "Feature gate CompactHashCheck."],
  ["experimental-enable-lease-checkpoint", "bool", "false", "Feature gate LeaseCheckpoint."],
  ["experimental-enable-lease-checkpoint-persist", "bool", "false", "Feature gate LeaseCheckpointPersist."],
  [
    "experimental-txn-mode-write-with-shared-buffer",
    "bool",
    "true",
    "Feature gate TxnModeWriteWithSharedBuffer.",
    { idle: "there is one mode" },
  ],
  ["experimental-stop-grpc-service-on-defrag", "bool", "false", "Feature gate StopGRPCServiceOnDefrag."],
];

export function operationFlags(): FlagSpec[] {
  return [
    ...specsOf("Security", SECURITY),
    ...specsOf("Auth", AUTH),
    ...specsOf("Profiling and Monitoring", MONITORING),
    ...specsOf("Logging", LOGGING),
    ...specsOf("Distributed tracing", TRACING),
    ...specsOf("Features", FEATURES),
    ...specsOf("Unsafe", UNSAFE),
    ...specsOf("Quorate", QUORATE),
    ...specsOf("Of etcd 3.5", OLD),
  ];
}
