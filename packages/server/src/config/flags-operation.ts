/** The security, auth, monitoring, logging and feature flags. An unsupported flag carries the reason. */
import { type FlagRow, type FlagSpec, specsOf } from "./flag-spec.ts";

const CHECKED_WITH_VERSIONS = "downgrades are checked together with member versions, every 4 seconds";
const NO_V2 = "the v2 API is not served";
const NO_V2_PROXY = "the v2 proxy is not part of Quorate";
const ALWAYS_SYNCED = "writes are always synced before they are acknowledged";
const NO_V2_DISCOVERY =
  "the v2 discovery service is not part of Quorate; use --discovery-token and --discovery-endpoints";
const NO_CLIENT = "the server never connects to its own client port";

const C = "client-transport-security";
const P = "peer-transport-security";

const SECURITY: readonly FlagRow[] = [
  ["cert-file", "string", "", "Server certificate for client connections, a PEM file.", { file: `${C}/cert-file` }],
  ["key-file", "string", "", "Key of --cert-file.", { file: `${C}/key-file` }],
  ["client-cert-auth", "bool", "false", "Require client certificates.", { file: `${C}/client-cert-auth` }],
  [
    "client-cert-file",
    "string",
    "",
    "Certificate for connections that the server makes as a client.",
    { file: `${C}/client-cert-file`, noEffect: NO_CLIENT },
  ],
  [
    "client-key-file",
    "string",
    "",
    "Key of --client-cert-file.",
    { file: `${C}/client-key-file`, noEffect: NO_CLIENT },
  ],
  ["client-crl-file", "string", "", "Revocation list for client certificates, PEM or DER.", { file: "none" }],
  [
    "client-cert-allowed-hostname",
    "strings",
    "",
    "Host names and addresses; a client certificate must match one of them.",
    { file: `${C}/allowed-hostname` },
  ],
  ["trusted-ca-file", "string", "", "Trusted CA for client certificates.", { file: `${C}/trusted-ca-file` }],
  [
    "auto-tls",
    "bool",
    "false",
    "Generate a self-signed certificate if --cert-file is not set; clients are not verified.",
    { file: `${C}/auto-tls` },
  ],
  ["peer-cert-file", "string", "", "Certificate for peer connections, a PEM file.", { file: `${P}/cert-file` }],
  ["peer-key-file", "string", "", "Key of --peer-cert-file.", { file: `${P}/key-file` }],
  ["peer-client-cert-auth", "bool", "false", "Require peer certificates.", { file: `${P}/client-cert-auth` }],
  ["peer-client-cert-file", "string", "", "Certificate for dialing peers.", { file: `${P}/client-cert-file` }],
  ["peer-client-key-file", "string", "", "Key of --peer-client-cert-file.", { file: `${P}/client-key-file` }],
  ["peer-trusted-ca-file", "string", "", "Trusted CA for peer certificates.", { file: `${P}/trusted-ca-file` }],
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
    "Host names and addresses; a peer certificate must match one of them.",
    { file: `${P}/allowed-hostname` },
  ],
  [
    "peer-auto-tls",
    "bool",
    "false",
    "Generate a self-signed certificate if --peer-cert-file is not set; peers are not verified.",
    { file: `${P}/auto-tls` },
  ],
  ["peer-crl-file", "string", "", "Revocation list for peer certificates, PEM or DER.", { file: "none" }],
  [
    "peer-skip-client-san-verification",
    "bool",
    "false",
    "Do not compare a peer's address with its certificate.",
    { file: `${P}/skip-client-san-verification`, experimental: true },
  ],
  ["self-signed-cert-validity", "uint", "1", "Validity of self-signed certificates in years."],
  ["cipher-suites", "strings", "", "TLS 1.2 cipher suites, by Go's names."],
  ["tls-min-version", "word", "TLS1.2", "Minimum TLS version: TLS1.2 or TLS1.3."],
  ["tls-max-version", "word", "", "Maximum TLS version: TLS1.2 or TLS1.3."],
  ["cors", "origins", "*", "Origins that browsers may call from (empty or * for all)."],
  ["host-whitelist", "strings", "*", "Host names accepted in HTTP requests without TLS (empty or * for all)."],
];

const AUTH: readonly FlagRow[] = [
  [
    "auth-token",
    "string",
    "simple",
    "Token type: simple, or jwt,sign-method=RS256,pub-key=PATH,priv-key=PATH,ttl=10m.",
  ],
  ["bcrypt-cost", "uint", "10", "Cost of hashing a password, from 4 to 31."],
  ["auth-token-ttl", "uint", "300", "Seconds after which an unused simple token expires."],
];

const MONITORING: readonly FlagRow[] = [
  ["enable-pprof", "bool", "false", "Serve profiles at /debug/pprof/."],
  ["metrics", "word", "basic", "Detail of metrics: basic or extensive."],
  ["listen-metrics-urls", "urls", "", "Additional URLs for /metrics and /health."],
];

const LOGGING: readonly FlagRow[] = [
  ["logger", "word", "zap", "Log line style; only zap is supported."],
  ["log-outputs", "strings", "default", "stderr, stdout or paths of files; default is stderr."],
  ["log-level", "word", "info", "debug, info, warn, error, panic or fatal."],
  ["log-format", "word", "json", "json or console."],
  ["enable-log-rotation", "bool", "false", "Rotate the log file named in --log-outputs."],
  [
    "log-rotation-config-json",
    "string",
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    "Rotation size in megabytes, and the days and number of old files to keep (0 is unlimited).",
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
  ["distributed-tracing-service-name", "string", "etcd", "Service name in traces.", { experimental: true }],
  ["distributed-tracing-instance-id", "string", "", "Instance ID in traces.", { experimental: true }],
  [
    "distributed-tracing-sampling-rate",
    "int",
    "0",
    "Samples per million calls that carry no sampling decision.",
    { experimental: true },
  ],
];

const FEATURES: readonly FlagRow[] = [
  ["corrupt-check-time", "duration", "0s", "Interval between corruption checks.", { experimental: true }],
  ["compact-hash-check-time", "duration", "1m0s", "Interval of compaction hash checks.", { experimental: true }],
  ["compaction-batch-limit", "int", "0", "Revisions compacted in one batch; 0 is 1000.", { experimental: true }],
  ["compaction-sleep-interval", "duration", "0s", "Pause between batches; 0 is 10ms.", { experimental: true }],
  ["watch-progress-notify-interval", "duration", "0s", "Watch progress interval; 0 is 10m.", { experimental: true }],
  [
    "downgrade-check-time",
    "duration",
    "5s",
    "Interval between downgrade checks.",
    { experimental: true, noEffect: CHECKED_WITH_VERSIONS },
  ],
  ["warning-apply-duration", "duration", "100ms", "Applies longer than this are logged.", { experimental: true }],
  [
    "bootstrap-defrag-threshold-megabytes",
    "uint",
    "0",
    "Defragment on boot if that frees at least this many megabytes; 0 is off.",
    { experimental: true },
  ],
  ["max-learners", "int", "1", "Maximum number of learners.", { experimental: true }],
];

const UNSAFE: readonly FlagRow[] = [
  ["force-new-cluster", "bool", "false", "Restart as a new cluster with only this member, if the quorum is lost."],
  ["unsafe-no-fsync", "bool", "false", "Do not sync the disk.", { noEffect: ALWAYS_SYNCED }],
];

const QUORATE: readonly FlagRow[] = [
  ["advertise-version", "word", "3.5.30", "The etcd version to report, N.N.N; if not set, the cluster version."],
  ["audit-log", "string", "", "Record writes, logins, refusals and administration in this file; - is standard output."],
  ["audit-policy", "string", "", "A YAML file of rules that add records to the audit log, or drop them."],
  [
    "audit-rotation-config-json",
    "string",
    '{"maxsize": 100, "maxbackups": 10}',
    "Rotation of the audit log, with the keys of --log-rotation-config-json.",
  ],
  ["audit-strict", "bool", "false", "Sync each audit record before responding, and refuse changes if that fails."],
  ["auto-defrag", "bool", "true", "Defragment online, one member at a time, when much of the database is free."],
  [
    "auto-leader-transfer",
    "bool",
    "true",
    "Give up leadership when much slower than the peers, or to a preferred member.",
  ],
  ["auto-disarm-nospace", "bool", "true", "Disarm the NOSPACE alarm once every member is well below its quota."],
  ["auto-repair", "bool", "true", "Replace a damaged or diverged backend with the state of a healthy member."],
  [
    "dashboard",
    "choice",
    "on",
    "The web pages at /ui/: on, off, or read-only, which hides their controls but does not restrict the API.",
    { choices: ["on", "read-only", "off"] },
  ],
  [
    "etcd-copy",
    "choice",
    "stop",
    "When member/snap/db is written for etcd and its tools: at a clean stop, or continuous, which rewrites it after writes.",
    { choices: ["stop", "continuous"] },
  ],
  ["leader-priority", "uint", "0", "The healthy member with the highest priority becomes the leader."],
  [
    "force-new-cluster-ignore-quorum",
    "bool",
    "false",
    "Let --force-new-cluster proceed although the old cluster may have a quorum, as for a copy of a data directory.",
  ],
  ["limits", "string", "", "YAML file of rate limits and prefix quotas. It is reloaded when it changes."],
  [
    "memory-limit-bytes",
    "int",
    "0",
    "Writes are rejected near this memory usage: 0 detects the limit, negative disables it.",
  ],
];

/** Flags of etcd 3.5 that later versions have removed. */
const OLD: readonly FlagRow[] = [
  ["enable-v2", "bool", "false", "Serve the v2 API.", { noEffect: NO_V2, isRetired: true }],
  ["experimental-enable-v2v3", "string", "", "Serve the v2 API from v3 data.", { noEffect: NO_V2, isRetired: true }],
  ["discovery", "string", "", "URL of the v2 discovery service.", { unsupported: NO_V2_DISCOVERY }],
  ["discovery-proxy", "string", "", "HTTP proxy for v2 discovery.", { unsupported: NO_V2_DISCOVERY }],
  [
    "v2-deprecation",
    "choice",
    "not-yet",
    "Deprecation stage of the v2 store.",
    {
      choices: ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
      noEffect: "there is no v2 store",
    },
  ],
  [
    "log-package-levels",
    "string",
    "",
    "Per-package log levels of etcd 3.4.",
    { noEffect: "all packages log at --log-level" },
  ],
  [
    "proxy",
    "choice",
    "off",
    "Run as a v2 proxy.",
    { choices: ["off", "readonly", "on"], unsupported: NO_V2_PROXY, isRetired: true },
  ],
  ...["failure-wait", "refresh-interval", "dial-timeout", "write-timeout", "read-timeout"].map(
    (name): FlagRow => [`proxy-${name}`, "uint", "0", "A v2 proxy timing.", { noEffect: NO_V2_PROXY, isRetired: true }],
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
    { noEffect: "there is only one mode" },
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
    ...specsOf("Removed after etcd 3.5", OLD),
  ];
}
